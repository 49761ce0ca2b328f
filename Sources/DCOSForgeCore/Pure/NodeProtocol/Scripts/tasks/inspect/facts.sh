# shellcheck shell=bash
# uses: dcos active docker survey attributes settings packages site checks kernel-clock time serving
# uses: filter clients docker-lock keys
# Prints facts about the node. Changes nothing, and starts few processes.
#
# Parameters: those of checks.sh, clients.sh and time.sh, serving_folder (only on the bootstrap
# node), serving_image, serving_published (ADDRESS:PORT), claim_file (only on an existing machine)
# and account (empty on an imported node).
# shellcheck disable=SC2154

# observe ITEM CHECK FIX [ARGUMENT]: checks one item and prints its state, without fixing it.
observe() {
  local state
  "$2" "${4-}"
  case $? in
    0) state=satisfied ;;
    2) state=noted ;;
    *) state=missing ;;
  esac
  json item item "$1" state $state detail "$seen"
}

# observe_serving: prints the generator's inputs, and the checksums of its files if the expected
# container serves exactly its dcos_install.sh.
observe_serving() {
  local generated='' digests='' installer=$serving_folder/genconf/serve/dcos_install.sh
  if [[ -r $installer && -r $state_folder/generated ]]; then
    generated=$(<"$state_folder/generated")
    [[ -z $(serving_fault "$serving_folder" "$serving_image" "$serving_published") ]] &&
      curl -q --silent --fail --noproxy '*' --max-time 10 \
        "http://$serving_published/dcos_install.sh" | cmp -s - "$installer" &&
      read_digests "$serving_folder"
  fi
  json bootstrap generated "$generated" served "$digests"
}

# observe_master: prints the active DC/OS release, when it was activated (Unix time), and since when
# Mesos, Marathon and Metronome, which elect leaders, have all been running (0 if one is not).
observe_master() {
  local key value now uptime activated running=0 electing=0
  activated=$(stat -c %Y /opt/mesosphere/active)
  printf -v now '%(%s)T' -1
  read -r uptime _ </proc/uptime
  while IFS='=' read -r key value; do
    [[ $value == [1-9]* && $value != *[!0-9]* ]] || continue
    case $key in
      MainPID) running=$((running + 1)) ;;
      ExecMainStartTimestampMonotonic)
        value=$((now - ${uptime%.*} + value / 1000000))
        ((value <= electing)) || electing=$value
        ;;
    esac
  done < <(exec systemctl show -p MainPID -p ExecMainStartTimestampMonotonic \
    dcos-{mesos-master,marathon,metronome}.service)
  ((running == 3)) || electing=0
  json master release "$release" activated: "$activated" electing: "$electing"
}

# observe_machine: prints an existing machine's identity and, before DC/OS, what runs on it.
observe_machine() {
  local id='' claim='' containers='' sockets=''
  { read -r id </etc/machine-id; IFS= read -r claim <"$claim_file"; } 2>/dev/null
  if [[ $dcos_state == absent ]]; then
    ! unit_runs docker.service || containers=$(timeout 30 docker ps --format '{{.Names}}')
    sockets=$(ss -lntup | tr -s ' ')
  fi
  look_at_origin
  json machine id "$id" claim "$claim" containers "${containers:0:2048}" \
    sockets "${sockets:0:16384}" isEnterprise: "$enterprise" provider "$provider"
}

# observe_stale: prints the units that need a restart for the site's proxy and certificates.
observe_stale() {
  local unit
  for unit in docker.service "${proxy_clients[@]}"; do
    ! is_stale "$unit" || json stale unit "$unit"
  done
}

# observe_scripts: the digests of the operator's scripts that have succeeded.
observe_scripts() {
  local file
  for file in "$state_folder"/scripts/*.done; do
    [[ -e $file ]] || continue
    file=${file##*/}
    json script digest "${file%.done}"
  done
}

main() {
  survey
  json node hostname "$(</proc/sys/kernel/hostname)" installed "$installed"
  find_release
  json dcos state "$dcos_state" roles "$dcos_roles" detail "$dcos_detail" release "$release"
  print_drift
  [[ ! -s $state_folder/rebuild ]] || json rebuild state "$(<"$state_folder/rebuild")"
  [[ ! -e /etc/systemd/system/dcos-exhibitor.service.d/dcosforge-restore.conf ]] ||
    json fence unit dcos-exhibitor.service
  print_restoring
  [[ "$dcos_state $dcos_roles" != 'installed master' ]] || observe_master
  [[ "$dcos_state $dcos_roles" != 'installed slave'* ]] ||
    print_attributes "dcos-mesos-${dcos_roles/_/-}.service"
  [[ -z $claim_file ]] || observe_machine
  if [[ -n $account ]]; then
    print_keys
    print_resolvers
  fi
  print_filter
  items observe
  [[ $dcos_state != installed ]] || observe_stale
  observe_scripts
  read_clock
  if time_is_set; then json time set: true; else json time set: false; fi
  [[ -z $serving_folder ]] || observe_serving
  finish
}

main
