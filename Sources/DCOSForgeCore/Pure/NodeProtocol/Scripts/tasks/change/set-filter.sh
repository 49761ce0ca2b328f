# shellcheck shell=bash disable=SC2154
# Loads the packet filter, and has each boot load it before the network is up. Parameters: those of
# clients.sh, closes (1 to filter a node that is in use and has no filter), keeps_list (1 to
# keep a saved filter that has another network.allow), address, ssh_port, nodes (their addresses),
# and iptables_rules and ip6tables_rules (for iptables-restore).

# load_family TOOL: replaces the filter's chains in one transaction. The mangle table's PREROUTING
# comes before Docker's port forwarding. Calico puts a rule first there that accepts established
# connections (felix, rules/static.go), so INPUT asks again.
load_family() {
  local rules=$1_rules jumps try
  # iptables-restore cannot wait for the lock before version 1.6.2, and Docker may hold it.
  for try in 1 2 3 4 5 6 7 8 9 10; do
    jumps=$("$1" -w -t mangle -S | sed -nE 's/^-A ((PREROUTING|INPUT) .*-j DCOSFORGE)$/-D \1/p')
    "$1-restore" --noflush <<RULES && return
*mangle
:DCOSFORGE - [0:0]
:DCOSFORGE-OUTSIDE - [0:0]
${interface:+-A DCOSFORGE -i $interface -g DCOSFORGE-OUTSIDE}
-A DCOSFORGE-OUTSIDE -p tcp --dport $ssh_port -m addrtype --dst-type LOCAL -j RETURN
${!rules}
$jumps
-I PREROUTING -j DCOSFORGE
-I INPUT -m conntrack ! --ctstate DNAT -j DCOSFORGE
COMMIT
RULES
    (($? != 2)) || return
    sleep "0.$try"
  done
  return 1
}

# load_filter: all that the filter's file does. The sets are swapped, so that no packet of a node
# meets a half-filled one.
load_filter() {
  local live
  {
    printf 'create %s hash:ip\n' dcosforge-nodes dcosforge-next
    echo flush dcosforge-next
    printf 'add dcosforge-next %s\n' "${nodes[@]}"
    printf '%s\n' 'swap dcosforge-next dcosforge-nodes' 'destroy dcosforge-next'
  } | ipset -exist restore && for_each_family load_family && live=$(live_rules) &&
    printf 'digest=%s\n%s\n' "$filter_digest" "$live" >"$filter_record"
}

# Nothing requires the unit: systemd would then restart Docker with it.
unit_text="[Unit]
Description=Packet filter of dcosforge
DefaultDependencies=no
After=local-fs.target iptables.service ip6tables.service nftables.service ufw.service
Wants=network-pre.target
Before=network-pre.target network.target docker.service

[Service]
Type=oneshot
RemainAfterExit=yes
ExecStart=/bin/bash $filter_file

[Install]
WantedBy=multi-user.target"

print_filter_script() {
  find_ssh_port
  # The node's own interface is filtered even if it is named like one of Docker's, such as br-ex.
  interface=$(ip -o -4 address show to "$address" | awk '$2 != "lo" { print $2; exit }')
  printf 'digest=%s\nset -o pipefail\nexport LC_ALL=C\n' "$filter_digest"
  declare -p filter_digest filter_record interface ssh_port nodes iptables_rules ip6tables_rules
  declare -f for_each_family family_rules live_rules load_family load_filter
  echo load_filter
}

# The part of a digest after the hyphen stands for network.allow.
keeps_saved_filter() {
  local first
  ((keeps_list)) && read -r first <"$filter_file" && [[ ${first#*-} != "${filter_digest#*-}" ]]
} 2>/dev/null

install_filter() {
  local text unit_file=/etc/systemd/system/${filter_link##*/}
  have ipset || die 'ipset is not installed'
  if keeps_saved_filter; then text=$(<"$filter_file"); else text=$(print_filter_script); fi
  # Loading comes first, so that no boot depends on rules that the node cannot load.
  bash -s <<<"$text" >&2 || die 'cannot load the packet filter'
  { replace_file "$unit_file" "$unit_text" && mkdir -p "${filter_link%/*}" &&
    ln -sfn "$unit_file" "$filter_link" && replace_file "$filter_file" "$text"; } ||
    die "cannot save the packet filter${problem:+: $problem}"
  # firewalld erases all rules when it starts, and D-Bus can start a unit that is only disabled.
  ! has_unit firewalld.service || unit_runs firewalld.service ||
    systemctl mask --no-reload firewalld.service >&2
}

mkdir -p "$state_folder"
exec 9>"$state_folder/filter.lock"
flock -w 60 9 || die 'another run is changing the packet filter'
look_at_dcos
changed=false
case $(filter_state) in
  "loaded $filter_digest") ;;
  loaded*) keeps_saved_filter || changed=true ;;
  # A blank node gets its filter after its prerequisites, which include ipset.
  absent) if is_in_use; then ((!closes)); else ! have ipset; fi || changed=true ;;
  *) changed=true ;;
esac
! $changed || install_filter
print_filter isChanged: $changed
finish
