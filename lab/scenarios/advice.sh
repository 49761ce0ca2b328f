# Crash loops and outages that are fixed by running only the commands that dcosforge prints.
#
# Mesos's files are damaged first. In the outages that follow, an app keeps its persistent volume.
# shellcheck shell=bash source=lab/lib/scenario.sh
source "$LAB_SOURCE/lib/scenario.sh"
scenario size=small version=2.2.1 start=healthy

directory=/var/lib/libvirt/dcosforge/dcos-lab
agent=lxb001 address=10.1.1.13 unit=dcos-mesos-slave.service meta=/var/lib/mesos/slave/meta
LAB_DIAGNOSE_SECONDS=90

agent_id() { resources $address "agent['id']"; }

# fatal_line PATTERN: the last diagnosis must quote a matching line, and not advise a restart.
fatal_line() {
  expect 0 "with its fatal line" cat "$work/diagnosis"
  printed "$1"
  not_printed 'systemctl restart|start the unit|remains running'
}

# auto_repaired PATTERN OPTION...: runs `repair --auto` with the options; its output must match.
auto_repaired() {
  expect 0 "repair --auto" dcosforge repair --auto "${@:2}"
  cat "$work/out"
  printed "$1"
}

# reserve reserve|unreserve: reserves or releases 64 MiB of the agent's memory in Mesos.
reserve() {
  http "http://$(mesos_leader):5050/master/$1" -d "slaveId=$(agent_id)" \
    -d 'resources=[{"name": "mem", "type": "SCALAR", "scalar": {"value": 64},
      "reservations": [{"type": "DYNAMIC", "role": "kafka"}]}]'
}

stage_lost-log() {
  local id
  id=$(agent_id)
  expect 0 "a weight" mesos_api UPDATE_WEIGHTS '{"weight_infos": [{"role": "kept", "weight": 3}]}'
  expect 0 "two masters lose the replicated log" dcosforge exec --node 'lxzk0[1-2]' -- \
    'systemctl stop dcos-mesos-master.service && rm -r /var/lib/dcos/mesos/master/replicated_log &&
      systemctl start --no-block dcos-mesos-master.service'
  diagnosed 'mesos-master on lxzk01' replicated-log-lost 11
  expect 8 "the last replica is not wiped" dcosforge wipe lxzk03 --yes
  printed 'replicated log without a majority'
  printed 'repair --auto'
  expect 8 "repair asks before it copies a minority's log" dcosforge repair --auto
  auto_repaired 'lost on lxzk01, lxzk02, and survives only on lxzk03' --yes
  printed 'may lack the last changes'
  [ "$(agent_id)" = "$id" ]
  expect 0 "the registry is the old one" mesos_api GET_WEIGHTS
  printed kept
  expect 0 "etcd stops on one master" on lxzk02 systemctl stop dcos-etcd.service
  expect 8 "another is not wiped" dcosforge wipe lxzk03 --yes
  printed 'lxzk02: dcos-etcd.service is not active'
  expect 0 "etcd starts again" on lxzk02 systemctl start --no-block dcos-etcd.service
  wait_until_healthy
}

stage_reservation() {
  local settings=/var/lib/dcos/mesos-resources
  expect 0 "a framework reserves memory" reserve reserve
  expect 0 "the agent gets less" on $agent "sleep 5; cp $settings /root/resources &&
    echo MESOS_RESOURCES=mem:32 >>$settings && systemctl restart --no-block $unit"
  diagnosed "mesos-agent on $agent" agent-reservations 10
  fatal_line 'are incompatible with agent resources'
  expect 8 "repair gives up no reservation" dcosforge repair --auto
  expect 0 "the agent gets its memory back" on $agent cp /root/resources $settings
  wait_until_healthy
}

stage_checkpoint() {
  local boot task_process='MESOS_EXECUTOR_ID=x setsid sleep 86400'
  expect 0 "the agent's checkpoint is torn, while a task runs" on $agent \
    "$task_process >/dev/null 2>&1 </dev/null &
    truncate -s 20 $meta/slaves/latest/slave.info && systemctl restart --no-block $unit"
  diagnosed "mesos-agent on $agent" agent-checkpoint 10
  fatal_line 'Failed to read agent info'
  expect 8 "repair kills no task" dcosforge repair --auto
  printed 'reboot the node'
  boot=$(boot_id $agent)
  reboot_node $agent
  expect 0 "the agent reboots" until_true 180 has_rebooted $agent "$boot"
  diagnosed "mesos-agent on $agent" agent-checkpoint 10
  auto_repaired 'agent-checkpoint +reregister'
  expect 0 "its reservation is kept" resources $address "agent['reserved_resources']"
  printed kafka
  expect 0 "the framework gives it up" reserve unreserve
  expect 0 "the agent forgets it" until_true 60 on $agent test ! -s $meta/resources/resources.info
}

