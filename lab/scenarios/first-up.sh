# The first `up`, with a master that nobody can reach.
#
# It must end with exit code 7, name that master, and leave the agent alone. Then the ports are
# opened, and everything must come up.
# shellcheck shell=bash source=lab/lib/scenario.sh
source "$LAB_SOURCE/lib/scenario.sh"
scenario size=small version=1.11.13 start=empty leaves=healthy

blocked=lxzk02

# in_journal PYTHON: whether the expression is true of `events`, the journal's records.
in_journal() {
  python3 -c 'import json, sys
events = [json.loads(line) for line in open(sys.argv[1])]
def at(**wanted):
    return [n for n, e in enumerate(events) if all(e.get(k) == v for k, v in wanted.items())]
sys.exit(not eval(sys.argv[2]))' "$state/journal.ndjson" "$1"
}

# Lets nobody reach one master's ZooKeeper (-I), or everybody again (-D).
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
  DCOSFORGE_LAB_QUORUM=90s expect 7 "up does not open the gate" dcosforge up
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
