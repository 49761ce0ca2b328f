# Ordinary accidents; after each, the agent's disks must still have their marker files.
# shellcheck shell=bash source=lab/lib/scenario.sh
source "$LAB_SOURCE/lib/scenario.sh"
scenario size=tiny version=2.2.1 start=empty

agent=lxb001 domain=dcos-lab-lxb001 address=10.1.1.13
directory=/var/lib/libvirt/dcosforge/dcos-lab second=/var/lib/libvirt/second
volume=/var/lib/mesos/slave/volumes/roles/kafka/log-1

after_stage() {
  expect 0 "the marker files are there" \
    on $agent "grep -x kept /root/marker /dcos/volume0/marker $volume/marker"
}

# mesos_call reserve|create-volumes FIELD [MORE]: 16 MiB of the agent's disk, for a role of its own.
mesos_call() {
  http "http://$(mesos_leader):5050/master/$1" -d "slaveId=$(resources $address "agent['id']")" \
    -d "$2"'=[{"name": "disk", "type": "SCALAR", "scalar": {"value": 16},
      "reservations": [{"type": "DYNAMIC", "role": "kafka"}]'"${3-}}]"
}

has_volume() {
  http "http://$(mesos_leader):5050/master/slaves" |
    json "agent['reserved_resources_full'] for agent in doc['slaves'] if agent['active']" |
    grep log-1
}

cut_power() {
  local name
  dcosforge exec --all -- sync >/dev/null
  for name in "$@"; do virsh -q destroy "$name"; done
}

stage_up() {
  virsh -q pool-define-as second dir --target $second
  virsh -q pool-start second --build
  edit_cluster_file \
    's|^sizes:$|&\n  agent: {data_disks: [{mount: /dcos/volume0, size: 1GiB, pool: second}]}|'
  expect 0 "up" dcosforge up
  expect 0 "a framework reserves disk" mesos_call reserve resources
  expect 0 "and creates a persistent volume" mesos_call create-volumes volumes \
    ', "disk": {"persistence": {"id": "log-1"}, "volume": {"mode": "RW", "container_path": "v"}}'
  expect 0 "the agent has it" until_true 60 on $agent test -d $volume
  expect 0 "marker files are written" \
    on $agent "echo kept | tee /root/marker /dcos/volume0/marker $volume/marker && sync"
}

# The state directory counts the wipe of another cluster with this name.
stage_same-name() {
  install -m 600 <(echo 2) "$state/hosts/$agent.generation"
  expect 8 "up is refused" dcosforge up --yes
  printed 'a wipe that the VM does not record'
  expect 0 "the advice helps" dcosforge adopt
  plan_is_empty
}

stage_formatter() {
  [ -e "$own_genconf" ] || cp -r "$DCOSFORGE_LAB_GENCONF" "$own_genconf"
  export DCOSFORGE_LAB_GENCONF=$own_genconf
  sed -i -E "s/: static$/: \"static\"/; s/'false'/false/; s/^- (.*)/  - '\1'/; s/$/\r/" \
    "$own_genconf/cluster.yaml"
  plan_is_empty
}

stage_missing-line() {
  local line
  line=$(grep 'names: "lxb00' "$own_file")
  edit_cluster_file '/names: "lxb00/d'
  expect 0 "repair --auto leaves the agent" dcosforge repair --auto
  [ "$(virsh -q domstate $domain)" = running ]
  expect 0 "up retires it" dcosforge up
  cat "$work/out"
  printed '^Losses:'
  printed '^Gone:'
  expect 1 "its domain is gone" virsh -q domstate $domain
  expect 0 "its disks are kept" dcosforge disks
  cat "$work/out"
  printed 'data disk /dcos/volume0.* second'
  echo "$line" >>"$own_file"
  expect 0 "it returns" dcosforge up
  not_printed 'install-agent'
  expect 0 "Mesos has its persistent volume" until_true 60 has_volume
}

stage_undefine() {
  local log
  cut_power $domain
  virsh -q undefine $domain
  for log in "$directory/$agent"-*-console.log; do mv "$log" "$log.1"; done
  expect 0 "up defines it over its disks" dcosforge up
}

stage_missing-volume() {
  cut_power $domain
  mkdir $second.away
  mv $second/* $second.away
  expect 8 "up is refused" dcosforge up --yes
  printed 'data disk /dcos/volume0 is missing'
  [ -z "$(ls $second)" ]
  mv $second.away/* $second
  rmdir $second.away
  qemu-img create -q -f raw "$LAB_STATE/by-hand.img" 1M
  virsh -q attach-disk $domain "$LAB_STATE/by-hand.img" vdz --config
  expect 0 "with the volume back, and a disk attached by hand, up starts it" dcosforge up
}

# With less memory the agent also gets a new ID.
stage_attached-disk() {
  edit_cluster_file 's|^  agent: \{|&memory: 704MiB, |'
  expect 0 "up resizes it" dcosforge up
  expect 0 "the disk is still attached" virsh -q domblklist $domain
  printed 'by-hand.img'
  expect 0 "Mesos has the persistent volume" until_true 60 has_volume
}

stage_unmounted-pool() {
  cut_power dcos-lab-{lxb001,lxzk01,lxcm02}
  mount -t tmpfs empty $directory
  for _ in 1 2; do
    expect 8 "up is refused" dcosforge up --yes
    printed 'is its file system mounted'
  done
  [ -z "$(ls $directory)" ]
  umount $directory
  expect 0 "once it is mounted, up starts the cluster" dcosforge up
}
