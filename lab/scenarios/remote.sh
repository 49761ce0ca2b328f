# Operating from a machine that reaches only the hypervisor's sshd.
# shellcheck shell=bash source=lab/lib/scenario.sh
source "$LAB_SOURCE/lib/scenario.sh"
scenario size=small version=1.11.13 start=healthy leaves=healthy

from_desk() { DCOSFORGE_LAB_URI=$(sshd_uri 192.0.2.1) ip netns exec desk dcosforge "$@"; }

stage_remote() {
  # The namespace's name stays inside the lab.
  mkdir -p /run/netns
  mount -t tmpfs netns /run/netns
  ip netns add desk
  ip link add to-desk type veth peer name to-host netns desk
  ip address add 192.0.2.1/30 dev to-desk
  ip link set to-desk up
  ip -n desk address add 192.0.2.2/30 dev to-host
  ip -n desk link set to-host up
  start_sshd 192.0.2.1

  expect '1|2' "the desk reaches no node" ip netns exec desk ping -c 1 -W 1 "${masters[0]}"
  expect 0 "plan has nothing to do" from_desk plan
  expect 0 "status" from_desk status
  expect 0 "the web pages" from_desk endpoints
  expect 0 "a command on every node" from_desk exec --all -- hostname
  expect 0 "a file to a node" from_desk cp "$LAB_SOURCE/run" lxb001:/tmp/remote
  expect 0 "OpenSSH through the host" from_desk ssh lxb001 -- test -x /tmp/remote

  kill "$(<"$LAB_STATE/sshd/192.0.2.1.pid")"
  # The connection to the host stays for a minute, and the namespace with it.
  ip link delete to-desk
  ip netns delete desk
}
