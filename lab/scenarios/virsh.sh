# What virsh does beside dcosforge; after each stage, the agent must have its latest marker.
# shellcheck shell=bash source=lab/lib/scenario.sh
source "$LAB_SOURCE/lib/scenario.sh"
scenario size=tiny version=1.11.13 start=empty

agent=lxb001 domain=dcos-lab-lxb001 directory=/var/lib/libvirt/dcosforge/dcos-lab
markers='/root/marker /dcos/volume0/marker'

write_marker() {
  echo "$1" >"$LAB_STATE/marker"
  expect 0 "the marker is $1" on $agent "echo $1 | tee $markers && sync"
}

after_stage() {
  expect 0 "both disks have the latest marker" \
    on $agent "[ \$(cat $markers | grep -cx $(<"$LAB_STATE/marker")) = 2 ]"
}

stage_up() {
  add_bridge 10.1.1.1
  use_bridge
  edit_cluster_file \
    's|^sizes:$|&\n  agent: {memory: 768MiB, data_disks: [{mount: /dcos/volume0, size: 1GiB}]}|'
  expect 0 "up" dcosforge up
  write_marker first
}

stage_rename() {
  edit_cluster_file 's/^cluster: dcos-lab$/cluster: prod/'
  expect 8 "up creates no twins" dcosforge up --yes
  tail -n 4 "$work/out"
  printed 'cluster: dcos-lab'
  edit_cluster_file 's/^cluster: prod$/cluster: dcos-lab/'
  plan_is_empty
}

stage_resize() {
  expect 0 "an external snapshot" virsh snapshot-create-as $domain pre --disk-only --no-metadata
  write_marker overlay
  edit_cluster_file 's/size: 1GiB/size: 2GiB/'
  expect 8 "its backing file does not grow" dcosforge up --yes
  printed 'virsh blockcommit'
  expect 0 "the VM is saved" virsh managedsave $domain
  edit_cluster_file 's/size: 2GiB/size: 1GiB/; s/agent: \{memory: 768MiB/agent: {memory: 1GiB/'
  expect 0 "up resumes and resizes it" dcosforge up
  expect 0 "the guest has the new size" \
    on $agent grep -E '^MemTotal: +(9|10)[0-9]{5} ' /proc/meminfo
}

stage_return() {
  local overlay
  virsh -q destroy $domain
  virsh -q undefine $domain
  expect 8 "it does not return on the backing files" dcosforge up --yes
  tail -n 4 "$work/out"
  printed 'qemu-img commit'
  for overlay in "$directory"/*.pre; do qemu-img commit -q "$overlay" && rm "$overlay"; done
  edit_cluster_file 's/address: 10.1.1.13/address: 10.1.1.20/'
  expect 8 "nor at another address" dcosforge up --yes
  printed '10.1.1.13 → 10.1.1.20'
  rm "$directory/$agent"-*.xml
  expect 8 "which the seed image tells too" dcosforge up --yes
  printed '10.1.1.13 → 10.1.1.20'
  edit_cluster_file 's/address: 10.1.1.20/address: 10.1.1.13/'
  expect 0 "it returns with the merged overlays" dcosforge up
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
