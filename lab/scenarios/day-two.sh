# A power cut, repairs, resizing, data disks, `stop` and `start` while an app runs.
# shellcheck shell=bash source=lab/lib/scenario.sh
source "$LAB_SOURCE/lib/scenario.sh"
scenario size=seven version=1.11.13 start=healthy

# Each agent gets a line of its own.
before_stage() {
  local agent
  if [ ! -e "$own_file" ]; then
    edit_cluster_file '/names: "lxb00/d; s/^hypervisor:/&\n  autostart: true/'
    for agent in "${agents[@]}"; do
      echo "  - {names: $(node_name "$agent"), role: agent, address: $agent," \
        'attributes: ["rack:r1"]}' >>"$own_file"
    done
  fi
  start_app
}

after_stage() { app_runs; }

# set_node NODE KEYS: replaces what follows the attributes of an agent.
set_node() { edit_cluster_file "/names: $1,/s|(\"rack:r1\"\]).*|\1, $2}|"; }

# diagnose_prints PATTERN: whether `diagnose` prints it.
diagnose_prints() {
  local text
  text=$(dcosforge diagnose 2>&1) || true
  echo "$text"
  [[ $text =~ $1 ]]
}

repaired() {
  expect 2 "repair lists it" dcosforge repair
  printed "$1"
  expect 0 "repair --auto" dcosforge repair --auto
  cat "$work/out"
}

# reservation reserve|unreserve ADDRESS MIB: memory on that agent, for a role of its own.
reservation() {
  http "http://$(mesos_leader):5050/master/$1" -d "slaveId=$(resources "$2" "agent['id']")" \
    -d 'resources=[{"name": "mem", "type": "SCALAR", "scalar": {"value": '"$3"'},
      "reservations": [{"type": "DYNAMIC", "role": "kafka"}]}]'
}

# Autostart is set; all VMs lose their power, and `up` only starts them.
stage_power-cut() {
  local name
  expect 0 "up sets autostart" dcosforge up
  [ "$(virsh -q list --autostart --name | wc -w)" = 7 ]
  expect 0 "what the nodes wrote is on their disks" dcosforge exec --all -- sync
  for name in $(virsh -q list --name); do virsh -q destroy "$name"; done
  expect 2 "plan after a power cut" dcosforge plan
  cat "$work/out"
  printed '^7 changes on 7 nodes'
  not_printed 'install-|prerequisites|generate'
  expect 0 "up starts the cluster" dcosforge up
  tail -n 3 "$work/out"
  not_printed 'differs from the cluster file'
}

# An agent's link goes down in libvirt.
stage_link() {
  local mac
  mac=$(virsh -q domiflist dcos-lab-lxb002 | awk '{ print $5 }')
  virsh -q domif-setlink dcos-lab-lxb002 "$mac" down
  expect 0 "diagnose names the link" diagnose_prints 'network link is down'
  repaired 'lxb002 +link-down'
}

# A master is paused, and its clock falls behind.
stage_pause() {
  virsh -q suspend dcos-lab-lxzk01
  expect 0 "diagnose names the pause" diagnose_prints 'VM is paused'
  expect 2 "plan only resumes it" dcosforge plan
  printed 'start +VM is paused'
  not_printed 'install-'
  repaired 'lxzk01 +machine-stopped'
}

# An agent's clock jumps.
stage_clock() {
  expect 0 "a clock jumps" on lxb003 "date -s '+2 minutes'"
  expect 0 "diagnose names the clock" diagnose_prints 'ahead of the other nodes'
  repaired 'lxb003 +clock-apart +step-clock'
}

# One master's ZooKeeper files are corrupt.
stage_zookeeper() {
  local data=/var/lib/dcos/exhibitor/zookeeper
  expect 0 "ZooKeeper's files are torn on lxzk02" on lxzk02 "systemctl stop dcos-exhibitor &&
    truncate -s 0 $data/snapshot/version-2/* && systemctl start --no-block dcos-exhibitor"
  expect 0 "diagnose names the cause" until_true 180 diagnose_prints 'cannot load its data'
  tail -n 16 "$work/out"
  repaired 'lxzk02 +zookeeper-data +resync'
  expect 0 "the torn files are kept" \
    on lxzk02 "test -e $data/snapshot/version-2.corrupt-*/currentEpoch"
}

