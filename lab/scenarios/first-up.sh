# The first `up`, with an unreachable master; then the everyday commands on that cluster.
#
# `up` must exit with code 7, name that master, and leave the agent alone. Then the ports are
# opened, and everything must come up.
# shellcheck shell=bash source=lab/lib/scenario.sh
source "$LAB_SOURCE/lib/scenario.sh"
# shellcheck source=lab/lib/health.sh
source "$LAB_SOURCE/lib/health.sh"
scenario size=small version=1.11.13 start=empty

blocked=lxzk02

prepare() { "$LAB_SOURCE/clients" --install; }

# in_journal PYTHON: whether the expression is true of `events`, the journal's records.
in_journal() {
  python3 -c 'import json, sys
events = [json.loads(line) for line in open(sys.argv[1])]
def at(**wanted):
    return [n for n, e in enumerate(events) if all(e.get(k) == v for k, v in wanted.items())]
sys.exit(not eval(sys.argv[2]))' "$state/journal.ndjson" "$1"
}

# Blocks (-I) or unblocks (-D) one master's ZooKeeper ports.
ports() {
  local port
  for port in 2181 2888 3888; do
    on "$blocked" iptables "$1" INPUT -p tcp --dport $port -j DROP || return 1
  done
}

domains_carry_marks() {
  local node
  for node in lxcm02 lxzk0{1..3} lxb001; do
    [ "$(virsh domstate "dcos-lab-$node")" = running ] || return 1
    virsh metadata "dcos-lab-$node" --uri urn:dcosforge:mark:1 |
      grep -E "node=.$node. " >/dev/null || return 1
  done
}

stage_blocked() {
  expect 2 "plan shows a cluster to be made" dcosforge plan
  expect 1 "and nothing was made by looking" virsh domstate dcos-lab-lxcm02
  expect 0 "up until the preflight" dcosforge up --until preflight
  expect 0 "the agent is prepared, nothing of DC/OS is on it" nothing_of_dcos lxb001
  expect 0 "but for the staged packages" on lxb001 test -s /opt/.dcosforge-stage/.dcosforge-stage
  expect 0 "which have no configuration" on lxb001 '! ls /opt/.dcosforge-stage/*/ | grep setup'
  expect 0 "ZooKeeper's ports are blocked on $blocked" ports -I
  DCOSFORGE_LAB_QUORUM=45s expect 7 "up does not open the gate" dcosforge up
  grep -E 'quorum' "$work/out" | tail -n 4 | cut -c 1-400
  printed "^quorum failed on $blocked: "
  expect 0 "the agent is still untouched" nothing_of_dcos lxb001
  expect 0 "the journal has no agent's installation and no open gate" \
    in_journal 'not at(event="gate-opened") and not at(event="step-started", step="install-agent")'
  expect 0 "ZooKeeper's ports are open again" ports -D
}

stage_healthy() {
  expect 0 "up goes on to a healthy cluster" dcosforge up
  tail -n 14 "$work/out"
  expect 0 "the journal has the gate before the first agent's installation" \
    in_journal 'at(event="gate-opened")[0] < at(event="step-started", step="install-agent")[0]'
  expect 0 "the agent was installed from its stage" on lxb001 'test ! -e /opt/.dcosforge-stage &&
    systemctl show -p ConditionResult dcos-download | grep -x ConditionResult=no'
  expect 0 "a second up" dcosforge up
  printed '^No changes'
  plan_is_empty
  expect 0 "status" dcosforge status
  sed -n '/^NODE/,$p' "$work/out"
  expect 0 "all domains run and carry our mark" domains_carry_marks
  expect 0 "OpenSSH with strict host keys" ssh_to_all
}

