# shellcheck shell=bash
# Locates Mesos's state on a node's disk.

# find_work_dir DEFAULT FILE...: sets REPLY to MESOS_WORK_DIR of these environment files. Starts no
# process.
find_work_dir() {
  local file line
  REPLY=$1
  for file in "${@:2}"; do
    [[ -r $file ]] || continue
    while read -r line || [[ -n $line ]]; do
      [[ $line != MESOS_WORK_DIR=* ]] || REPLY=${line#*=}
    done <"$file"
  done
  REPLY=${REPLY//[\"\']/}
}

find_agent_work_dir() {
  local name=agent
  [[ ! -e /etc/mesosphere/roles/slave_public ]] || name=agent-public
  find_work_dir /var/lib/mesos/slave /opt/mesosphere/etc/mesos-slave-common{,-extras} \
    /var/lib/dcos/mesos-slave-common "/etc/mesosphere/mesos/$name.env"
}

find_master_work_dir() {
  find_work_dir /var/lib/dcos/mesos/master /opt/mesosphere/etc/mesos-master{,-extras}
}

# find_replicated_logs: sets replicated_logs to a master's two logs. The first is that of DC/OS's
# overlay network, which mesos_master_work_dir does not move (gen/dcos-config.yaml). That of Mesos's
# registry comes last, because it shows whether a repair is done.
find_replicated_logs() {
  find_master_work_dir
  # shellcheck disable=SC2034 # read by the task files
  replicated_logs=(/var/lib/dcos/mesos/master/overlay_replicated_log "$REPLY/replicated_log")
}

# is_empty_replica DIRECTORY: whether a replica of a Mesos log is in EMPTY status, in which it has
# written no record to its LevelDB (src/log/replica.cpp). Starts no process.
is_empty_replica() {
  local file
  for file in "$1"/*.{log,ldb,sst}; do [[ ! -s $file ]] || return 1; done
}