# More memory for the masters; less memory, a larger disk and a MOUNT volume for an agent.
stage_resize() {
  local name leader address=$task_host memory disk
  name=$(node_name "$address") leader=$(zookeeper_leader)
  memory=$(resources "$address" "int(agent['resources']['mem'])")
  disk=$(resources "$address" "int(agent['resources']['disk'])")
  set_node "$name" 'disk: 7GiB'
  expect 8 "a smaller disk is refused" dcosforge plan
  printed 'cannot shrink'
  set_node "$name" 'memory: 704MiB, disk: 12GiB, data_disks: [{mount: /dcos/volume0, size: 1GiB}]'
  expect 0 "a framework reserves memory" reservation reserve "$address" $((memory - 16))
  expect 8 "the agent must keep that" dcosforge plan
  printed 'too small for the resources that frameworks have reserved'
  expect 0 "it is released" reservation unreserve "$address" $((memory - 16))
  sed -i 's/master: {memory: 1GiB/master: {memory: 1152MiB/' "$own_file"
  expect 2 "plan shows the restarts" dcosforge plan
  cat "$work/out"
  printed "kills 1 task: $task"
  expect 0 "up resizes" dcosforge up -o json
  grep '"step-finished"' "$work/out" | cut -c 1-260
  expect 0 "the leader was the last master" test "$(finished restart | cut -d ' ' -f 3)" = "$leader"
  expect 0 "a master has its memory" \
    on lxzk01 "awk '/MemTotal/ { exit \$2 < 1048576 }' /proc/meminfo"
  expect 0 "Mesos has less memory" \
    test "$(resources "$address" "int(agent['resources']['mem'])")" -lt "$memory"
  expect 0 "and 4 GiB more of disk" \
    test "$(resources "$address" "int(agent['resources']['disk'])")" -gt $((disk + 4096))
  expect 0 "and the MOUNT volume" http "http://$address:5051/state"
  printed '"root":"[^"]*volume0"'
  plan_is_empty
}

# An agent is reimaged with data disks, one of them in another pool.
stage_disks() {
  local name=lxb003 address id docker='{mount: /var/lib/docker, size: 1GiB, pool: second}'
  ! grep -q "names: $name,.*data_disks" "$own_file" || name=lxb002
  virsh -q pool-define-as second dir --target /var/lib/libvirt/second
  virsh -q pool-start second --build
  set_node $name 'data_disks: [{mount: /var/lib/mesos, size: 2GiB, filesystem: xfs}, '"$docker]"
  expect 8 "a disk over the data of a running node is refused" dcosforge plan
  expect 0 "wipe brings the disks" dcosforge wipe $name --rejoin --yes
  grep -E 'disks|remove' "$work/out"
  expect 0 "Docker's and Mesos's files are on them" on $name \
    'mountpoint /var/lib/docker && mountpoint /var/lib/mesos &&
      ls /var/lib/docker/overlay2 /var/lib/mesos/slave'
  [ "$(virsh -q vol-list second | wc -l)" = 1 ]
  expect 8 "wipe says what it erases" dcosforge wipe $name
  printed 'data disk /var/lib/docker \(1GiB\)'
  expect 8 "and so does destroy" dcosforge destroy
  printed 'data disk .* in pool second'
  address=10.1.1.$((12 + ${name: -1})) id=$(resources "$address" "agent['id']")
  expect 0 "a file takes more than the disk will gain" \
    on $name 'fallocate -l 1500M /var/lib/mesos/kept'
  expect 0 "a disk is unmounted" on $name 'systemctl stop docker.socket var-lib-docker.mount ||
    systemctl stop var-lib-docker.mount'
  expect 0 "diagnose names it" diagnose_prints 'data disk at /var/lib/docker is not mounted'
  sed -i "/names: $name,/s/size: 2GiB/size: 3GiB/" "$own_file"
  expect 0 "up grows the other" dcosforge up
  printed 'grew /var/lib/mesos'
  expect 0 "the file is still there" on $name 'test -e /var/lib/mesos/kept'
  expect 0 "the agent has kept its ID" test "$(resources "$address" "agent['id']")" = "$id"
}

# The quorum guard; stop, start and restart.
stage_stop() {
  local leader
  expect 8 "two masters are not stopped" dcosforge stop lxzk01 lxzk02 --yes
  expect 8 "stop asks" dcosforge stop
  leader=$(zookeeper_leader)
  expect 0 "stop" dcosforge stop --yes -o json
  expect 0 "agents, followers, the leader, the bootstrap node" \
    echo "$(finished stop)"
  printed "^(lxb00. ){3}(lxzk0. ){2}$leader lxcm02$"
  [ -z "$(virsh -q list --name)" ]
  expect 0 "start" dcosforge start
  tail -n 3 "$work/out"
  app_runs
  expect 0 "restart of the app's agent" dcosforge restart "$(node_name "$task_host")" --yes
}
