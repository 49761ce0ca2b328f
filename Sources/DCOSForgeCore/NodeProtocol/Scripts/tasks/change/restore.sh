# shellcheck shell=bash disable=SC2154,SC2317
# One part of restoring a backup on a master; each may be repeated. Given: part, archive (its path
# here), size and unpacked (KiB), address, and the array masters.

content=$state_folder/restore
zookeeper=/var/lib/dcos/exhibitor/zookeeper
etcd=/var/lib/dcos/etcd
# Clients cache ZooKeeper's data, and a server turns away those that have seen later transactions.
clients=(dcos-{marathon,metronome,cosmos,oauth,mesos-master,mesos-dns}.service)
stamp=$(date -u +%Y%m%dT%H%M%SZ)
kept=''

fence_of() { REPLY=/etc/systemd/system/$1.d/dcosforge-restore.conf; }

# need_space DIRECTORY KIB; ZooKeeper does not survive a full file system.
need_space() {
  local free needed=$(($2 + 262144))
  free=$(df -Pk "$1" | awk 'NR == 2 { print $4 }')
  ((free >= needed)) ||
    die "not enough space in $1: $((needed / 1024)) MiB needed, $((free / 1024)) MiB free"
}

part_space() {
  mkdir -p "$state_folder" && need_space "$state_folder" $((size + unpacked)) &&
    need_space "${zookeeper%/*}" "$unpacked"
}

# The data go next to those in use, on the same file system, so that replacing them is a rename.
part_stage() {
  local name new peers=() master
  rm -rf "$content" "$zookeeper"/*/version-2.restore "$etcd/default.etcd.restore"
  mkdir -m 700 "$content" && tar -xzf "$archive" --no-same-owner -C "$content" || return
  [[ -z $(find "$content/var" "$content"/{iam.sql,etcd.db} -type l 2>/dev/null) ]] ||
    die 'the archive has symbolic links among its data'
  for name in snapshot transactions; do
    new=$zookeeper/$name/version-2.restore
    mv -T "$content$zookeeper/$name/version-2" "$new" &&
      chown -R --reference="$zookeeper/$name" "$new" && chmod -R u+rwX "$new" || return
  done
  if [[ -e $content/etcd.db ]]; then
    # As dcos-etcdctl does (dcos/dcos, packages/etcd), which would delete the data in use first.
    for master in "${masters[@]}"; do peers+=("etcd-$master=https://$master:2380"); done
    ETCDCTL_API=3 /opt/mesosphere/bin/etcdctl snapshot restore "$content/etcd.db" \
      --name "etcd-$address" --data-dir "$etcd/default.etcd.restore" \
      --initial-cluster "$(IFS=, && echo "${peers[*]}")" --initial-cluster-token etcd-dcos \
      --initial-advertise-peer-urls "https://$address:2380" >&2 &&
      chown -R --reference="$etcd" "$etcd/default.etcd.restore" || return
  fi
  sync
}

# A server with the newer data would win the election and undo the restore. So none may start until
# all masters have the backup, not even after a reboot.
fence() {
  local message='a restore is in progress: run dcosforge restore again'
  fence_of "$1"
  mkdir -p "${REPLY%/*}" &&
    printf "[Service]\nExecStartPre=/bin/sh -c 'echo %s; exit 1'\n" "$message" >"$REPLY"
}

part_replace() {
  local unit units=() servers=(dcos-exhibitor.service) data
  [[ ! -e $content/etcd.db ]] || servers+=(dcos-etcd.service)
  for unit in "${servers[@]}"; do fence "$unit" || return; done
  for unit in "${clients[@]}"; do ! has_unit "$unit" || units+=("$unit"); done
  sync && systemctl daemon-reload && systemctl stop ${units[@]+"${units[@]}"} "${servers[@]}" ||
    return
  for data in "$zookeeper"/{snapshot,transactions}/version-2 "$etcd/default.etcd"; do
    [[ -e $data.restore ]] || continue
    if [[ -e $data ]]; then
      mv -T "$data" "$data.replaced-$stamp" || return
      kept=${kept:-$zookeeper/*/version-2.replaced-$stamp}
    fi
    mv -T "$data.restore" "$data" || return
  done
  sync
}

part_resume() {
  local unit units=()
  for unit in dcos-{exhibitor,etcd}.service "${clients[@]}"; do
    fence_of "$unit"
    [[ ! -e $REPLY ]] || { rm -f "$REPLY" && rmdir --ignore-fail-on-non-empty "${REPLY%/*}"; } ||
      return
    ! has_unit "$unit" || units+=("$unit")
  done
  sync && systemctl daemon-reload && systemctl start --no-block "${units[@]}" || return
  # The first master still needs the IAM database.
  [[ ! -e $content/iam.sql || $address != "${masters[0]}" ]] ||
    mv -f "$content/iam.sql" "$state_folder/restore-iam.sql" || return
  rm -rf "$content" "$archive"
}

part_users() {
  local shell=/opt/mesosphere/bin/dcos-shell
  [[ -e $state_folder/restore-iam.sql ]] || return 0
  kept=$state_folder/iam.replaced-$stamp.sql
  # A database that is gone or corrupt is a reason to restore, not an obstacle.
  (umask 077 && "$shell" iam-database-backup "$kept" >&2) || { rm -f "$kept" && kept=''; }
  "$shell" iam-database-restore "$state_folder/restore-iam.sql" >&2 &&
    rm -f "$state_folder/restore-iam.sql"
}

"part_$part" || exit
json restore kept "$kept"
finish
