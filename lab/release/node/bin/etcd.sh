#!/bin/bash
# Starts etcd with the flags of packages/etcd/extra/systemd/etcd.sh in dcos/dcos.
set -o errexit -o nounset

home=/var/lib/dcos/etcd
address=$(/opt/mesosphere/bin/detect_ip)
nodes=$(<"$home/initial-nodes")
# This is an array because DC/OS's recovery from a lost quorum writes two words to the file: `new
# --force-new-cluster`.
read -ra state <<<"$(<"$home/initial-state")"
# In ms, five times the defaults that DC/OS keeps: an emulated master can stall for seconds.
timing=(--heartbeat-interval 500 --election-timeout 5000)

# Make a P-256 certificate, which --peer-auto-tls keeps (`SelfCert` in pkg/transport/listener.go).
# etcd's own has a P-521 key, whose handshakes are so slow in emulation that they time out and pile
# up.
peer=$home/default.etcd/fixtures/peer
if [[ ! -s $peer/cert.pem || ! -s $peer/key.pem ]]; then
  (umask 077 && mkdir -p "$peer")
  openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:prime256v1 -nodes -days 3650 \
    -subj /O=etcd -keyout "$peer/key.pem" -out "$peer/cert.pem"
fi

exec /opt/mesosphere/active/etcd/bin/etcd \
  --name "etcd-$address" \
  --data-dir "$home/default.etcd/" \
  --auto-tls --peer-auto-tls \
  --listen-peer-urls "https://$address:2380" \
  --listen-client-urls "http://$address:2379,http://localhost:2379" \
  --initial-advertise-peer-urls "https://$address:2380" \
  --initial-cluster "$nodes" \
  --initial-cluster-state "${state[@]}" \
  --initial-cluster-token etcd-dcos \
  --advertise-client-urls "http://$address:2379,http://localhost:2379" \
  --enable-v2=true \
  "${timing[@]}"
