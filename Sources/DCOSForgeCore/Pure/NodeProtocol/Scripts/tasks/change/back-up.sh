# shellcheck shell=bash disable=SC2154
# uses: capture dcos mesos
# Archives the node's DC/OS settings; no service stops or pauses. Parameters: cluster, address (of a
# master, else empty), with_data (1 to add ZooKeeper, the IAM database and etcd), the array peers
# (the other masters), is_partial (1 to continue without a database that fails), is_offline (1 if
# the services are stopped for a rebuild), with_older (1 to add the snapshots that ZooKeeper falls
# back on), snapshot_program (prompt_snapshot.py to run it first, else empty), and removes (1 to only
# remove the archive).

# The archive is made in the first of these that has room. /var/lib/dcos is often a file system of
# its own, and /run is in memory.
places=("$state_folder" /var/lib/dcos/dcosforge /run/dcosforge)
zookeeper=/var/lib/dcos/exhibitor/zookeeper
snapshots=$zookeeper/snapshot/version-2 logs=$zookeeper/transactions/version-2
bin=/opt/mesosphere/bin
# Free space to leave, in KiB: for a backup of settings and definitions only, and for a disk that
# ZooKeeper may share, because ZooKeeper does not survive a full disk.
small_reserve=16384 reserve=262144
missing='' has_older=false has_deleted_log=false

# write_to FILE: leaves no dirty pages behind, for which ZooKeeper's next fsync would have to wait.
write_to() { dd of="$1" bs=4M iflag=fullblock oflag=dsync status=none; }

# take FILE: hard-links or copies a file that ZooKeeper has finished writing.
take() { ln -- "$1" "$content$1" 2>/dev/null || write_to "$content$1" <"$1"; }

# take_growing FILE [NAME]: the current log is preallocated, so a write that overtakes the copy
# leaves zeros in the middle of it. Truncate the copy at its first difference from the original.
take_growing() {
  local copy=$content${2:-$1} answer
  # An earlier copy may be a hard link to ZooKeeper's file.
  rm -f -- "$copy" && write_to "$copy" <"$1" || return
  answer=$(cmp -- "$copy" "$1" 2>&1) || (($? == 1)) || { echo "$answer" >&2 && return 1; }
  if [[ $answer =~ differ:\ [a-z]+\ ([0-9]+) ]]; then
    truncate -s $((BASH_REMATCH[1] - 1)) -- "$copy" || return
  fi
  # ZooKeeper 3.4 does not start with a log that lacks its header (ZOOKEEPER-1621).
  (($(stat -c %s -- "$copy") >= 16)) || rm -- "$copy"
}

