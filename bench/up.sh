#!/usr/bin/env bash
# The shell part of up.py; runs inside the lab.
# Usage: up.sh install|wipe|start|restart   the manual steps that are timed
#        up.sh keys|stop|remove             those that are not; no `wipe` can follow a `stop`
#        up.sh check                        the same health checks, on dcosforge's cluster
#        up.sh paths                        the installer and cluster file of DCOSFORGE_LAB_RELEASE
set -Eeuo pipefail
shopt -s inherit_errexit
LAB_SOURCE=$(dirname "$(readlink -f "$0")")/../lab
work=$(mktemp -d)
trap 'rm -rf "$work"' EXIT
# shellcheck source=lab/lib/scenario.sh
source "$LAB_SOURCE/lib/scenario.sh"
# shellcheck source=lab/lib/by-hand.sh
source "$LAB_SOURCE/lib/by-hand.sh"

# The cluster of lab/dcosforge.yaml: no spare machine, and DC/OS's login is off.
created=("$bootstrap" "${masters[@]}" "${agents[@]}") oauth_enabled=false
# All commands to a node share one SSH connection, as dcosforge's do.
ssh_options=(-o ControlMaster=auto -o ControlPath="$work/%h" -o ControlPersist=5m)

domain() { echo "$network-$(node_name "$1")"; }

bring_up() {
  boot_machine "$1"
  set_up_machine "$1"
}

# is_healthy ADDRESS: makes cheap requests first, then runs DC/OS's checks (status 1 is a warning).
is_healthy() {
  local path paths=(61001/dcos-metadata/dcos-version.json 5051/metrics/snapshot)
  local bin=/opt/mesosphere/bin runner=dcos-check-runner
  [[ $DCOSFORGE_LAB_VERSION != 1.11.* ]] || runner=dcos-diagnostics
  [[ $(node_name "$1") != lxzk* ]] ||
    paths=(80/dcos-metadata/dcos-version.json 8080/v2/leader 8123/v1/version 9000/v1/jobs)
  for path in "${paths[@]}"; do http -o /dev/null "http://$1:$path" || return; done
  over_ssh "$1" "$bin/dcos-shell $runner check node-poststart" || (($? == 1))
}

await_node() { until_true "$limit" is_healthy "$1"; }

# await_health SECONDS ADDRESS...: waits up to SECONDS for these nodes to be healthy, and as long
# again for the whole cluster to serve.
await_health() {
  local limit=$1
  on_each "the nodes pass their checks" await_node "${@:2}"
  expect 0 "the agents are active, and Marathon responds" until_true "$limit" all_serve
}

# Like `marathon` in lab/lib/workload.sh, but asks the first master instead of finding the leader.
ask_marathon() { http "${@:2}" "http://${masters[0]}:8080/v2/$1"; }

# create_trial ADDRESS: creates an app like dcosforge's trial on that agent. An app that exists
# counts too, because the response to an earlier attempt may have been lost.
create_trial() {
  ask_marathon apps -H 'Content-Type: application/json' -d '{"id": "/trial-'"$1"'",
    "cmd": "sleep 3600", "cpus": 0.01, "mem": 32, "portDefinitions": [],
    "constraints": [["hostname", "CLUSTER", "'"$1"'"]]}' || ask_marathon "apps/trial-$1"
}

# trials_run COUNT: whether exactly that many trial apps have a running task.
trials_run() {
  [ "$(ask_marathon 'apps?id=/trial-' |
    json "[sum(app['tasksRunning'] > 0 for app in doc['apps'])]")" = "$1" ]
}

nothing_deploys() { [ "$(ask_marathon deployments | json '[len(doc)]')" = 0 ]; }

# run_trial ADDRESS...: a Marathon task on each of these agents, polled as often as dcosforge does.
run_trial() {
  local address poll_seconds=1
  for address; do
    expect 0 "Marathon accepts an app for $address" until_true 60 create_trial "$address"
  done
  expect 0 "a trial task runs on $# agent(s)" until_true 180 trials_run $#
  for address; do
    expect 0 "the app for $address is deleted" \
      ask_marathon "apps/trial-$address?force=true" -X DELETE --retry 3
  done
  expect 0 "the trial tasks have ended" until_true 60 nothing_deploys
}

