# shellcheck shell=bash
# Moves this master's ZooKeeper data aside; an empty server gets a snapshot from the leader.

zookeeper=/var/lib/dcos/exhibitor/zookeeper
suffix=corrupt-$(date -u +%Y%m%dT%H%M%SZ)

# A lost connection must not leave the unit stopped.
trap '' HUP PIPE
trap 'systemctl start --no-block dcos-exhibitor.service' EXIT
systemctl stop dcos-exhibitor.service || die 'cannot stop dcos-exhibitor.service'
# The logs first: without their snapshot, ZooKeeper 3.4 would load them as the whole tree.
for data in "$zookeeper"/{transactions,snapshot}/version-2; do
  [[ ! -e $data ]] || mv -T "$data" "$data.$suffix" || die "cannot move $data"
  sync
done
json 'done' detail "previous data in $zookeeper/*/version-2.$suffix"
finish
