# shellcheck shell=bash disable=SC2154,SC2317
# uses: mesos checkpoint stores
# Repairs what Mesos keeps on this node's disk. Parameters: part (runs the function part_PART), unit
# (of the Mesos master or agent), archive (the path of a copy of the replicated logs), program (the
# part's Python program).

suffix=replaced-$(date -u +%Y%m%dT%H%M%SZ)
detail=''

# stop_for_now: stops the unit until this script exits, even if the connection is lost.
stop_for_now() {
  trap '' HUP PIPE
  trap 'systemctl start --no-block "$unit"' EXIT
  systemctl stop "$unit" || die "cannot stop $unit"
}

# Looks for task processes, because the checkpoint that lists tasks may be damaged. If Docker is
# running but does not respond, assumes that it has tasks.
runs_tasks() {
  local containers
  ! grep -aqsz '^MESOS_EXECUTOR_ID=' /proc/[0-9]*/environ || return 0
  have docker || return 1
  if containers=$(timeout 20 docker ps -q --filter name=mesos- 2>/dev/null); then
    [[ -n $containers ]]
  else
    systemctl -q is-active docker.service
  fi
}

part_inspect_agent() {
  find_agent_work_dir
  ! runs_tasks || detail+=' tasks'
  [[ ! -s $REPLY/meta/resources/resources.info ]] || detail+=' reservations'
}

# has_ever_started WORK-DIRECTORY: whether the agent may have. Its first start creates that directory
# and mesos-resources (make_disk_resources.py), and an unmounted disk leaves its mount point.
has_ever_started() { [[ -e $1 || -e /var/lib/mesos || -e /var/lib/dcos/mesos-resources ]]; }

# Reads the checkpoint, because the agent itself does not start while Mesos has no leader.
part_list_checkpointed_volumes() {
  find_agent_work_dir
  if [[ -d $REPLY/meta ]]; then
    /opt/mesosphere/bin/dcos-shell python3 -c "$program" --volumes "$REPLY/meta"
  elif [[ -e /opt/mesosphere/active ]] && has_ever_started "$REPLY"; then
    die "the Mesos agent has no checkpoint in $REPLY"
  fi
}

# Makes the agent forget its ID. Its reservations and persistent volumes are checkpointed elsewhere,
# in meta/resources, and stay.
part_reset_agent() {
  local latest
  find_agent_work_dir
  latest=$REPLY/meta/slaves/latest
  stop_for_now
  ! runs_tasks ||
    die 'tasks are running here, or Docker cannot list them, and a new agent ID would kill them'
  detail='the agent registers with a new ID'
  [[ -L $latest ]] || return 0
  detail+="; previous checkpoint in $(readlink "$latest")"
  rm "$latest" && sync
}

part_pack_log() {
  local log present=()
  find_replicated_logs
  # Check before the stop: a master whose log was deleted has it only in its open files.
  ! is_empty_replica "$REPLY/replicated_log" || die 'this master has no replica on disk either'
  mkdir -p "$state_folder" || return
  stop_for_now
  for log in "${replicated_logs[@]}"; do
    is_empty_replica "$log" || present+=(-C "${log%/*}" "${log##*/}")
  done
  (umask 077 && tar -czf "$archive" "${present[@]}")
}

part_install_log() {
  local log packed
  find_replicated_logs
  packed=$'\n'$(tar -tzf "$archive") || return
  # Each log is unpacked on its own file system, so that a rename installs it.
  for log in "${replicated_logs[@]}"; do
    rm -rf "$log.dcosforge-new" || return
    [[ $packed == *$'\n'"${log##*/}"/* ]] || continue
    mkdir -p "$log.dcosforge-new" && tar -xzf "$archive" -C "$log.dcosforge-new" "${log##*/}" &&
      sync || return
  done
  stop_for_now
  for log in "${replicated_logs[@]}"; do
    if [[ -d $log.dcosforge-new ]] && is_empty_replica "$log"; then
      replace_store "$log" "$log.dcosforge-new/${log##*/}" "$suffix" || return
      detail="previous files in ${log%/*}/*.$suffix"
    fi
  done
  rm -rf "${replicated_logs[@]/%/.dcosforge-new}" "$archive" && sync
}

part_discard_log() { rm -f "$archive"; }

"part_$part" || exit
json 'done' detail "$detail"
finish
