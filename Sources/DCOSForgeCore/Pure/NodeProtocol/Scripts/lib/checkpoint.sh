# shellcheck shell=bash disable=SC2034,SC2154
# The parts of repair-mesos.sh that hold an agent down, and carry its checkpoint (its ID and
# reservations) to a new system disk. Parameters: checkpoint (the archive), mounts (of the data
# disks), unit (the agent's).

# The files that may set the agent's work directory or resources. Those of both private and public
# agents are listed, because a new system disk has no role yet.
agent_settings=(/var/lib/dcos/mesos-{resources,slave-common}
  /etc/mesosphere/mesos/agent{,-public}.env)

# find_checkpoint: sets work_dir to the agent's work directory; exits if that has no checkpoint.
find_checkpoint() {
  find_agent_work_dir
  [[ -d $REPLY/meta ]] || die "the Mesos agent has no checkpoint in $REPLY"
  work_dir=$(readlink -f "$REPLY")
}

is_on_data_disk() {
  local device mount
  device=$(stat -Lc %d "$1") && [[ $device != "$(stat -c %d /)" ]] || return
  for mount in ${mounts[@]+"${mounts[@]}"}; do
    [[ $device != "$(stat -Lc %d "$mount")" ]] || return 0
  done
  return 1
}

# refuse_linked_work_dir PATH: exits if the work directory is on a data disk only through a link or
# bind mount. The new system disk would lack that, so the agent would start without its
# reservations.
refuse_linked_work_dir() {
  local mount
  is_on_data_disk "$work_dir" || return 0
  for mount in "${mounts[@]}"; do [[ $1/ != "$mount"/* ]] || return 0; done
  die "$1 is a link or bind mount: set MESOS_WORK_DIR to its path on the data disk"
}

part_list_volumes() {
  local volume
  find_checkpoint
  refuse_linked_work_dir "$REPLY"
  for volume in "$work_dir"/volumes/roles/*/*; do
    [[ ! -d $volume ]] || is_on_data_disk "$volume" || json volume id "${volume##*/}"
  done
}

# Lists what Slave::recover needs, except the executors, which die with the VM:
# - boot_id: a changed agent takes a new ID only after a reboot; otherwise it exits.
# - mesos-resources: DC/OS measures free space once, and reservations must fit it.
# - The volumes' directories, which Mesos creates only with the volume.
list_checkpoint() {
  local path
  find "$work_dir/meta" -path '*/meta/slaves/*/frameworks' -prune -o -print0 || return
  for path in "${agent_settings[@]}" "$work_dir"/volumes/roles/*/*; do
    [[ ! -e $path ]] || printf '%s\0' "$path"
  done
}

# hold_agent NAME: stops the agent, and keeps it down across reboots with the drop-in NAME.conf.
hold_agent() {
  local name folder=/etc/systemd/system/$unit.d
  mkdir -p "$folder" && printf '%s\n' '[Unit]' 'ConditionPathExists=!/' >"$folder/$1.conf" &&
    systemctl daemon-reload || return
  # An executor that reconnects through the socket would cancel the stop job.
  for name in "${unit%.service}.socket" "$unit"; do
    ! has_unit "$name" || systemctl stop "$name" || die "cannot stop $name"
  done
}

release_agent() {
  local name
  rm -f "/etc/systemd/system/$unit.d/$1.conf" && sync && systemctl daemon-reload || return
  for name in "${unit%.service}.socket" "$unit"; do
    ! has_unit "$name" || systemctl start --no-block "$name" || die "cannot start $name"
  done
}

part_hold_agent() { hold_agent drained && sync; }

part_release_agent() {
  [[ ! -e /etc/systemd/system/$unit.d/drained.conf ]] || release_agent drained
}

part_save_agent() {
  find_checkpoint
  # The agent must not accept a reservation that the archive lacks.
  mkdir -p "$state_folder" && hold_agent reimage || return
  # The agent drains until its executors have exited, and would keep draining under a new ID.
  rm -f "$work_dir"/meta/slaves/*/drain.config || return
  list_checkpoint | sed -z 's|^/||' |
    (umask 077 && tar -cf "$checkpoint" -C / --null --no-recursion -T -) && sync
}

part_resume_agent() { rm -f "$checkpoint" && release_agent reimage; }

# tidy_zookeeper: on a master, removes the old PID file, because zkServer.sh does not start if any
# process has that PID. If only the logs or only the snapshots are left, moves them aside: ZooKeeper
# 3.4 would load logs without snapshots as if they were the whole tree.
tidy_zookeeper() {
  local data both=(/var/lib/dcos/exhibitor/zookeeper/{transactions,snapshot}/version-2)
  rm -f /var/lib/dcos/exhibitor/zk.pid
  [[ ! -d ${both[0]} || ! -d ${both[1]} ]] || return 0
  for data in "${both[@]}"; do [[ ! -d $data ]] || mv -T "$data" "$data.$suffix" || return; done
}

part_restore_agent() {
  local file
  detail='the checkpoint is in place'
  [[ ! -e $state_folder/reimaged && ! -e $state_folder/installed ]] || return 0
  find_agent_work_dir
  if [[ -e $checkpoint ]]; then
    tar -xpf "$checkpoint" -C / --numeric-owner || die "cannot unpack the agent's checkpoint"
  elif [[ ! -d $REPLY/meta ]]; then
    detail='no checkpoint is left, so a /dcos/volumeN is offered only once it is empty'
  fi
  # Drop the old attributes: the installation writes those of the cluster file.
  for file in "${agent_settings[@]}"; do
    [[ ! -e $file ]] || sed -i '/^[[:blank:]]*MESOS_ATTRIBUTES[[:blank:]]*=/d' "$file" || return
  done
  tidy_zookeeper || return
  # dcos_install.sh refuses to run over the old packages, which a data disk may hold.
  find /opt/mesosphere -xdev -mindepth 1 -delete 2>/dev/null
  mkdir -p "$state_folder" && sync && : >"$state_folder/reimaged" && sync
}
