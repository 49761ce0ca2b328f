# Pools are lost or full, and the host sleeps; dcosforge recovers with all surviving data.
# shellcheck shell=bash source=lab/lib/scenario.sh
source "$LAB_SOURCE/lib/scenario.sh"
# shellcheck source=lab/lib/health.sh
source "$LAB_SOURCE/lib/health.sh"
scenario size=tiny version=2.2.1 start=empty emulated=lxzk01,lxb001

agent=lxb001 address=10.1.1.13
directory=/var/lib/libvirt/dcosforge/dcos-lab pools=/var/lib/libvirt

lose_power() {
  local name
  dcosforge exec --all -- sync >/dev/null
  for name in "$@"; do virsh -q destroy "dcos-lab-$name"; done
}

# app_has_read COUNT: whether the volume's log has the line "first" COUNT times. The app's first
# task writes that line, and each later one reads it and appends a copy.
app_has_read() { on $agent "grep -c '^first' /dcos/volume0/log | grep -x $1"; }

offers_disk() { on $agent grep -q /dcos/volume0 /var/lib/dcos/mesos-resources; }

stage_up() {
  local name disks
  for name in second third; do
    virsh -q pool-define-as $name dir --target $pools/$name
    virsh -q pool-start $name --build
  done
  disks='{mount: /var/lib/mesos, size: 2GiB, pool: third}'
  disks+=', {mount: /dcos/volume0, size: 1GiB, pool: second}'
  edit_cluster_file "s|^sizes:$|&\n  agent: {data_disks: [$disks]}|"
  edit_cluster_file \
    's|^  master: \{|&data_disks: [{mount: /var/lib/dcos, size: 4GiB, pool: second}], |'
  expect 0 "up" dcosforge up
  # The app also writes a file `filler`. If the disk's free space were measured again, it would then
  # be less than what Mesos has reserved.
  expect 0 "an app with a MOUNT volume" marathon apps -H 'Content-Type: application/json' -d '{
    "id": "/db", "cpus": 0.1, "mem": 64, "container": {"type": "MESOS", "volumes": [
      {"containerPath": "data", "mode": "RW", "persistent": {"type": "mount", "size": 10}}]},
    "cmd": "cd data; seq 999999 >filler; (head -1 log | grep . || echo first) >>log; sleep 86400"}'
  expect 0 "it writes" until_true 300 app_has_read 1
}

stage_last-copy() {
  local rescue
  rm -r $pools/third
  expect 8 "stop is refused while the pool cannot be read" dcosforge stop --yes
  rescue=$(grep -o 'virsh .*--build' "$work/out")
  expect 0 "as advised: $rescue" sh -c "$rescue"
  expect 2 "repair reports the deleted disk" dcosforge repair
  printed 'only the running VM'
  expect 8 "stop is refused" dcosforge stop --yes
  cat "$work/out"
  rescue=$(grep -o 'virsh .*' "$work/out")
  expect 0 "as advised: $rescue" sh -c "$rescue"
  plan_is_empty
}

stage_system-pool() {
  local id
  id=$(resources $address "agent['id']")
  lose_power $agent lxzk01 lxcm02
  rm -r $directory
  expect 8 "cron replaces nothing" dcosforge repair --auto --yes
  follow 0 --yes
  cat "$work/out"
  expect 0 "the app reads what it wrote" until_true 300 app_has_read 2
  expect 0 "the agent has its ID" test "$(resources $address "agent['id']")" = "$id"
  plan_is_empty
}

