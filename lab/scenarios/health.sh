# Blocked paths and broken executors are diagnosed; a healthy or starting cluster raises no alarm.
#
# Routing rules drop the packets: as with a switch or a security group, iptables shows nothing.
# shellcheck shell=bash source=lab/lib/scenario.sh
source "$LAB_SOURCE/lib/scenario.sh"
# shellcheck source=lab/lib/health.sh
source "$LAB_SOURCE/lib/health.sh"
scenario size=seven version=2.2.1 start=empty

executor=/opt/mesosphere/bin/mesos-executor
# Every diagnosis of the stage `starting`. The file is outside the lab's directory, which is removed
# when the scenario passes.
answers=$LAB_PROJECT/.build/lab-health-starting.ndjson

# drop NODES SELECTOR...: drops the packets that these nodes send and that match a selector of `ip
# rule`. Dropping a request fails its connect at once; dropping the replies makes it time out.
drop() { on "$1" "set -e; $(printf 'ip rule add priority 100 %s blackhole; ' "${@:2}")"; }

cure() {
  expect 0 "all faults are removed" dcosforge exec --all -- "
    while ip rule del priority 100; do :; done
    [ ! -e $executor ] || chmod +x $executor
    [ -e /opt/mesosphere ] || docker unpause dcosforge-serve || true"
}

fetch_installer() {
  local url
  url=$(sed -n 's/^bootstrap_url: *//p' "$DCOSFORGE_LAB_GENCONF/cluster.yaml")
  http -m 5 -o /dev/null "$url/dcos_install.sh"
}

write_registry() { mesos_api UPDATE_WEIGHTS '{"weight_infos": [{"role": "r", "weight": '"$1"'}]}'; }

caller_says() { on lxb001 grep -x "$1" /run/caller; }

# Three faults that leave running tasks alone.
latent_faults() {
  local name leader reason
  leader=$(zookeeper_leader)
  expect 0 "the installer is served" fetch_installer
  expect 0 "its server hangs" on lxcm02 docker pause dcosforge-serve
  expect 0 "the masters cannot reach port 3888" drop 'lxzk0[1-3]' 'ipproto tcp dport 3888'
  expect 0 "no executor can start on lxb002" on lxb002 chmod -x $executor
  for name in first second; do add_app $name "${agents[1]}" 'sleep 86400'; done
  expect 28 "the installer's download times out" fetch_installer
  for name in first second; do
    expect 0 "the task of $name fails" until_true 180 last_failure $name
  done
  reason=$(last_failure first)
  status_says 0 "status warns"
  printed '^lxcm02 installer warn'
  printed '^lxb002 task-launch warn'
  not_printed '^lxb00[13] task-launch warn'
  printed '^lxzk0. connectivity warn: .*cannot reach .*3888'
  printed '"tolerated": false'
  printed '"reason": "[^"]*3888'
  expect 0 "so does its text" dcosforge status
  cat "$work/out"
  printed 'dcos-lab is healthy, with warnings: .*connectivity'
  expect 0 "and its metric" dcosforge status -o prometheus
  printed '^dcosforge_master_failure_tolerated(\{.*\})? 0.0$'
  expect 8 "ZooKeeper's leader is not restarted" dcosforge restart "$leader" --yes
  cat "$work/out"
  printed 3888
  remove_apps
  expect 10 "the trial fails" dcosforge diagnose --trial
  cat "$work/out"
  printed "failed: lxb002: .*$reason"
  cure
  expect 0 "the trial passes" dcosforge diagnose --trial
  cat "$work/out"
  printed 'passed: lxb'
  not_printed 'not tested:'
  expect 0 "no trial app is left" no_trial_app
  no_alarm "the warnings are gone"
}

has_trial_app() { [[ $(marathon apps) == */dcosforge-trial-* ]]; }

killed_trial() {
  local pid limit=$((SECONDS + 120))
  dcosforge diagnose --trial >"$work/killed" 2>&1 &
  pid=$!
  until has_trial_app; do
    ((SECONDS < limit)) || die "no trial app appeared: $(<"$work/killed")"
    sleep 0.5
  done
  kill -KILL $pid
  expect 137 "a trial is killed" wait $pid
  expect 0 "it leaves no app" until_true 180 no_trial_app
}

# Blocks paths between the agents, and from the masters to them. This must end within 5 minutes,
# after which Mesos gives up on an agent that answers no ping.
agent_paths() {
  local leader call="curl -s -m 3 -o /dev/null ${agents[1]}:5051/version"
  leader=$(node_name "$(mesos_leader)")
  on lxb001 rm -f /run/caller
  add_app caller "${agents[0]}" "while :; do $call; echo \$? >/run/caller; sleep 4; done"
  expect 0 "its task on lxb001 reaches lxb002" until_true 180 caller_says 0
  expect 0 "lxb001 cannot reach the other agents" drop lxb001 "to ${agents[1]}" "to ${agents[2]}"
  expect 0 "the agents' port 5051 is silent to the masters" \
    drop 'lxb00[1-3]' "${masters[@]/#/ipproto tcp sport 5051 to }"
  # What the leader sends on an open connection arrives even without replies.
  expect 0 "the leader's open connections to it are too" drop_open_connections "$leader" 5051
  add_app waits "${agents[1]}" 'sleep 86400'
  expect 0 "the task on lxb001 is cut off" until_true 60 caller_says 7
  status_says '10|11' "status fails"
  printed "^$leader connectivity fail: .*cannot reach lxb.* 5051 \\(timed out\\)"
  printed '^lxb001 connectivity fail: .*cannot reach lxb'
  expect '10|11' "so does diagnose" dcosforge diagnose
  cat "$work/out"
  printed 'path-blocked|ports-silent'
  expect 1 "the new app does not start" until_true 10 is_running waits
  cure
  expect 0 "now it starts" until_true 240 is_running waits
  expect 0 "and lxb002 is reached" until_true 60 caller_says 0
  remove_apps
}

