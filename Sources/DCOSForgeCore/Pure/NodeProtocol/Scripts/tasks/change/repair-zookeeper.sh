# shellcheck shell=bash disable=SC2154,SC2317
# Inspects or repairs this master's ZooKeeper files. Parameters: part (runs the function part_PART),
# the array volumes (the IDs of persistent volumes to look for), program (the part's Python program).

zookeeper=/var/lib/dcos/exhibitor/zookeeper
snapshots=$zookeeper/snapshot/version-2
suffix=corrupt-$(date -u +%Y%m%dT%H%M%SZ)
detail=''

# stop_for_now: stops Exhibitor until this script exits, even if the connection is lost.
stop_for_now() {
  trap '' HUP PIPE
  trap 'systemctl start --no-block dcos-exhibitor.service' EXIT
  systemctl stop dcos-exhibitor.service || die 'cannot stop dcos-exhibitor.service'
}

is_torn() { [[ -e $snapshots/$1 ]] && ! grep -aqxE '[0-9]+' "$snapshots/$1"; }

# has_lost_snapshots: whether snapshots exist and none is complete. ZooKeeper 3.4 would then load
# the logs as if they were the whole tree.
has_lost_snapshots() {
  local file
  for file in "$snapshots"/snapshot.*; do
    [[ -e $file ]] && ! cmp -s <(tail -c 5 -- "$file") <(printf '\0\0\0\1/') || return
  done
}

part_inspect_epochs() {
  local name
  ! has_lost_snapshots || return 0
  for name in {current,accepted}Epoch; do ! is_torn "$name" || detail+="${detail:+, }$name"; done
}

# ZooKeeper derives a missing epoch from its last zxid, but refuses an accepted epoch below the
# current one (QuorumPeer.loadDataBase).
part_repair_epochs() {
  part_inspect_epochs
  [[ -n $detail ]] || { detail='no epoch file is torn' && return; }
  stop_for_now
  ! is_torn currentEpoch || rm "$snapshots/currentEpoch" || return
  if is_torn acceptedEpoch; then
    if [[ -e $snapshots/currentEpoch ]]; then
      cp "$snapshots"/{current,accepted}Epoch
    else
      rm "$snapshots/acceptedEpoch"
    fi || return
  fi
  detail="repaired $detail"
  sync
}

# An empty server gets a snapshot from the leader. Move the logs first; see has_lost_snapshots.
part_reset() {
  local data
  stop_for_now
  for data in "$zookeeper"/{transactions,snapshot}/version-2; do
    [[ ! -e $data ]] || mv -T "$data" "$data.$suffix" || die "cannot move $data"
    sync
  done
  detail="previous data in $zookeeper/*/version-2.$suffix"
}

part_list_unknown() {
  printf '%s\n' "${volumes[@]}" |
    /opt/mesosphere/bin/dcos-shell python3 -c "$program" "$zookeeper" --unknown
}

"part_$part" || exit
json 'done' detail "$detail"
finish
