# shellcheck shell=bash disable=SC2154,SC2317
# uses: dcos mesos stores
# One part of restoring a backup on a node; each may be repeated. Parameters: part, archive (its
# path here), size and unpacked (KiB), address, the array masters, with_zookeeper, with_etcd and
# with_users (1 to restore it), epoch, force, program (the part's Python program), and rebuilds (1
# if the archive is that of a surviving master, and the others may never have run). with_overlay is
# 1 to restore the overlay network's log too. mark describes the restore, for print_restoring.

content=$state_folder/restore
zookeeper=/var/lib/dcos/exhibitor/zookeeper
etcd=/var/lib/dcos/etcd
cockroach=/var/lib/dcos/cockroach
find_replicated_logs
overlay=${replicated_logs[0]}
shell=/opt/mesosphere/bin/dcos-shell
calico_nodes=/calico/resources/v3/projectcalico.org/nodes/
# The first master loads these once the databases run.
users=$state_folder/restore-iam.sql keys=$state_folder/restore-etcd-v2.json
# Never overwrite a saved copy, even if two restores run within one second.
while stamp=$(date -u +%Y%m%dT%H%M%SZ) &&
  [[ $(ls -d {"$zookeeper"/*,"$etcd","$state_folder"}/*.replaced-"$stamp"* 2>/dev/null) ]]; do
  sleep 1
done
kept='' note=''

servers=() clients=() directories=()
if ((with_zookeeper)); then
  servers+=(dcos-exhibitor.service) directories+=("$zookeeper"/{snapshot,transactions}/version-2)
  directories+=("$overlay")
  # These cache ZooKeeper's data.
  for unit in dcos-{marathon,metronome,cosmos,oauth,mesos-master,mesos-dns}.service; do
    ! has_unit "$unit" || clients+=("$unit")
  done
fi
((!with_etcd)) || servers+=(dcos-etcd.service) directories+=("$etcd/default.etcd")

# `fenced` lists the units that are kept from starting, even if they are not installed yet. A
# rebuild also replaces Mesos's logs, and empties CockroachDB, whose ranges have lost their quorum.
fenced=(${servers[@]+"${servers[@]}"}) state=''
reason='a restore is in progress: repeat that command'
{ read -r state <"$state_folder/rebuild"; } 2>/dev/null
if ((rebuilds)); then
  directories+=("${replicated_logs[1]}" "$cockroach")
  fenced+=(dcos-{mesos-master,cockroach}.service) servers=()
  reason='a rebuild of the masters is in progress'
  for unit in dcos-{exhibitor,etcd,cockroach,bouncer}.service; do
    ! has_unit "$unit" || servers+=("$unit")
  done
elif [[ -n $state ]]; then
  die 'a rebuild of the masters is unfinished; run dcosforge repair --auto first'
fi

fence_of() { REPLY=/etc/systemd/system/$1.d/dcosforge-restore.conf; }

# need_space DIRECTORY KIB: exits unless that much and 256 MiB more are free, because ZooKeeper does
# not survive a full file system.
need_space() {
  local free needed=$(($2 + 262144))
  free=$(df -Pk "$1" | awk 'NR == 2 { print $4 }')
  ((free >= needed)) ||
    die "not enough space in $1: $((needed / 1024)) MiB needed, $((free / 1024)) MiB free"
}

# Exhibitor normally creates these. pkgpanda has made its user the owner of their parent.
make_zookeeper_directories() {
  local path
  for path in "$zookeeper"{,/snapshot,/transactions}; do
    mkdir -p "$path" && chown --reference="${zookeeper%/*}" "$path" || return
  done
}

# While the services are stopped, the overlay network's log stays: the run that stopped them may
# have replaced it on the other masters.
remove_staged_data() {
  rm -rf "$content" "$archive" "$zookeeper"/*/version-2.restore "$etcd/default.etcd.restore" &&
    { is_fenced || rm -rf "$overlay.restore"; }
}

# Reserve room for two copies: a rerun after the data is replaced must stage it again.
part_space() {
  local copies=2
  ((rebuilds || !with_etcd)) || ! is_skipped dcos-etcd.service ||
    die 'etcd is disabled on this master; leave it out with --only'
  ((!rebuilds)) || make_zookeeper_directories || return
  remove_staged_data
  ! is_fenced || copies=1
  mkdir -p "$state_folder" && need_space "$state_folder" $((size + copies * unpacked)) &&
    need_space "${zookeeper%/*}" $((copies * unpacked))
}

part_begin() { mkdir -p "$state_folder" && keep_file restoring "staged $mark"; }

# Puts ZooKeeper's data beside the live data, after detach_zookeeper.py has closed its sessions.
# That always runs, because a cluster restored earlier also has the original's cluster ID.
stage_zookeeper() {
  local name new arguments=("${masters[@]}")
  if ((rebuilds)); then
    arguments+=(/cockroach/nodes)
    ((with_etcd)) || arguments+=(/etcd/nodes)
  fi
  "$shell" python3 - "$content$zookeeper" "${arguments[@]}" <<<"$program" >&2 || return
  for name in snapshot transactions; do
    new=$zookeeper/$name/version-2.restore
    mv -T "$content$zookeeper/$name/version-2" "$new" &&
      chown -R --reference="$zookeeper/$name" "$new" && chmod -R u+rwX "$new" || return
  done
}

etcdctl() { ETCDCTL_API=3 /opt/mesosphere/bin/etcdctl "$@" >&2; }

# has_foreign_calico_nodes: whether etcd's snapshot lists Calico nodes, and lacks one of these
# masters as a member. grep suffices, because a snapshot holds keys and members as plain text.
has_foreign_calico_nodes() {
  local master
  grep -qF "$calico_nodes" "$content/etcd.db" || return
  for master in "${masters[@]}"; do
    grep -qF "\"name\":\"etcd-$master\"" "$content/etcd.db" || return 0
  done
  return 1
}

# Calico peers with every node that has a record; dcos-calico-felix writes its own when it starts.
# A temporary etcd on Unix sockets edits the snapshot. All masters must reach the same revision, so
# it ends before a lease can expire, which takes 2.5 election timeouts (etcd, lease/lessor.go).
delete_calico_nodes() (
  local url=unix://client:0 status
  local client=(etcdctl --endpoints="$url" --dial-timeout=70s --command-timeout=70s)
  cd "$content" && etcdctl snapshot restore etcd.db --name default --data-dir detached &&
    rm etcd.db || return
  timeout -k 2 70 /opt/mesosphere/bin/etcd --data-dir detached --election-timeout 30000 \
    --listen-peer-urls unix://peer:0 --listen-client-urls "$url" --advertise-client-urls "$url" \
    --heartbeat-interval 1000 &>etcd.log &
  "${client[@]}" del --prefix "$calico_nodes" && "${client[@]}" snapshot save etcd.db
  status=$?
  kill "$!"
  wait
  ((status == 0)) || tail -n 5 etcd.log >&2
  rm -rf detached && return "$status"
)

# Follows dcos-etcdctl (dcos/dcos, packages/etcd), which itself would delete the live data first.
stage_etcd() {
  local peers=() master
  for master in "${masters[@]}"; do peers+=("etcd-$master=https://$master:2380"); done
  ((rebuilds)) || ! has_foreign_calico_nodes || delete_calico_nodes ||
    die "cannot delete Calico's node records from the backup; try again, or omit etcd with --only"
  etcdctl snapshot restore "$content/etcd.db" \
    --name "etcd-$address" --data-dir "$etcd/default.etcd.restore" \
    --initial-cluster "$(IFS=, && echo "${peers[*]}")" --initial-cluster-token etcd-dcos \
    --initial-advertise-peer-urls "https://$address:2380" &&
    chown -R --reference="$etcd" "$etcd/default.etcd.restore"
}

# Saves etcd's v2 keys for loading later. An archive of dcosforge's commit f3c29dd has none, so the
# current ones are carried over. After an interrupted restore they may be gone, so the file saved by
# that run is used.
stage_keys() {
  local listing=$content/etcd-v2.json master
  [[ -e $listing || ! -e $keys ]] || return 0
  for master in "${masters[@]}"; do
    [[ -e $listing ]] || curl -q -fs --connect-timeout 5 -m 60 --noproxy '*' -o "$listing" \
      "http://$master:2379/v2/keys/?recursive=true" || rm -f "$listing"
  done
  if [[ -e $listing ]]; then
    chmod 600 "$listing" && mv -f "$listing" "$keys"
  elif ((!force)); then
    die "the backup lacks etcd's v2 keys, and the current ones cannot be read; leave etcd out with \
--only, or give them up with --force"
  fi
}

# Prepares Mesos's logs and an empty CockroachDB directory for a rebuild. Raises ZooKeeper's epoch
# already here, because a later run that replaces the data would pass a different one.
stage_rebuild() {
  local log
  for log in "${replicated_logs[@]}"; do
    rm -rf "$log.restore" && mkdir -p "${log%/*}" || return
    [[ ! -d $content/${log##*/} ]] || mv -T "$content/${log##*/}" "$log.restore" || return
  done
  if [[ -d $cockroach ]]; then
    mkdir -p "$cockroach.restore" && chown --reference="$cockroach" "$cockroach.restore" &&
      chmod --reference="$cockroach" "$cockroach.restore" || return
  fi
  raise_epoch
}

# Puts the overlay network's log beside the live one.
stage_overlay() {
  ((with_overlay)) || return 0
  rm -rf "$overlay.restore" || return
  mkdir -p "${overlay%/*}" && mv -T "$content/${overlay##*/}" "$overlay.restore"
}

# Stages the data beside the live data, on the same file system, so that replacing it is a rename.
part_stage() {
  rm -rf "$content" "$zookeeper"/*/version-2.restore "$etcd/default.etcd.restore" "$users"
  mkdir -m 700 "$content" && tar -xf "$archive" --no-same-owner -C "$content" || return
  # etcd does not run where Calico is disabled.
  ((!rebuilds)) || [[ -e $content/etcd.db ]] || with_etcd=0
  ((!with_zookeeper)) || stage_zookeeper || return
  ((!rebuilds)) || stage_rebuild || return
  ((rebuilds || !with_zookeeper)) || stage_overlay || return
  ((!with_etcd)) || stage_etcd || return
  if [[ $address == "${masters[0]}" ]]; then
    ((!with_etcd)) || stage_keys || return
    ((!with_users)) || mv "$content/iam.sql" "$users" || return
  fi
  rm -rf "$content" && sync
}

# fence UNIT: keeps the unit from starting, even after a reboot, until all masters have the backup.
# A server with the newer data would win the election and undo the restore.
fence() {
  fence_of "$1"
  mkdir -p "${REPLY%/*}" &&
    printf "[Service]\nExecStartPre=/bin/sh -c 'echo %s; exit 1'\n" "$reason" >"$REPLY"
}

# A server permanently rejects a client that has seen a higher zxid than its own. The next leader's
# epoch, which is the upper half of a zxid, follows the highest accepted epoch.
raise_epoch() {
  local staged=$zookeeper/snapshot/version-2.restore file accepted
  [[ -e $staged ]] && ((${#masters[@]} > 1)) || return 0
  for file in {"${staged%.restore}","$staged"}/acceptedEpoch; do
    accepted=''
    { read -r accepted <"$file"; } 2>/dev/null
    [[ ! $accepted =~ ^[1-9][0-9]{0,8}$ ]] || ((accepted < epoch)) || epoch=$accepted
  done
  printf %s "$epoch" >"$staged/acceptedEpoch"
}

part_stop() {
  local unit
  for unit in "${fenced[@]}"; do fence "$unit" || return; done
  sync && systemctl daemon-reload || return
  ((${#servers[@]} == 0)) || systemctl stop ${clients[@]+"${clients[@]}"} "${servers[@]}"
}

# begin_rebuild STATE: records this master's role in a rebuild, and stops its services. First
# finishes an interrupted replacement, so that the new rebuild does not find half of the data
# replaced.
begin_rebuild() {
  [[ $state != committed ]] || part_replace || return
  mkdir -p "$state_folder" && keep_file rebuild "$1" && part_stop
}

part_fence_target() { begin_rebuild target; }

part_fence_source() {
  begin_rebuild source || return
  note=$("$shell" python3 - "$zookeeper" <<<"$program") || note=0
}

part_finish() {
  if ((rebuilds)); then
    rm -f "$archive" "$state_folder/rebuild"
  else
    remove_staged_data && rm -f "$users" "$keys" "$state_folder/restoring"
  fi && sync
}

part_replace() {
  local data
  ((!rebuilds)) || [[ -n $state ]] || return 0
  part_stop || return
  if ((rebuilds)); then
    [[ $state != target || -d $zookeeper/transactions/version-2.restore ]] ||
      die "this master has no copy of the survivor's data; wipe it with --force"
    keep_file rebuild committed
    rm -f /run/dcos/dcos-bouncer/bouncer_private.key && sync || return
  elif ((with_zookeeper)); then
    raise_epoch || return
  fi
  for data in "${directories[@]}"; do
    [[ -e $data.restore ]] || continue
    replace_store "$data" "$data.restore" "replaced-$stamp" || return
    [[ -z $REPLY ]] || kept+="${kept:+, }${REPLY%-*}-*"
  done
  sync
}

start_services() {
  local unit
  for unit in "${fenced[@]}"; do
    fence_of "$unit"
    [[ ! -e $REPLY ]] || { rm -f "$REPLY" && rmdir --ignore-fail-on-non-empty "${REPLY%/*}"; } ||
      return
  done
  sync && systemctl daemon-reload || return
  ((${#servers[@]} == 0)) ||
    systemctl start --no-block "${servers[@]}" ${clients[@]+"${clients[@]}"}
}

# The mark of the run that has replaced the data stays, so that all masters have the same one.
part_resume() {
  local begun
  start_services || return
  if ((!rebuilds)) && { read -r _ begun <"$state_folder/restoring"; } 2>/dev/null; then
    keep_file restoring "resumed $begun"
  fi
}

part_cancel() { start_services && part_finish; }

part_keys() {
  if [[ ! -e $keys ]]; then
    ((rebuilds)) || note='no v2 keys are left to load'
    return
  fi
  note=$("$shell" python3 -c "$program" "$keys" "http://$address:2379") && rm -f "$keys"
}

part_users() {
  [[ -e $users ]] || return 0
  kept=$state_folder/iam.replaced-$stamp.sql
  if ! (umask 077 && timeout -k 5 120 "$shell" iam-database-backup "$kept" >&2); then
    rm -f "$kept"
    ((force)) || die \
      'cannot save the current IAM database; --only users --force replaces it without a copy'
    kept='' note='the previous database could not be saved'
  fi
  "$shell" iam-database-restore "$users" >&2 && rm -f "$users"
}

# restart UNIT [OPTION]: does nothing if the node lacks the unit.
restart() {
  has_unit "$1" || return 0
  note+="${note:+, }${1%.service}"
  systemctl restart "${@:2}" "$1"
}

# Restarts the services that read the replaced data only once. Bouncer prefers its copy of the
# signing key to the database. Admin Router reads the key that verifies logins when it starts; from
# 1.13 on its bootstrap then also rewrites the cluster ID. Calico's watches wait for etcd revisions
# that are now in the future.
part_clients() {
  if ((with_users)); then
    rm -f /run/dcos/dcos-bouncer/bouncer_private.key && restart dcos-bouncer.service || return
  fi
  if ((with_zookeeper)) && has_unit dcos-oauth.service; then
    restart dcos-oauth.service && "$shell" /opt/mesosphere/bin/bootstrap dcos-adminrouter >&2 ||
      return
  fi
  ((!with_users && !with_zookeeper)) || restart dcos-adminrouter.service --no-block || return
  ((!with_etcd)) || { restart dcos-calico-felix.service --no-block &&
    restart dcos-calico-confd.service --no-block; }
}

"part_$part" || exit
json restore kept "$kept" note "$note"
finish
