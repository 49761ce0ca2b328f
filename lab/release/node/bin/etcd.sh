#!/bin/bash
# dcos-etcd: serves nothing, but starts only on a data directory that the real one could use.
set -o errexit -o nounset

data=/var/lib/dcos/etcd/default.etcd
peer=https://$(/opt/mesosphere/bin/detect_ip):2380

if [[ ! -e $data/member ]]; then
  mkdir -p "$data"/member/{snap,wal}
  echo 'etcd (stand-in)' >"$data/member/snap/db"
  echo "$peer" >"$data/member/peer"
  chmod 700 "$data"
  chown -R dcos_etcd: "${data%/*}"
fi
# The real one runs as this user.
foreign=$(find "$data" ! -user dcos_etcd -print -quit)
if [[ -n $foreign ]]; then
  echo "cannot access data directory: open $foreign: permission denied" >&2
  exit 1
fi
if [[ $(<"$data/member/peer") != "$peer" ]]; then
  echo "the data directory is that of the member at $(<"$data/member/peer"), not $peer" >&2
  exit 1
fi
exec sleep infinity
