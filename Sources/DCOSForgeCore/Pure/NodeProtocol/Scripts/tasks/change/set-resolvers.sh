# shellcheck shell=bash
# shellcheck disable=SC2154
# uses: settings
# Puts $servers into the network configuration, from which each boot writes resolv.conf (ifup-post
# of initscripts, or NetworkManager), and into resolv.conf itself.

# setting INDENT NAME: prints the servers in the syntax of that setting.
setting() {
  local index
  case $2 in
    dns=) (IFS=';' && echo "$1dns=${servers[*]};") ;;
    DNS=) printf 'DNS=%s\n' "${servers[@]}" ;;
    DNS*) for index in "${!servers[@]}"; do echo "DNS$((index + 1))=${servers[index]}"; done ;;
    *) echo "$1$2${servers[*]}" ;;
  esac
}

configure() {
  local line text='' found=''
  while IFS= read -r line || [[ -n $line ]]; do
    if [[ ! $line =~ $resolver_line ]]; then
      text+=$line$'\n'
    elif [[ -z $found ]]; then
      text+=$(setting "${BASH_REMATCH[1]}" "${BASH_REMATCH[2]}")$'\n' found=yes
    fi
  done <"$1"
  [[ -z $found ]] || rewrite "$1" "$text" || die "cannot write $1"
}

main() {
  local file text
  rewrite "$resolver_record" "${servers[*]}"$'\n' || die "cannot write $resolver_record"
  for file in "${network_files[@]}"; do
    [[ ! -f $file ]] || configure "$file"
  done
  # NetworkManager may be installed without running, or without managing eth0.
  ! have nmcli || nmcli connection reload >&2
  # DC/OS's gen_resolvconf.py points the file at dcos-net, without which leader.mesos is unknown.
  if ! grep -qs '^nameserver 198\.51\.100\.[123]$' /etc/resolv.conf; then
    ! have nmcli || nmcli device reapply eth0 >&2
    text=$(
      grep -sv '^nameserver' /etc/resolv.conf
      printf 'nameserver %s\n' "${servers[@]}"
    )
    rewrite /etc/resolv.conf "$text"$'\n' || die "cannot write /etc/resolv.conf"
  fi
  print_resolvers
  finish
}

main