# drop_open_connections NODE PORT: drops what the node sends on its open connections to that port.
drop_open_connections() {
  local ports
  mapfile -t ports < <(on "$1" ss -Htn state established dport "$2" |
    awk '{ sub(/.*:/, "", $(NF - 1)); print $(NF - 1) }')
  drop "$1" "${ports[@]/#/ipproto tcp sport }"
}

# Cuts Mesos's leader off from the other masters. The write to the registry comes last, because a
# leader exits when a write takes 60 s.
replica_paths() {
  local leader master others=()
  leader=$(mesos_leader)
  for master in "${masters[@]}"; do [ "$master" = "$leader" ] || others+=("$master"); done
  leader=$(node_name "$leader")
  expect 0 "Mesos's leader cannot reach the other replicas" \
    drop "$leader" "${others[@]/#/ipproto tcp dport 5050 to }"
  status_says '10|11' "status fails"
  printed "^$leader connectivity fail: cannot reach the other masters on TCP 5050"
  expect 28 "a write to the registry times out" write_registry 2
  cure
  expect 0 "now it succeeds" until_true 240 write_registry 3
}

# Shows why `latent_faults` expects a restart of ZooKeeper's leader to be refused: while port 3888
# is blocked, no other leader is elected.
# shellcheck disable=SC2016 # the node's shell expands it
failed_election() {
  expect 0 "the masters cannot reach port 3888" drop 'lxzk0[1-3]' 'ipproto tcp dport 3888'
  expect 0 "ZooKeeper's leader ends" \
    on "$(zookeeper_leader)" 'kill -KILL "$(cat /var/lib/dcos/exhibitor/zk.pid)"'
  expect 1 "no other is elected" until_true 10 has_zookeeper_leader
  cure
  expect 0 "now one is" until_true 180 has_zookeeper_leader
}

# advised_beside ARGUMENT...: runs dcosforge, and meanwhile appends `diagnose` output to $answers.
advised_beside() {
  local pid
  expect 0 "${*:1:3}" timeout 30m dcosforge "$@" &
  pid=$!
  while kill -0 $pid 2>/dev/null; do
    timeout 10 tail --pid=$pid -f /dev/null || true
    timeout 3m dcosforge diagnose -o json >"$work/diagnosis" || true
    json "[json.dumps(doc | {'during': '$1', 'second': $SECONDS})]" <"$work/diagnosis" >>"$answers"
  done
  wait $pid
}

first_moves() {
  python3 -c 'import json, re, sys
verb = r"(restart|reboot|reset|wipe)\b"
for doc in map(json.loads, sys.stdin):
    move, cause = (doc["next_moves"] or [{"text": "-"}])[0], doc["status"].get("cause") or {}
    harmful = (move.get("erases") or re.search(" " + verb, move.get("command") or "")
        or not move.get("command") and re.search("(^|[;:,] | and | then )" + verb, move["text"]))
    print("HARMFUL" if harmful else "       ", doc["second"], doc["during"], cause.get("node"),
        cause.get("component"), (doc.get("fault") or {}).get("id"), "→", move["text"])' <"$answers"
}

stage_up() {
  edit_cluster_file -e '/role: public_agent/d' -e 's/"lxb00[^"]*"/"lxb00[1-2]"/'
  echo "  - {names: lxb003, role: public_agent, address: ${agents[2]}}" >>"$own_file"
  expect 0 "up ends with a healthy cluster" dcosforge up
  tail -n 12 "$work/out"
  printed 'trial .*passed on 3 of'
  trial_passed 3
}

stage_quiet() { quiet_beside_crashing_apps; }

# A request or an app of the test shows the consequence of each fault that `status` names.
stage_paths() {
  cure
  remove_apps
  latent_faults
  killed_trial
  agent_paths
  replica_paths
  failed_election
  wait_until_healthy
}

# With Exhibitor's real timing, the first advice is never a restart, a reset or a wipe.
stage_starting() {
  install -D -m 644 /dev/null "$answers"
  expect 0 "Exhibitor gets its real timing" on 'lxzk0[1-3]' touch /etc/standin.real-timing
  # The first restart goes through `exec`, which takes no lease: while a command holds the lease,
  # `diagnose` advises no restart anyway.
  advised_beside exec lxzk01 -- 'systemctl restart dcos-exhibitor
    until curl -s 127.0.0.1:8181/exhibitor/v1/cluster/state | grep \"serving; do sleep 2; done
    sleep 10'
  advised_beside stop --yes
  advised_beside start
  advised_beside restart --role master --yes
  expect 0 "the answers are in $answers" first_moves
  not_printed '^HARMFUL'
  printed exhibitor-starting
  cat "$work/out"
}
