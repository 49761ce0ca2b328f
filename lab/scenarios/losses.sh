# Ordinary accidents and manual virsh changes; the agent's disks must keep their latest marker.
# shellcheck shell=bash source=lab/lib/scenario.sh
source "$LAB_SOURCE/lib/scenario.sh"
scenario size=tiny version=2.2.1 start=empty emulated=lxb001

agent=lxb001 domain=dcos-lab-lxb001 address=10.1.1.13
directory=/var/lib/libvirt/dcosforge/dcos-lab second=/var/lib/libvirt/second
volume=/var/lib/mesos/slave/volumes/roles/kafka/log-1
markers="/root/marker /dcos/volume0/marker $volume/marker"

write_marker() {
  echo "$1" >"$LAB_STATE/marker"
  expect 0 "the marker is $1" on $agent "echo $1 | tee $markers && sync"
}

after_stage() {
  expect 0 "both disks and the persistent volume have the latest marker" \
    on $agent "[ \$(cat $markers | grep -cx $(<"$LAB_STATE/marker")) = 3 ]"
}

# mesos_call reserve|create-volumes FIELD [MORE]: calls that endpoint of Mesos for 16 MiB of the
# agent's disk. FIELD is the form field that names the resource, and MORE is added to its JSON.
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
  local disks='data_disks: [{mount: /dcos/volume0, size: 1GiB, pool: second}]'
  add_bridge 10.1.1.1
  use_bridge
  virsh -q pool-define-as second dir --target $second
  virsh -q pool-start second --build
  edit_cluster_file "s|^sizes:$|&\\n  agent: {memory: 768MiB, $disks}|"
  expect 0 "up" dcosforge up
  expect 0 "a framework reserves disk" mesos_call reserve resources
  expect 0 "and creates a persistent volume" mesos_call create-volumes volumes \
    ', "disk": {"persistence": {"id": "log-1"}, "volume": {"mode": "RW", "container_path": "v"}}'
  expect 0 "the agent has it" until_true 60 on $agent test -d $volume
  write_marker first
}

# The state directory has a generation from another cluster with the same name.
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
  expect 8 "up asks, because the agent has a volume" dcosforge up
  expect 0 "up retires it" dcosforge up --yes
  cat "$work/out"
  printed '^Losses:'
  printed '^Gone:'
  expect 1 "its domain is gone" virsh -q domstate $domain
  expect 0 "its disks are kept" dcosforge disks
  cat "$work/out"
  printed 'data disk /dcos/volume0.* second'
  echo "$line" >>"$own_file"
  # No scheduler has made the volume, so ZooKeeper lacks it and `up` asks.
  expect 0 "it returns" dcosforge up --yes
  not_printed 'install-agent'
  expect 0 "Mesos has its persistent volume" until_true 60 has_volume
}

stage_rename() {
  edit_cluster_file 's/^cluster: dcos-lab$/cluster: prod/'
  expect 8 "up creates no twins" dcosforge up --yes
  tail -n 4 "$work/out"
  printed 'cluster: dcos-lab'
  edit_cluster_file 's/^cluster: prod$/cluster: dcos-lab/'
  plan_is_empty
}

stage_overlay() {
  expect 0 "an external snapshot" virsh snapshot-create-as $domain pre --disk-only --no-metadata
  write_marker overlay
  edit_cluster_file 's/size: 1GiB/size: 2GiB/'
  expect 8 "its backing file does not grow" dcosforge up --yes
  printed 'virsh -c .* blockcommit'
  expect 0 "the VM is saved" virsh managedsave $domain
  edit_cluster_file 's/size: 2GiB/size: 1GiB/; s/agent: \{memory: 768MiB/agent: {memory: 1GiB/'
  expect 0 "up resumes and resizes it" dcosforge up
  expect 0 "the guest has the new size" \
    on $agent grep -E '^MemTotal: +(9|10)[0-9]{5} ' /proc/meminfo
}

stage_return() {
  local overlay log
  cut_power $domain
  virsh -q undefine $domain
  expect 8 "it does not return on the backing files" dcosforge up --yes
  tail -n 4 "$work/out"
  printed 'qemu-img commit'
  for overlay in {"$directory","$second"}/*.pre; do
    qemu-img commit -q "$overlay" && rm "$overlay"
  done
  for log in "$directory/$agent"-*-console.log; do mv "$log" "$log.1"; done
  edit_cluster_file 's/address: 10.1.1.13/address: 10.1.1.20/'
  expect 8 "nor at another address" dcosforge up --yes
  printed '10.1.1.13 → 10.1.1.20'
  rm "$directory/$agent"-*.xml
  expect 8 "which the seed image tells too" dcosforge up --yes
  printed '10.1.1.13 → 10.1.1.20'
  edit_cluster_file 's/address: 10.1.1.20/address: 10.1.1.13/'
  expect 0 "it returns with the merged overlays" dcosforge up
}

# After a power cut, first a pool is not mounted, and then a volume is missing.
stage_missing-disks() {
  cut_power dcos-lab-{lxb001,lxzk01,lxcm02}
  mount -t tmpfs empty $directory
  for _ in 1 2; do
    expect 8 "up is refused without the pool" dcosforge up --yes
    printed 'is its file system mounted'
  done
  [ -z "$(ls $directory)" ]
  umount $directory
  mkdir $second.away
  mv $second/* $second.away
  expect 8 "and without the volume" dcosforge up --yes
  printed 'data disk /dcos/volume0 is missing'
  [ -z "$(ls $second)" ]
  mv $second.away/* $second
  rmdir $second.away
  qemu-img create -q -f raw "$LAB_STATE/by-hand.img" 1M
  virsh -q attach-disk $domain "$LAB_STATE/by-hand.img" vdz --config
  expect 0 "with both back, and a disk attached by hand, up starts the cluster" dcosforge up
}

# With less memory the agent also gets a new ID.
stage_attached-disk() {
  edit_cluster_file 's/agent: \{memory: 1GiB/agent: {memory: 704MiB/'
  expect 0 "up resizes it" dcosforge up
  expect 0 "the disk is still attached" virsh -q domblklist $domain
  printed 'by-hand.img'
  expect 0 "Mesos has the persistent volume" until_true 60 has_volume
}

stage_layer() {
  echo '  - {names: "lxb00[2-3]", role: public_agent, address: 10.1.1.14}' >>"$own_file"
  expect 0 "a wipe builds a layer" dcosforge wipe lxb002 --yes --force
  expect 0 "a node on it takes a file" on lxb002 'touch /root/marker && sync'
  sha256sum "$directory"/prepared-*.qcow2 >"$work/layer"
  rm "$directory"/prepared-*.sealed
  expect 0 "without the layer's marker, another wipe" dcosforge wipe lxb003 --yes --force
  printed 'not rebuilt'
  expect 0 "leaves the layer alone" sha256sum -c "$work/layer"
  expect 0 "the node on it boots again" dcosforge restart lxb002 --yes
  expect 0 "with its file" on lxb002 test -e /root/marker
}
