# shellcheck shell=bash
# shellcheck disable=SC2154
# The authorized keys and resolvers of a VM. cloud-init sets both only once for an instance ID.

key_record=$state_folder/authorized_keys
resolver_record=$state_folder/resolvers
# The network configuration of cloud-init's renderers sysconfig, networkd, eni and network-manager.
network_files=(/etc/sysconfig/network-scripts/ifcfg-eth0
  /etc/{systemd/network,network/interfaces.d,NetworkManager/system-connections}/*cloud-init*)
resolver_line='^([[:space:]]*)(DNS[0-9]*=|dns=|dns-nameservers )(.*)'

# find_key_file: sets key_file to the authorized_keys of $account. Starts no process for a local one.
find_key_file() {
  local name home
  key_file=''
  [[ -r /etc/passwd ]] || return 0
  while IFS=: read -r name _ _ _ _ home _; do
    [[ $name != "$account" ]] || key_file=$home/.ssh/authorized_keys
  done </etc/passwd
  [[ -z $key_file ]] && have getent && home=$(getent passwd "$account" | cut -d: -f6) || return 0
  key_file=$home/.ssh/authorized_keys
}

# json_lines FILE: sets REPLY to its first lines as a JSON array, or to nothing without the file.
json_lines() {
  local line list=''
  REPLY=''
  [[ -f $1 ]] || return 0
  while IFS= read -r -n 16384 line || [[ -n $line ]]; do
    json_string "$line"
    list+=,$REPLY
    # Three lists of keys must fit in the 1 MiB that a script may print.
    ((${#list} < 300000)) || break
  done <"$1"
  REPLY=[${list#,}]
}

print_keys() {
  local line seed='' inside='' file data=/var/lib/cloud/instance/user-data.txt REPLY
  # cloud-init's user data are JSON with one value a line. Print only the authorized keys, because
  # they also hold the private host key.
  if [[ -f $data ]]; then
    while read -r line; do
      if [[ -n $inside ]]; then
        [[ $line == \"* ]] || break
        seed+=$line
      fi
      [[ $line != '"ssh_authorized_keys"'*\[ ]] || inside=yes
    done <"$data"
  fi
  find_key_file
  json_lines "$key_file"
  file=${REPLY:-[]}
  json_lines "$key_record"
  json keys file: "$file" seed: "[$seed]" added: "$REPLY"
}

print_resolvers() {
  local file line servers='' managed=false
  for file in "${network_files[@]}"; do
    [[ -f $file ]] || continue
    while IFS= read -r line || [[ -n $line ]]; do
      [[ ! $line =~ $resolver_line ]] || servers+=" ${BASH_REMATCH[3]}"
    done <"$file"
  done
  [[ ! -e $resolver_record ]] || managed=true
  json resolvers text "${servers:0:1000}" isManaged: $managed
}

# sync_file PATH: flushes the file to disk or, with coreutils before 8.24, all file systems.
sync_file() {
  sync -- "$1" 2>/dev/null || sync
}

# rewrite FILE TEXT: writes atomically and durably; keeps links, owner, mode and SELinux label.
rewrite() {
  local file new
  mkdir -p -- "${1%/*}" && file=$(readlink -f -- "$1") || return
  # The temporary file is hidden, or network scripts would take it for another interface.
  new=${file%/*}/.dcosforge-${file##*/}
  rm -f -- "$new"
  if [[ ! -e $file ]] || cp -a -- "$file" "$new"; then
    printf %s "$2" >"$new" && sync_file "$new" && mv -f -T -- "$new" "$file" &&
      sync_file "${file%/*}" && return
  fi
  rm -f -- "$new"
  return 1
}
