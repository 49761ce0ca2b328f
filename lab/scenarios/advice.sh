# Outages that end by running only what dcosforge prints; an app keeps its persistent volume.
# shellcheck shell=bash source=lab/lib/scenario.sh
source "$LAB_SOURCE/lib/scenario.sh"
scenario size=small version=2.2.1 start=healthy

directory=/var/lib/libvirt/dcosforge/dcos-lab

remove_domain() { virsh -q destroy "$1" && virsh -q undefine "$1"; }

# A volume that was created anew would lack the marker.
app_sees_marker() {
  marathon apps/db | json "[doc['app']['tasksRunning']]" | grep -x 1 &&
    on_agents "pgrep -f '^sleep 86400' && ls $volumes | grep -c '^db#' | grep -x 1 &&
      cat $volumes/db#*/marker"
}

after_stage() {
  expect 0 "the app runs, and its volume has the marker" until_true 300 app_sees_marker
  dcosforge exec --all -- sync
}

stage_app() {
  start_database db
  expect 0 "a marker" on_agents "cd $volumes/db#* && echo kept >marker"
}

stage_torn() {
  expect 0 "ZooKeeper's files are torn" on lxzk02 'systemctl stop dcos-exhibitor &&
    truncate -s 0 /var/lib/dcos/exhibitor/zookeeper/snapshot/version-2/* && sync'
  virsh -q destroy dcos-lab-lxzk02
  virsh -q destroy dcos-lab-lxb001
  # Degraded or down, depending on which master led.
  dcosforge diagnose >"$work/out" || true
  follow 0
  cat "$work/out"
  printed 'stopped waiting: ZooKeeper cannot load its data'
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
  not_printed 'persistent volume db'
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

# Last, because the mounts end only with the lab.
stage_full() {
  local small=$LAB_STATE/small
  expect 0 "stop" dcosforge stop --yes
  mkdir "$small"
  mount -t tmpfs -o "size=$(($(du -sm $directory | cut -f 1) + 1024))m" small "$small"
  cp -a $directory "$small/pool"
  cp -a /etc/libvirt/qemu "$small/qemu"
  mount --bind "$small/pool" $directory
  mount --bind "$small/qemu" /etc/libvirt/qemu
  expect 0 "start on a small file system" dcosforge start
  cat /dev/zero >"$small/filler" 2>/dev/null || true
  dcosforge exec --node lxb001 --timeout 15s -- \
    dd if=/dev/urandom of=/root/fill bs=1M count=128 conv=fsync || true
  expect 0 "it fills up, and a VM pauses" \
    until_true 120 sh -c 'virsh -q list --state-paused --name | grep .'
  expect 4 "repair names the cause" dcosforge repair --auto
  tail -n 6 "$work/out"
  printed 'free .*space'
  rm "$small/filler"
  expect 0 "with space, the same command" dcosforge repair --auto
}