# by_zxid PREFIX: prints the zxid (ZooKeeper's transaction number) and path of each file named
# PREFIX.ZXID, the oldest first.
by_zxid() {
  local file
  for file in "$1".*; do
    [[ ! ${file##*.} =~ ^[0-9a-f]{1,16}$ ]] || echo "$((16#${file##*.})) $file"
  done | sort -n
}

# list_zookeeper: sets needed_snapshots to the newest complete snapshot, is_complete to whether there
# is one, and needed_logs to the logs from there on. ZooKeeper goes on writing to a log that was
# deleted (FileTxnLog.append); deleted_log is then its descriptor in /proc.
list_zookeeper() {
  local zxid file start=0
  is_complete=0 needed_snapshots=() needed_logs=()
  while read -r zxid file; do
    if cmp -s <(tail -c 5 -- "$file") <(printf '\0\0\0\1/'); then
      ((!is_complete)) || has_older=true
      ((is_complete && with_older)) || start=$zxid needed_snapshots=()
      is_complete=1 needed_snapshots+=("$file")
    elif ((!is_complete)); then
      needed_snapshots+=("$file")
    fi
  done < <(by_zxid "$snapshots/snapshot")
  while read -r zxid file; do
    ((zxid > start)) || needed_logs=()
    needed_logs+=("$file")
  done < <(by_zxid "$logs/log")
  # Such a link is writable if the file is open for writing, which tells the server from a reader.
  deleted_log=$(find /proc/[0-9]*/fd -lname "$(readlink -m "$logs")/log.* (deleted)" -perm -u=w \
    -print -quit 2>/dev/null)
}

# Copies the snapshots, then the logs, then the epochs. Each is thus at least as recent as the files
# copied before it, as after a crash.
copy_zookeeper() {
  local file
  list_zookeeper
  if [[ -z ${needed_snapshots-}${needed_logs-}$deleted_log ]] ||
    [[ $is_offline == 1 && ! (-d $snapshots && -d $logs) ]]; then
    echo "$zookeeper has no data" >&2
    return 65 # EX_DATAERR
  fi
  mkdir -p "$content$snapshots" "$content$logs" || return
  for file in ${needed_snapshots[@]+"${needed_snapshots[@]}"}; do
    if ((is_complete)); then take "$file"; else write_to "$content$file" <"$file"; fi || return
  done
  for file in ${needed_logs[@]+"${needed_logs[@]}"}; do
    if [[ $file == "${needed_logs[-1]}" ]]; then take_growing "$file"; else take "$file"; fi || return
  done
  if [[ -n $deleted_log ]]; then
    has_deleted_log=true
    file=$(readlink "$deleted_log") && file=${file##*/} &&
      take_growing "$deleted_log" "$logs/${file% *}" || return
  fi
  for file in "$snapshots"/{current,accepted}Epoch; do
    # A power cut corrupts the epoch files first, so an offline backup omits the suspect ones.
    # ZooKeeper derives missing ones from the last zxid.
    if ((is_offline)) && [[ $file == */currentEpoch || ! -s $file ]]; then continue; fi
    [[ ! -e $file ]] || cp -- "$file" "$content$file" || return
  done
}

dump_users() {
  unit_runs dcos-cockroach.service || { echo 'dcos-cockroach is not running' >&2 && return 1; }
  timeout -k 5 120 "$bin/dcos-shell" iam-database-backup "$content/iam.sql" >&2 ||
    { echo "iam-database-backup failed with status $?" >&2 && return 1; }
}

# Dumps etcd from the first member that works. A snapshot has only the v3 keys. A partitioned member
# would serve a stale snapshot, but fails the quorum read of the v2 keys.
dump_etcd_of() {
  local member
  for member; do
    curl -q -fsS --connect-timeout 5 -m 60 --noproxy '*' -o "$content/etcd-v2.json" \
      "http://$member:2379/v2/keys/?recursive=true&quorum=true" >&2 &&
      ETCDCTL_API=3 timeout 300 "$bin/etcdctl" --endpoints="http://$member:2379" \
        snapshot save "$content/etcd.db" >&2 && return
  done
  echo 'no etcd member is in a quorum' >&2
  return 1
}

dump_etcd() { dump_etcd_of "$address" ${peers[@]+"${peers[@]}"}; }

# A member without a quorum serves nothing, so a copy of its data runs as a cluster of one, at an
# address that no client knows. That drops the writes that its log does not record as committed.
dump_stopped_etcd() (
  local url=http://127.0.0.2:2379 status=1
  cd "$work" && cp -R /var/lib/dcos/etcd/default.etcd etcd || return
  timeout -k 2 600 "$bin/etcd" --data-dir etcd --force-new-cluster --enable-v2=true \
    --listen-peer-urls unix://peer:0 --listen-client-urls $url --advertise-client-urls $url \
    &>etcd.log &
  while ((status)) && sleep 1 && kill -0 "$!" 2>/dev/null; do
    ! dump_etcd_of 127.0.0.2 2>>etcd.log || status=0
  done
  kill "$!" 2>/dev/null
  wait
  ((status == 0)) || { tail -n 20 etcd.log &&
    echo "to go on without etcd's keys, move /var/lib/dcos/etcd/default.etcd aside"; } >&2
  rm -rf etcd && return "$status"
)

# copy_overlay_log: copies the overlay network's replicated log, and retries if it changed
# meanwhile. That is rare: it is written only when a node first registers, or a master is elected.
copy_overlay_log() {
  local log before
  find_replicated_logs
  log=${replicated_logs[0]}
  ! is_empty_replica "$log" || return 0
  for _ in 1 2 3; do
    before=$(stat -c '%n %s %y' "$log"/*) && cp -R "$log/" "$content" &&
      [[ $(stat -c '%n %s %y' "$log"/*) == "$before" ]] && return
    rm -rf "${content:?}/${log##*/}"
  done
  missing+="${missing:+, }${log##*/}"
}

copy_stopped_stores() {
  local log
  [[ -n $(by_zxid "$logs/log")$(by_zxid "$snapshots/snapshot") ]] ||
    { echo "$zookeeper has no data" >&2 && return 69; }
  find_replicated_logs
  for log in "${replicated_logs[@]}"; do
    is_empty_replica "$log" || cp -R "$log" "$content" || return
  done
  [[ ! -d /var/lib/dcos/etcd/default.etcd/member ]] || is_skipped dcos-etcd.service ||
    dump_stopped_etcd
}

# dump UNIT FUNCTION FILE...: dumps a database, if this release has it and it is enabled.
dump() {
  has_unit "$1" && ! is_skipped "$1" || return 0
  "$2" && return
  ((is_partial)) || return 69 # EX_UNAVAILABLE
  missing+="${missing:+, }$3"
  shift 2
  (cd "$content" && rm -f -- "$@")
}

# has_room PLACE KIB: whether that much data fits; sets REPLY to why not.
has_room() {
  local free room=$(($2 + (with_data ? reserve : small_reserve))) mount=$1
  [[ -d $1 ]] || mount=${1%/*}
  REPLY='no free inodes'
  # Some file systems have no limit, and report 0 inodes in all.
  df -Pi "$mount" | awk 'NR == 2 && $2 > 0 && $4 < 500 { exit 1 }' || return
  free=$(df -Pk "$mount" | awk 'NR == 2 { print $4 }')
  if [[ $1 == /run/* ]]; then
    # Leave half of /run and of the available memory to the services.
    room=$(($2 + small_reserve))
    free=$(awk -v free="$free" '$1 == "MemAvailable:" && $2 < free { free = $2 }
      END { printf "%d", free / 2 }' /proc/meminfo)
  fi
  REPLY="$((room / 1024)) MiB needed, $((free / 1024)) MiB free"
  ((free >= room))
}

# choose_place: sets `place`, and `work` to a new directory in it. The data counts twice: for a
# copy, where a hard link is not possible, and for the archive.
choose_place() {
  local size data=0 reasons=''
  if ((with_data)); then
    list_zookeeper
    while read -r size _; do
      data=$((data + 2 * size))
    done < <(du -skD ${needed_snapshots[@]+"${needed_snapshots[@]}"} \
      ${needed_logs[@]+"${needed_logs[@]}"} ${deleted_log:+"$deleted_log"} \
      /var/lib/dcos/{cockroach,etcd/default.etcd} 2>/dev/null)
  fi
  for place in "${places[@]}"; do
    [[ -d ${place%/*} ]] || continue
    if has_room "$place" "$data"; then
      work=$({ mkdir -p "$place" && mktemp -d "$place/backup-scratch.XXXXXX"; } 2>&1) && return
      REPLY=${work##*: }
    fi
    reasons+=$'\n'"$place: $REPLY"
  done
  die "not enough space for the backup$reasons"
}

# prompt_snapshot: ZooKeeper exits if it cannot write a snapshot or a log, and its memory may hold
# the only copy of the data. So its directories must exist, with room for two of each.
prompt_snapshot() {
  local directory size
  size=$(du -sk "$zookeeper" | cut -f 1)
  for directory in "$snapshots" "$logs"; do
    [[ -d $directory ]] ||
      { mkdir "$directory" && chown --reference="${directory%/*}" "$directory"; } || exit
    has_room "$directory" $((2 * size + reserve)) ||
      die "not enough space for a new snapshot"$'\n'"$directory: $REPLY"
  done
  "$bin/dcos-shell" python3 - "$address" "$snapshots" <<<"$snapshot_program" >&2 || exit
}

# fetch_any NAME PORT/PATH [CURL ARGUMENT]...: tries each master until one succeeds.
fetch_any() {
  local master
  for master in "$address" ${peers[@]+"${peers[@]}"}; do
    fetch "$1" 60 "http://$master:$2" -f -L --max-redirs 3 --connect-timeout 5 "${@:3}"
    [[ $(<"$work/$1.status") != 0 ]] || return 0
  done
}

# Saves the definitions from the cluster's APIs. A scheduler that is down must not prevent a backup.
# Runs before ZooKeeper is copied, so that the copy knows every listed persistent volume.
save_definitions() {
  local name
  local -A calls=([quota]=QUOTA [weights]=WEIGHTS [maintenance]=MAINTENANCE_SCHEDULE)
  for name in apps pods groups; do fetch_any $name 8080/v2/$name & done
  for name in state slaves; do fetch_any $name 5050/master/$name & done
  fetch_any jobs '9000/v1/jobs?embed=schedules' &
  for name in "${!calls[@]}"; do
    fetch_any "$name" 5050/master/api/v1 -H 'Content-Type: application/json' \
      -d "{\"type\":\"GET_${calls[$name]}\"}" &
  done
  wait
  for name in apps pods groups jobs state slaves quota weights maintenance; do
    if [[ $(<"$work/$name.status") == 0 ]]; then
      [[ $name != apps && $name != groups ]] || omit_trial_apps "$work/$name.body"
      mv "$work/$name.body" "$content/$name.json" || return
    else
      missing+="${missing:+, }$name.json"
    fi
  done
}

# omit_trial_apps FILE: removes the trial's apps from Marathon's list. A failure leaves the list as
# it is, since restore skips them too.
omit_trial_apps() {
  grep -qF DCOSFORGE_TRIAL "$1" || return 0
  /opt/mesosphere/bin/dcos-shell python3 -c '
import json, sys
root = json.loads(sys.stdin.buffer.read().decode("utf-8"))
root["apps"] = [app for app in root["apps"] if not (
    app["id"].startswith("/dcosforge-trial-") and "DCOSFORGE_TRIAL" in app.get("labels", {}))]
json.dump(root, sys.stdout)' <"$1" >"$1.new" && mv -f "$1.new" "$1"
}

# OpenSSL uses the CPU's SHA instructions; many builds of coreutils do not.
sha256=(openssl dgst -sha256 -r)
"${sha256[@]}" /dev/null &>/dev/null || sha256=(sha256sum)

back_up() {
  local path id=''
  mkdir "$content" && cd "$content" || return
  for path in /opt/mesosphere/active/*; do readlink -- "$path"; done >packages
  for path in /etc/mesosphere /var/lib/dcos/{cluster-id,mesos-resources,mesos-slave-common} \
    /opt/mesosphere/etc/{dcos-version.json,user.config.full.yaml,user.config.yaml} \
    "$bin/detect_ip"; do
    [[ ! -e $path ]] || cp -R -L --parents "$path" . || return
  done
  if ((is_offline)); then
    copy_stopped_stores || return
  elif ((with_data)); then
    dump dcos-cockroach.service dump_users iam.sql &&
      dump dcos-etcd.service dump_etcd etcd.db etcd.db.part etcd-v2.json || return
    copy_overlay_log
  fi
  ((is_offline)) || [[ -z $address ]] || save_definitions || return
  ((!with_data)) || copy_zookeeper || return
  find_release
  { read -r id </var/lib/dcos/cluster-id; } 2>/dev/null
  json manifest format: 1 cluster "$cluster" cluster_id "$id" version "$release" node "$HOSTNAME" \
    created "$(date -u +%FT%TZ)" missing "$missing" >MANIFEST.json || return
  # Unusual file names go to sha256sum, because OpenSSL escapes them differently. sed removes the
  # asterisk that OpenSSL puts before each name.
  # shellcheck disable=SC2094 # find skips it
  nice find . -type f ! -path ./SHA256SUMS \
    \( -path '*[!-./_[:alnum:]]*' -exec sha256sum {} + -o -exec "${sha256[@]}" {} + \) |
    sed 's/ [ *]/  /' >SHA256SUMS || return
  # The first dd buffers, so that gzip goes on while the second waits for the disk.
  sum=$({ nice tar -c -b 128 . | nice gzip -1 | tee /dev/fd/3 |
    dd bs=4M iflag=fullblock status=none | write_to "$work/archive"; } 3>&1 | nice "${sha256[@]}"
  ) && mv "$work/archive" "$archive"
}

# Remove old archives and scratch directories. This also stops an interrupted run that is still
# going.
for place in "${places[@]}"; do
  rm -rf -- "$place"/backup{,.tar.gz,-scratch.??????}
  rmdir "$place" 2>/dev/null
done
if ((removes)); then
  finish
  exit 0
fi

[[ -z $snapshot_program ]] || prompt_snapshot
choose_place
trap 'trap "" HUP TERM; rm -rf -- "$work"; rmdir "$place" 2>/dev/null' EXIT
content=$work/content archive=$place/backup.tar.gz
umask 077
status=0 sum='' size=0
back_up 2>"$work/log" || status=$?
((status)) || size=$(stat -c %s "$archive")
json_file "$work/log" 4096
json backup status: "$status" path "$archive" sum "${sum%% *}" size: "$size" missing "$missing" \
  hasOlderSnapshots: $has_older hasDeletedLog: $has_deleted_log log: "$REPLY"
finish
