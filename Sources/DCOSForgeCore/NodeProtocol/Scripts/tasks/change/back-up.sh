# shellcheck shell=bash disable=SC2154,SC2317
# Archives the node's DC/OS settings. Given: cluster, address (of a master, else empty), with_data
# (1 to add ZooKeeper, the IAM database and etcd), and removes (1 to only remove the archive again).

unit=dcosforge-backup
archive=$state_folder/backup.tar.gz
content=$state_folder/backup
zookeeper=/var/lib/dcos/exhibitor/zookeeper
# ZooKeeper may share the file system, and does not survive a full one. In KiB.
reserve=262144

# Copies while ZooKeeper serves, then pauses it and copies what has changed. The result is what a
# crash would leave, which ZooKeeper recovers from; no master leaves the quorum.
copy_zookeeper() {
  local data=("$zookeeper"/{snapshot,transactions}/version-2) status=0 log
  cp -a --parents "${data[@]}" "$content" 2>/dev/null
  # The current log is preallocated, and its timestamp too coarse to show every write.
  # shellcheck disable=SC2012 # ZooKeeper names the files
  log=$(ls -t "${data[1]}" | head -n 1)
  [[ -z $log ]] || rm -f -- "$content${data[1]}/$log"
  trap 'systemctl kill --signal=CONT dcos-exhibitor.service' EXIT
  systemctl kill --signal=STOP dcos-exhibitor.service || return
  cp -a -u --parents "${data[@]}" "$content" || status=$?
  systemctl kill --signal=CONT dcos-exhibitor.service || return
  trap - EXIT
  return $status
}

# In the unit, so that ZooKeeper resumes whatever becomes of the connection.
back_up() {
  local path bin=/opt/mesosphere/bin
  umask 077
  cd "$content" || return
  for path in /etc/mesosphere /var/lib/dcos/{cluster-id,mesos-resources,mesos-slave-common} \
    /opt/mesosphere/etc/{dcos-version.json,user.config.full.yaml,user.config.yaml} \
    "$bin/detect_ip"; do
    [[ ! -e $path ]] || cp -R -L --parents "$path" . || return
  done
  if ((with_data)); then
    copy_zookeeper || return
    ! ((with_users)) || "$bin/dcos-shell" iam-database-backup "$content/iam.sql" || return
    ! ((with_etcd)) || ETCDCTL_API=3 timeout 300 "$bin/etcdctl" \
      --endpoints="http://$address:2379" snapshot save "$content/etcd.db" || return
  fi
  # shellcheck disable=SC2094 # find skips it
  find . -type f ! -name SHA256SUMS -exec sha256sum {} + >SHA256SUMS &&
    tar -czf "$archive" .
}

# The content, and at most as much again for the archive.
check_space() {
  local needed=0 size free
  while read -r size _; do
    needed=$((needed + 2 * size))
  done < <(du -sk "$zookeeper"/*/version-2 /var/lib/dcos/{cockroach,etcd/default.etcd} 2>/dev/null)
  free=$(df -Pk "$state_folder" | awk 'NR == 2 { print $4 }')
  ((free >= needed + reserve)) && return
  remove_backup
  die "not enough space in $state_folder: $(((needed + reserve) / 1024)) MiB needed, \
$((free / 1024)) MiB free"
}

# What runs, as the cluster itself lists it. A scheduler that is down must not prevent a backup.
save_definitions() {
  local name
  fetch apps 30 "http://$address:8080/v2/apps" -f &
  fetch pods 30 "http://$address:8080/v2/pods" -f &
  fetch groups 30 "http://$address:8080/v2/groups" -f &
  fetch jobs 30 "http://$address:9000/v1/jobs?embed=schedules" -f -L --max-redirs 3 &
  fetch state 60 "http://$address:5050/master/state" -f -L --max-redirs 3 &
  wait
  for name in apps pods groups jobs state; do
    if [[ $(<"$work/$name.status") == 0 ]]; then
      mv "$work/$name.body" "$content/$name.json"
    else
      missing+="${missing:+, }$name.json"
    fi
  done
}

remove_backup() {
  rm -rf "$archive" "$content" "$state_folder/$unit".{run,key,log,status}
  systemctl reset-failed "$unit.service" 2>/dev/null
  rmdir "$state_folder" 2>/dev/null
}

if ((removes)); then
  unit_runs "$unit.service" || remove_backup
  finish
  exit 0
fi

make_work_folder
# An archive that an earlier run began may be older than the operator expects.
join_detached back-up
{ rm -rf "$archive" "$content" && mkdir -p "$content" && chmod 700 "$content"; } ||
  die "cannot write to $state_folder"
with_users=0 with_etcd=0 missing='' id=''
if ((with_data)); then
  check_space
  ! has_unit dcos-cockroach.service || with_users=1
  ! has_unit dcos-etcd.service || with_etcd=1
fi
for package in /opt/mesosphere/active/*; do
  readlink -- "$package"
done >"$content/packages"
[[ -z $address ]] || save_definitions
find_release
{ read -r id </var/lib/dcos/cluster-id; } 2>/dev/null
json manifest format: 1 cluster "$cluster" cluster_id "$id" version "$release" node "$HOSTNAME" \
  created "$(date -u +%FT%TZ)" missing "$missing" >"$content/MANIFEST.json"
run_detached back-up back_up with_data with_users with_etcd address archive content zookeeper \
  back_up copy_zookeeper
status=$REPLY
rm -rf "$content"

sum='' size=0
[[ $status != 0 ]] || sum=$(sha256sum <"$archive") size=$(stat -c %s "$archive")
json_file "$state_folder/$unit.log" 4096
json backup status: "$status" path "$archive" sum "${sum%% *}" size: "$size" missing "$missing" \
  log: "$REPLY"
[[ $status == 0 ]] || remove_backup
finish
