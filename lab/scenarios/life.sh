# One life of a cluster, from `up` to `destroy`, with a sudo login, while an app runs.
# shellcheck shell=bash source=lab/lib/imported.sh
source "$LAB_SOURCE/lib/imported.sh"
scenario size=small version=2.2.1 start=empty

backup=$LAB_STATE/backup.tar.gz
ssh_user=centos

stage_up() {
  edit_cluster_file -e '/^  user:/d' -e "s/^ssh:$/&\\n  user: $ssh_user/"
  add_foreign_objects
  expect 2 "plan shows a cluster to be made" dcosforge plan
  expect 0 "up ends with a healthy cluster" dcosforge up
  tail -n 12 "$work/out"
  expect 0 "a second up" dcosforge up
  printed '^No changes'
  expect 0 "exec runs as the login user" dcosforge exec "${agents[0]}" -- id -un
  printed "$ssh_user$"
}

stage_app() { start_app; }

stage_stop-start() {
  local leader
  leader=$(zookeeper_leader)
  expect 8 "two masters are not stopped" dcosforge stop lxzk01 lxzk02 --yes
  expect 0 "stop" dcosforge stop --yes -o json
  expect 0 "the agent, the followers, the leader, the bootstrap node" echo "$(finished stop)"
  printed "^lxb001 (lxzk0. ){2}$leader lxcm02$"
  [ -z "$(virsh -q list --name)" ]
  expect 0 "start ends with a healthy cluster" dcosforge start
  app_runs
}

stage_resize() {
  local memory
  app_runs
  memory=$(resources "$task_host" "int(agent['resources']['mem'])")
  edit_cluster_file \
    's|^sizes:$|&\n  agent: {memory: 1GiB, data_disks: [{mount: /dcos/volume0, size: 1GiB}]}|'
  expect 2 "plan shows the restart" dcosforge plan
  printed "kills 1 task: $task"
  expect 0 "up resizes the agent" dcosforge up
  expect 0 "Mesos has more memory" \
    test "$(resources "$task_host" "int(agent['resources']['mem'])")" -gt "$memory"
  expect 0 "and the MOUNT volume" http "http://$task_host:5051/state"
  printed '"root":"[^"]*volume0"'
  expect 0 "the disk takes a file" on lxb001 'mountpoint /dcos/volume0 && touch /dcos/volume0/kept'
  plan_is_empty
  app_runs
}

stage_backup() {
  app_runs
  rm -f "$backup"
  expect 0 "etcd takes a key" etcdctl_on lxzk01 put /lab/key saved
  expect 0 "backup" dcosforge backup "$backup"
  expect 0 "the same task runs" until_true 120 is_same_task
}

stage_restore() {
  remove_app
  expect 0 "the key changes" etcdctl_on lxzk02 put /lab/key later
  expect 0 "restore ends with a healthy cluster" dcosforge restore "$backup" --yes
  printed "app /$app: restored"
  expect 0 "etcd has the saved key" etcdctl_on lxzk03 get /lab/key
  printed 'saved$'
  app_runs
}

copy_private_directory() {
  mkdir -m 700 private
  echo text >private/file
  expect 0 "cp -r writes where only root may" dcosforge cp -r private lxb001:/root/private
  expect 0 "and reads there" dcosforge cp -r "${agents[0]}:/root/private/" fetched
  diff -r private fetched
}

advised_command() {
  dcosforge diagnose >"$work/diagnosis" || true
  cat "$work/diagnosis"
  grep -m 1 -oE 'dcosforge exec [a-z0-9 -]+ systemctl [a-z -]+ docker' "$work/diagnosis" \
    >"$work/advice"
}

follow_advice() {
  local advice
  expect 0 "Docker stops" on lxb001 systemctl stop docker.socket docker.service
  expect 0 "diagnose advises a command" until_true 180 advised_command
  read -ra advice <"$work/advice"
  expect 0 "as advised: ${advice[*]}" "${advice[@]}"
  expect 0 "Docker runs" on lxb001 systemctl is-active docker
}

import_and_adopt() {
  import_cluster dcosforge
  expect 0 "status" until_true 180 dcosforge status
  nodes_are_unchanged
  expect 0 "adopt" dcosforge adopt --yes
  plan_is_empty
  copy_private_directory
  follow_advice
}

stage_import() { as_if_installed_by_hand import_and_adopt; }

stage_wipe() {
  expect 0 "the data disk has its file" on lxb001 test -e /dcos/volume0/kept
  expect 8 "wipe asks" dcosforge wipe lxb001 --rejoin
  printed 'data disk /dcos/volume0'
  expect 0 "the agent is wiped, and rejoins" dcosforge wipe lxb001 --rejoin --yes
  expect 0 "its data disk is blank" \
    on lxb001 'mountpoint /dcos/volume0 && test ! -e /dcos/volume0/kept'
  app_runs
}

stage_destroy() { destroy_beside_foreign_objects; }