# This stage's mounts stay until the lab is removed.
stage_full() {
  local small=$LAB_STATE/small
  expect 0 "stop" dcosforge stop --yes
  # A native node would get I/O errors instead of being paused.
  emulate lxcm02
  mkdir "$small"
  mount -t tmpfs -o "size=$(($(du -sm $directory | cut -f 1) + 1024))m" small "$small"
  cp -a $directory "$small/pool"
  cp -a /etc/libvirt/qemu "$small/qemu"
  mount --bind "$small/pool" $directory
  mount --bind "$small/qemu" /etc/libvirt/qemu
  expect 0 "start on a small file system" dcosforge start
  cat /dev/zero >"$small/filler" 2>/dev/null || true
  dcosforge exec --node $agent --timeout 15s -- \
    dd if=/dev/urandom of=/root/fill bs=1M count=128 conv=fsync || true
  expect 0 "it fills up, and a VM pauses" \
    until_true 120 sh -c 'virsh -q list --state-paused --name | grep .'
  expect 4 "repair names the cause" dcosforge repair --auto
  tail -n 6 "$work/out"
  printed 'free .*space'
  rm "$small/filler"
  expect 0 "with space, the same command" dcosforge repair --auto
  expect 0 "the app reads what it wrote" until_true 300 app_has_read 3
}

stage_checkpoint() {
  lose_power $agent
  rm $pools/third/*
  expect 8 "up is refused" dcosforge up --yes
  follow 0 --yes
  cat "$work/out"
  printed '/dcos/volume0 is not offered while it has files'
  expect 6 "the disk without a reservation is not offered" offers_disk
  expect 0 "its files can be saved" dcosforge cp -r $agent:/dcos/volume0 "$work/saved"
  grep -q first "$work/saved/log"
  on $agent 'rm /dcos/volume0/*'
  expect 0 "once it is empty, a restart" dcosforge restart $agent --yes
  expect 0 "offers it" offers_disk
}

# sleep_for SECONDS NODE...: pauses emulated VMs, which stops their clocks as a host's suspend does.
sleep_for() {
  local node
  for node in "${@:2}"; do virsh -q suspend "dcos-lab-$node"; done
  sleep "$1"
  for node in "${@:2}"; do virsh -q resume "dcos-lab-$node"; done
}

# Whether the time that the app's task last wrote is less than 20 s behind this machine's.
app_is_on_time() {
  local seen
  seen=$(on $agent cat /run/app-time | awk '{ print $NF }') && ((EPOCHSECONDS - seen < 20))
}

says() { [[ $(findings) =~ $1 ]]; }

# The host sleeps, first without the time server and then with it. This needs all nodes emulated,
# as the stage `full` has left them.
stage_sleep() {
  emulate lxcm02 lxzk01 $agent
  add_app clock $address 'while date +%s >/run/app-time; do sleep 2; done'
  expect 0 "the app knows the time" until_true 240 app_is_on_time
  sleep_for 70 lxzk01 $agent
  expect 0 "chronyd notices" until_true 300 says "$agent clock fail: [^ ]+ behind its time source"
  expect 0 "repair steps the clocks" dcosforge repair --auto
  expect 0 "the app knows the time again" until_true 120 app_is_on_time

  sleep_for 70 lxcm02 lxzk01 $agent
  wait_until_healthy
  expect 1 "the app is behind" app_is_on_time
  # Retry until `status` passes: after a pause, the kernel's estimate of its clock's error can
  # exceed DC/OS's limit until chronyd's next poll.
  expect 0 "without an outside source, status warns" until_true 300 findings
  printed 'clock warn: the nodes agree, but are .* behind this machine'
  workstation_clock no
  expect 0 "repair does not trust an unsynchronized workstation" dcosforge repair --auto
  expect 1 "no clock has changed" app_is_on_time
  workstation_clock yes
  expect 0 "it trusts a synchronized one" dcosforge repair --auto
  expect 0 "the app knows the time again" until_true 120 app_is_on_time
  status_says 0 "the warning is gone"
  not_printed ' clock '
}

# workstation_clock yes|no: fakes timedatectl's NTP status; the host's own setting is unchanged.
workstation_clock() {
  printf '#!/bin/sh\necho %s\n' "$1" | install -D /dev/stdin "$work/bin/timedatectl"
  PATH=$work/bin:$PATH
}
