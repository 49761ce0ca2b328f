# shellcheck shell=bash disable=SC2034,SC2154
# Reads the node's active DC/OS configuration and the one that dcosforge recorded. Call find_release
# first.

config=/opt/mesosphere/etc/user.config.full.yaml
[[ -e $config ]] || config=/opt/mesosphere/etc/user.config.yaml
expanded=/opt/mesosphere/etc/expanded.config.json
installed='' recorded_id=''
{ IFS= read -r -d '' installed <"$state_folder/installed"; } 2>/dev/null
{ read -r recorded_id <"$state_folder/configuration"; } 2>/dev/null
installed=${installed%$'\n'}

# print_file NAME PATH: prints the file in base64, because JSON strings would not keep every byte.
print_file() {
  [[ -s $2 ]] || return 0
  (($(stat -L -c %s -- "$2") <= 524288)) &&
    json file name "$1" base64: "\"$(base64 -w 0 -- "$2")\""
}

# print_active: prints the active configuration's ID, files and check programs. Fails if a file is
# larger than 512 KiB.
print_active() {
  local name sum generated
  json active release "$release" id "$configuration" inputs "$installed" recordedID "$recorded_id"
  for name in /opt/mesosphere/active/custom-check-bins/{*,.[!.]*}; do
    [[ -f $name ]] || continue
    sum=$(sha256sum <"$name")
    json check-program name "${name##*/}" sum "${sum%% *}"
  done
  print_file config "$config" || return
  for name in detect_ip detect_ip_public detect_ip6; do
    print_file "$name" "/opt/mesosphere/bin/$name" || return
  done
  generated=$(grep -soE '"ip6?_detect(_public)?_contents": *"([^"\\]|\\.)*"' "$expanded" |
    head -c 524288 | base64 -w 0)
  [[ -z $generated ]] || json file name generated base64: "\"$generated\""
}

# has_newer_script: whether an ip-detect script may have been edited. DC/OS's generator writes those
# scripts before expanded.config.json, so a newer one was changed later.
has_newer_script() {
  local file
  for file in /opt/mesosphere/bin/detect_ip{,_public,6}; do
    [[ $file -nt $state_folder/configuration || -e $expanded && $file -nt $expanded ]] && return
  done
}

# print_drift: runs print_active, unless the configuration that dcosforge recorded is known to be
# the active one. In that case it starts no process.
print_drift() {
  [[ $dcos_state == installed && -n $installed && $installed != *$'\n'unfinished\ * ]] || return 0
  [[ $recorded_id == "$configuration" && $installed == "version $release"$'\n'* &&
    ! $config -nt $state_folder/configuration ]] && ! has_newer_script && return
  print_active
}

# look_at_origin: sets `enterprise` to true or false, and `provider` to the cloud whose template
# created the node. Before 1.11.13 only bootstrap_variant tells the editions apart.
look_at_origin() {
  local found name etc=/opt/mesosphere/etc pattern='"provider": *"([a-z]{1,32})"'
  enterprise=false provider=''
  found=$(grep -hsoE '"(dcos-variant|bootstrap_variant|provider)": *"[^"]+"' \
    $etc/dcos-version.json "$expanded")
  [[ $found != *'"enterprise"'* && $found != *bootstrap_variant* ]] || enterprise=true
  [[ ! $found =~ $pattern ]] || provider=${BASH_REMATCH[1]#onprem}
  for name in aws azure; do
    [[ ! -e /etc/mesosphere/roles/$name ]] || provider=$name
  done
}