# retire_agent ADDRESS: shuts the Mesos agent down, then deletes its VM and disks. Mesos would keep
# offering an agent that vanished with its connection open.
retire_agent() {
  local ssh_options=() # a shared connection would outlive the VM
  as_root "$1" 'systemctl kill -s SIGUSR1 dcos-mesos-slave; systemctl stop dcos-mesos-slave'
  virsh -q destroy "$(domain "$1")"
  rm "$by_hand/$(node_name "$1")".{qcow2,iso}
}

is_off() { [ "$(virsh -q domstate "$(domain "$1")")" = 'shut off' ]; }

# shut_down ADDRESS: defines the transient VM first, so that it can be started again.
shut_down() {
  virsh dumpxml --inactive "$(domain "$1")" | virsh -q define /dev/stdin
  virsh -q shutdown "$(domain "$1")"
  until_true 300 is_off "$1"
}

power_on() { virsh -q start "$(domain "$1")"; }

boot_id() {
  local ssh_options=(-o ConnectTimeout=3) # a shared connection would outlive the boot
  over_ssh "$1" 'cat /proc/sys/kernel/random/boot_id'
}

# has_rebooted ADDRESS BOOT-ID
has_rebooted() {
  local now
  now=$(boot_id "$1") && [ "$now" != "$2" ]
}

reboot_master() {
  local before limit=600
  before=$(boot_id "$1")
  virsh -q reboot "$(domain "$1")"
  until_true "$limit" has_rebooted "$1" "$before"
  await_node "$1"
  until_true "$limit" zookeeper_serves
}

# Mesos's leader goes last, so that it changes only once.
restart_masters() {
  local leader address
  leader=$(mesos_leader)
  for address in "${masters[@]}"; do
    [ "$address" = "$leader" ] || on_each "$address is back" reboot_master "$address"
  done
  on_each "$leader is back" reboot_master "$leader"
}

# dcosforge's packet filter refuses this host, so the requests start from a master.
request_from_a_master() {
  http() { over_ssh "${masters[0]}" "curl -sS --fail --connect-timeout 3 -m 20 ${*@Q}"; }
}

mkdir -p "$by_hand"
case $1 in
  keys) make_keys ;;
  install)
    make_network
    # The bootstrap VM has the most to do, so each VM is set up without waiting for the others to
    # boot.
    on_each "Docker runs, and the bootstrap machine serves DC/OS" bring_up "${created[@]}"
    install_nodes
    await_health 600 "${masters[@]}" "${agents[@]}"
    run_trial "${agents[@]}"
    ;;
  wipe)
    on_each "the agent's VM is removed" retire_agent "${agents[0]}"
    on_each "Docker runs on a new one" bring_up "${agents[0]}"
    on_each "dcos_install.sh slave" install_agent "${agents[0]}"
    await_health 600 "${agents[0]}"
    run_trial "${agents[0]}"
    ;;
  stop)
    on_each "the agents are off" shut_down "${agents[@]}"
    on_each "the masters and the bootstrap machine are off" shut_down "${masters[@]}" "$bootstrap"
    ;;
  start)
    on_each "virsh start" power_on "${created[@]}"
    await_health 600 "${masters[@]}" "${agents[@]}"
    ;;
  restart)
    restart_masters
    await_health 600 "${masters[@]}" "${agents[@]}"
    ;;
  check)
    request_from_a_master
    ssh_key=$DCOSFORGE_STATE_DIR/dcos-lab/id_ed25519
    host_keys=$DCOSFORGE_STATE_DIR/dcos-lab/known_hosts
    await_health 30 "${masters[@]}" "${agents[@]}"
    ;;
  remove)
    for name in $(virsh -q list --all --persistent --name); do
      [[ $name != "$network"-* ]] || virsh -q undefine "$name"
    done
    remove_machines
    ;;
  paths)
    artifacts_export
    echo "$DCOSFORGE_LAB_INSTALLER"
    release_cluster_file
    ;;
  *) die "unknown command '$1'" ;;
esac
