# shellcheck shell=bash disable=SC2034,SC2154
# The attributes and zone of a Mesos agent.

# find_attributes UNIT: sets `configured` to MESOS_ATTRIBUTES and `configured_zone` to the zone, and
# `attributes_file` and `zone_file` to the files to edit. Starts no process.
#
# The files are in the order of packages/mesos/extra/dcos-mesos-slave*.service in dcos/dcos.
find_attributes() {
  local file line name=${1%.service} pattern='^MESOS_ATTRIBUTES[[:blank:]]*=[[:blank:]]*(.*)'
  configured='' configured_zone='' attributes_file=/var/lib/dcos/mesos-slave-common
  zone_file=/etc/systemd/system/$1.d/fault-domain.conf
  for file in /opt/mesosphere/etc/{mesos-slave-common,"${name#dcos-}",mesos-slave-common-extras} \
    /var/lib/dcos/mesos-{slave-common,resources} \
    /etc/mesosphere/mesos/"agent${name#*-slave}.env"; do
    [[ -r $file ]] || continue
    while IFS=$' \t\r' read -r line || [[ -n $line ]]; do
      [[ $line =~ $pattern ]] || continue
      configured=${BASH_REMATCH[1]}
      # Never choose a file in /opt/mesosphere for editing, because an upgrade replaces that.
      [[ $file == /opt/* ]] || attributes_file=$file
    done <"$file"
  done
  [[ $configured != \'*\' && $configured != \"*\" ]] || configured=${configured:1:-1}
  line='' pattern='"zone":[{]"name":"([^"]*)"'
  { IFS= read -r -d '' line <"$zone_file"; } 2>/dev/null
  [[ ! $line =~ $pattern ]] || configured_zone=${BASH_REMATCH[1]}
}

# print_attributes UNIT: prints the agent's configured, applied and pending attributes, and its
# zone. Starts no process.
print_attributes() {
  local name line records=()
  find_attributes "$1"
  for name in applied pending; do
    [[ -r $state_folder/attributes-$name ]] || continue
    read -r line <"$state_folder/attributes-$name"
    records+=("$name" "$line")
  done
  json attributes configured "$configured" zone "$configured_zone" ${records[@]+"${records[@]}"}
}