stage_gone() {
  expect 0 "the agent is marked gone" \
    mesos_api MARK_AGENT_GONE "{\"agent_id\": {\"value\": \"$(agent_id)\"}}"
  diagnosed "mesos-agent on $agent" agent-gone 10
  fatal_line 'Agent has been marked gone'
  auto_repaired 'agent-gone +reregister'
}

remove_domain() { virsh -q destroy "$1" && virsh -q undefine "$1"; }

# Whether the app runs, and its volume has the file `marker`, which a recreated volume would lack.
app_sees_marker() {
  marathon apps/db | json "[doc['app']['tasksRunning']]" | grep -x 1 &&
    on_agents "pgrep -f '^sleep 86400' && ls $volumes | grep -c '^db#' | grep -x 1 &&
      cat $volumes/db#*/marker"
}

after_stage() {
  [ -e "$LAB_STATE/has-app" ] || return 0
  expect 0 "the app runs, and its volume has the marker" until_true 300 app_sees_marker
  dcosforge exec --all -- sync
}

# The app and its persistent volume come only after the stages that break the agent: `repair` leaves
# an agent that is marked gone alone if it has such a volume.
stage_app() {
  touch "$LAB_STATE/has-app"
  start_database db
  expect 0 "a marker" on_agents "cd $volumes/db#* && echo kept >marker"
}

stage_torn() {
  expect 0 "ZooKeeper's files are torn" on lxzk02 'systemctl stop dcos-exhibitor &&
    truncate -s 0 /var/lib/dcos/exhibitor/zookeeper/snapshot/version-2/* && sync'
  virsh -q destroy dcos-lab-lxzk02
  virsh -q destroy dcos-lab-lxb001
  # The exit status is ignored: the cluster is degraded or down, depending on which master led.
  dcosforge diagnose >"$work/out" || true
  follow 0
  cat "$work/out"
  printed 'stopped waiting: ZooKeeper cannot load its data'
  expect 0 "the torn files are kept" \
    on lxzk02 'test -e /var/lib/dcos/exhibitor/zookeeper/snapshot/version-2.corrupt-*/currentEpoch'
}

stage_epochs() {
  expect 0 "currentEpoch is empty on every master" dcosforge exec --role master -- sh -c \
    'systemctl stop dcos-exhibitor &&
      : >/var/lib/dcos/exhibitor/zookeeper/snapshot/version-2/currentEpoch'
  dcosforge exec --role master -- systemctl start --no-block dcos-exhibitor
  expect 0 "repair finds the cause" until_true 300 sh -c 'dcosforge repair | grep repair-epoch'
  expect 0 "and mends it" dcosforge repair --auto
  cat "$work/out"
  not_printed 'resync-zookeeper'
}

stage_majority() {
  local name slow=/etc/systemd/system/dcos-exhibitor.service.d/slow.conf
  expect 0 "a key in etcd" etcdctl_on lxzk03 put /lab/key kept
  expect 0 "a weight" mesos_api UPDATE_WEIGHTS '{"weight_infos": [{"role": "old", "weight": 3}]}'
  expect 0 "the survivor's ZooKeeper will start late" on lxzk03 "mkdir -p ${slow%/*} &&
    printf '[Service]\nExecStartPre=/bin/sleep 70\n' >$slow && systemctl daemon-reload"
  for name in lxzk01 lxzk02; do
    remove_domain "dcos-lab-$name"
    rm "$directory/$name"-*
  done
  expect 8 "up installs no empty majority" dcosforge up --yes
  follow 0 --yes
  cat "$work/out"
  not_printed 'persistent volume (of app /)?db'
  expect 0 "Mesos's log is the old one" mesos_api GET_WEIGHTS
  printed old
  expect 0 "so is etcd" etcdctl_on lxzk01 get /lab/key
  printed kept
  on lxzk03 rm $slow
}

stage_reinstall() {
  local name
  for name in $(virsh -q list --name); do remove_domain "$name"; done
  virsh -q 'net-destroy dcosforge-lab; net-undefine dcosforge-lab'
  virsh -q "pool-destroy $pool; pool-undefine $pool"
  expect 0 "up brings the cluster back" dcosforge up
  not_printed '^Losses:|install-agent'
}