# busily COMMAND...: runs it with a busy loop on each processor, which the nodes also use.
busily() {
  local loops=() status=0 count
  count=$(nproc)
  while [ ${#loops[@]} -lt "$count" ]; do
    timeout 10m bash -c 'while :; do :; done' &
    loops+=($!)
  done
  "$@" || status=$?
  kill "${loops[@]}"
  wait "${loops[@]}" || true
  return $status
}

thrice() { "$@" && "$@" && "$@"; }

# Runs `status --watch` for two readings, then stops it with a signal.
watched() {
  local watch status=0
  dcosforge status --watch=1s -o json >"$work/watched" &
  watch=$!
  until_true 300 seen_healthy_twice || status=$?
  kill "$watch"
  wait "$watch" || true
  return $status
}

seen_healthy_twice() { [ "$(grep -c '"verdict":"healthy"' "$work/watched")" -ge 2 ]; }

stage_status() {
  expect 0 "status three times, beside a busy loop on each processor" \
    busily thrice dcosforge status
  expect 0 "status is watched" watched
}

# tunneled PREFIX...: asks Marathon through a tunnel. Both commands run behind PREFIX.
tunneled() {
  local status=0
  "$@" dcosforge tunnel --port 8000 &
  "$@" curl -fsS --retry 6 --retry-connrefused http://127.0.0.1:8000/service/marathon/v2/info ||
    status=$?
  kill $! && wait $! && return $status
}

stage_commands() {
  expect 0 "nodes" dcosforge nodes
  printed 'master \(leader\)'
  expect 0 "the masters run Apache's build of Mesos" \
    on lxzk01 curl -sS "http://${masters[0]}:5050/version"
  printed '"git_tag":"1.5.3"'
  expect 0 "services" dcosforge services
  expect 0 "endpoints" dcosforge endpoints
  not_printed ' no: '
  expect 0 "Marathon through the tunnel" tunneled env
  printed '"elected": *true'
  expect 0 "logs" dcosforge logs --component mesos-master -n 3
  expect 0 "the archive of evidence" dcosforge logs --bundle "$work/evidence.tar.gz"
  expect 0 "a file to every master" dcosforge cp "$LAB_SOURCE/run" 'lxzk0[1-3]:/tmp/copied'
  expect 0 "and back" dcosforge cp lxzk02:/tmp/copied "$work/copied"
  cmp "$LAB_SOURCE/run" "$work/copied"
}

# Public clients of DC/OS, Mesos and ZooKeeper.
stage_clients() { "$LAB_SOURCE/clients"; }

from_desk() { DCOSFORGE_LAB_URI=$(sshd_uri 192.0.2.1) ip netns exec desk dcosforge "$@"; }

# Runs dcosforge from a machine that can reach only the hypervisor's sshd.
stage_remote() {
  # A private /run/netns keeps the name of the new network namespace off the host.
  mkdir -p /run/netns
  mount -t tmpfs netns /run/netns
  ip netns add desk
  ip link add to-desk type veth peer name to-host netns desk
  ip address add 192.0.2.1/30 dev to-desk
  ip link set to-desk up
  ip -n desk address add 192.0.2.2/30 dev to-host
  ip -n desk link set to-host up
  ip -n desk link set lo up
  start_sshd 192.0.2.1

  expect '1|2' "the desk reaches no node" ip netns exec desk ping -c 1 -W 1 "${masters[0]}"
  expect 0 "plan has nothing to do" from_desk plan
  expect 0 "status" from_desk status
  expect 0 "the web pages" from_desk endpoints
  expect 0 "Marathon through the tunnel" \
    tunneled env DCOSFORGE_LAB_URI="$(sshd_uri 192.0.2.1)" ip netns exec desk
  expect 0 "a command on every node" from_desk exec --all -- hostname
  expect 0 "a file to a node" from_desk cp "$LAB_SOURCE/run" lxb001:/tmp/remote
  expect 0 "OpenSSH through the host" from_desk ssh lxb001 -- test -x /tmp/remote

  kill "$(<"$LAB_STATE/sshd/192.0.2.1.pid")"
  # Delete the link explicitly: dcosforge's SSH connection to the hypervisor lingers for a minute,
  # and keeps the namespace alive.
  ip link delete to-desk
  ip netns delete desk
}

generation_of() { cat "$state/hosts/$1.generation" 2>/dev/null || echo 1; }
# layered NODE: whether its disk is backed by a prepared layer.
layered() {
  local disk
  disk=$(virsh -q vol-list "$pool" |
    awk -v disk="^$1-[0-9]+-[0-9a-f]+[.]qcow2$" '$1 ~ disk { print $1 }')
  virsh -q vol-dumpxml --pool "$pool" "$disk" | grep -q '/prepared-[0-9a-f]*[.]qcow2<'
}

host_keys_are_back() {
  local name key
  ! cmp -s "$state/id_ed25519" "$state.lost/id_ed25519" || return 1
  for name in lxcm02 lxzk0{1..3} lxb001; do
    key=hosts/$name-$(generation_of "$name")
    cmp "$state/$key" "$state.lost/$key" || return 1
  done
}

stage_wipe() {
  local key machine
  expect 8 "two masters at once are refused" dcosforge wipe lxzk01 lxzk02 --yes
  printed '--rejoin && dcosforge wipe'
  expect 8 "wipe asks" dcosforge wipe lxb001
  key=$(ssh-keygen -F lxb001 -f "$state/known_hosts" | tail -n 1)
  machine=$(on lxb001 cat /etc/machine-id)
  expect 0 "an agent is wiped" dcosforge wipe lxb001 --yes
  printed 'mark-gone +done: marked gone'
  expect 0 "it starts from a prepared layer" layered lxb001
  expect 0 "nothing is installed on it" nothing_of_dcos lxb001
  expect 0 "OpenSSH with strict host keys again" ssh_to_all
  expect 1 "the old host key is no longer trusted" grep -F "$key" "$state/known_hosts"
  [ "$(on lxb001 cat /etc/machine-id)" != "$machine" ]
  expect 2 "plan wants it back" dcosforge plan
  expect 0 "up brings it back" dcosforge up
  printed '^lxzk02 .*unchanged$'
}

# Adds a proxy, certificates and scripts to the running cluster, then removes them.
stage_site() {
  local with=(-c "$work/site.yaml")
  cat "$DCOSFORGE_CONFIG" - >"$work/site.yaml" <<END
proxy: {url: "http://jo:secret@10.1.1.1:3128"}
scripts: [{file: site.sh, when: after_install, roles: [bootstrap]}]
END
  # shellcheck disable=SC2016 # the node's shell expands it
  echo 'echo "$DCOSFORGE_NODE $https_proxy" | tee -a /root/site; test -e /root/ok' >"$work/site.sh"
  expect 6 "a script that fails is its node's failure" dcosforge up --yes "${with[@]}"
  printed 'lxcm02 http://.*redacted'
  expect 0 "its cause is removed" on lxcm02 touch /root/ok
  expect 0 "up runs it again" dcosforge up --yes "${with[@]}"
  expect 0 "and then no more" dcosforge plan "${with[@]}"
  expect 0 "Docker has the proxy" on lxcm02 docker info
  printed 'HTTPS Proxy: .*10.1.1.1:3128'
  site_on_a_new_agent
  expect 0 "up removes them" dcosforge up --yes
  expect 0 "Mesos's certificates too" on lxb001 find /var/lib/dcos/pki/tls/certs -mindepth 1
  not_printed 'certs/'
}

# mesos_trusts NODE: whether OpenSSL finds the CA of `ca_certificates` by its hash, in the directory
# where DC/OS's curl looks.
mesos_trusts() {
  on "$1" openssl verify -no-CAfile -no-CAstore -CApath /var/lib/dcos/pki/tls/certs \
    /usr/local/share/ca-certificates/dcosforge.crt
}

site_on_a_new_agent() {
  local with=(-c "$work/site.yaml")
  cat "$DCOSFORGE_CONFIG" - >"$work/site.yaml" <<END
ca_certificates: [ca.pem]
scripts: [{file: agent.sh, when: before_prerequisites, roles: [agent]}]
END
  openssl req -x509 -newkey rsa:2048 -nodes -keyout "$work/ca.key" -subj /CN=site -days 365 \
    -out "$work/ca.pem" 2>/dev/null
  cat >"$work/agent.sh" <<'END'
#!/bin/sh -e
command -v unzip || { yum -y install unzip && command -v unzip >/root/by-script; }
mkdir -p /var/lib/dcos/site
echo SITE_SETTING=yes >>/var/lib/dcos/mesos-slave-common
END
  expect 0 "certificates come to the running cluster" dcosforge up --yes "${with[@]}"
  expect 0 "Mesos on a master trusts them" mesos_trusts lxzk01
  expect 0 "a script prepares a new agent" dcosforge wipe lxb001 --rejoin --yes "${with[@]}"
  expect 0 "its yum installed a package" on lxb001 test -s /root/by-script
  # shellcheck disable=SC2016 # the node's shell expands it
  expect 0 "Mesos runs with its setting" on lxb001 \
    'grep -qz ^SITE_SETTING= "/proc/$(systemctl show -p MainPID --value dcos-mesos-slave)/environ"'
  expect 0 "and trusts the certificates" mesos_trusts lxb001
  expect 0 "nothing is left to do" dcosforge plan "${with[@]}"
}

# Runs after `wipe`, so that a node is past its first generation.
stage_lost-state() {
  lose_state_directory
  expect 0 "the host keys of each generation are back" host_keys_are_back
  expect 0 "OpenSSH with strict host keys and the new user key" ssh_to_all
  expect 0 "adopt has nothing more to do" dcosforge adopt
  printed '^Nothing to adopt'
  expect 0 "the lost key is still listed" dcosforge keys
  printed 'other state directory'
  ssh -F none -i "$state.lost/id_ed25519" -o IdentitiesOnly=yes -o BatchMode=yes \
    -o UserKnownHostsFile="$state/known_hosts" root@10.1.1.49 'touch /run/lost; sleep 600' &
  local session=$!
  expect 0 "the lost key has a session" until_true 60 on lxzk01 test -e /run/lost
  expect 0 "a rotation revokes it" dcosforge keys rotate --yes
  expect 0 "its session has ended" until_true 30 test ! -e "/proc/$session/cwd"
  expect 255 "the lost key opens no node" ssh -F none -i "$state.lost/id_ed25519" \
    -o IdentitiesOnly=yes -o BatchMode=yes -o UserKnownHostsFile="$state/known_hosts" \
    root@10.1.1.49 true
  printed 'Permission denied'
  expect 0 "OpenSSH with the rotated keys" ssh_to_all
}

# No false alarm on the oldest DC/OS, with a public agent and crashing apps.
stage_quiet() {
  edit_cluster_file '/role: public_agent/d'
  echo "  - {names: lxb002, role: public_agent, address: $spare}" >>"$own_file"
  expect 0 "up adds a public agent" dcosforge up
  printed 'trial .*passed on 1 of'
  quiet_beside_crashing_apps
}
