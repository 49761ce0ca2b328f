# An upgrade, patching, agent drains and master failures while apps run.
# shellcheck shell=bash source=lab/lib/scenario.sh
source "$LAB_SOURCE/lib/scenario.sh"
# shellcheck source=lab/lib/health.sh
source "$LAB_SOURCE/lib/health.sh"
# shellcheck source=lab/lib/patching.sh
source "$LAB_SOURCE/lib/patching.sh"
scenario size=seven version=1.13.7 start=healthy

release=2.0.6 stays_up='spread|loose'

prepare() { build_release "$release"; }
before_stage() { start_app; }

is_new_task() {
  local found
  found=$(app_task) && [ "${found% *}" != "$task" ]
}
has_moved() {
  local found
  found=$(app_task) && [ "${found#* }" != "$task_host" ]
}

# mesos_reports TEXT EXPRESSION: whether `mesos_state EXPRESSION` prints exactly TEXT.
mesos_reports() {
  local found
  found=$(mesos_state "$2") || return
  [ "$found" = "$1" ] || { echo "Mesos reports '$found', expected '$1'"; return 1; }
}
all_agents_active() {
  mesos_reports "${agents[*]/*/True}" "agent['active'] and not agent.get('deactivated')
    and 'drain_info' not in agent for agent in doc['slaves']"
}
# drain_state_is STATE: checks the app's agent. STATE is empty if Mesos does not list it.
drain_state_is() {
  mesos_reports "$1" "agent.get('drain_info', {}).get('state', 'NONE')
    for agent in doc['slaves'] if agent['hostname'] == '$task_host'"
}
is_elected() { http "http://$1:5050/metrics/snapshot" | grep -E '/elected": *1'; }

# Wipes the app's agent, with a short timeout for a stuck drain.
wipe_briefly() { DCOSFORGE_LAB_JOIN=30s dcosforge wipe "$(node_name "$task_host")" --yes "$@"; }

# 1.13 to 2.0: an upgrade keeps the task.
stage_release() {
  expect 0 "every node runs Mesos 1.8.1" runs_mesos 1.8.1
  use_release "$release"
  expect 0 "upgrade to DC/OS $release" dcosforge up
  expect 0 "every node runs Mesos 1.9.0" runs_mesos 1.9.0
  expect 0 "the same task runs" until_true 120 is_same_task
}

# `up --drain` of a parameter change reactivates every agent.
stage_configuration() {
  # Alternate between two resolvers, so that a rerun of this stage also changes the parameter.
  if grep -q 10.1.1.2 "$DCOSFORGE_LAB_GENCONF/cluster.yaml"; then
    set_resolvers 10.1.1.1 10.1.1.3
  else
    set_resolvers 10.1.1.1 10.1.1.2
  fi
  expect 0 "up --drain changes a parameter" dcosforge up --drain
  expect 0 "no agent is left deactivated" all_agents_active
  expect 0 "the drain replaced the task" until_true 120 is_new_task
}

stage_patch() { patch_nodes 7; }
stage_drain() { drain_and_undo; }

post() { marathon "$1" -H 'Content-Type: application/json' -d "$2" "${@:3}"; }
metronome() { http "http://${masters[0]}:9000/v1/jobs$1" -H 'Content-Type: application/json' "${@:2}"; }
has_job_task() { dcosforge services | grep -E '^dump +job +1 of 1'; }

# A drain spares a majority, a pinned replica, a stuck update and a job.
stage_workloads() {
  local on_first='"constraints": [["hostname", "CLUSTER", "'"${agents[0]}"'"]]'
  expect 0 "an app with three volumes" post apps '{"id": "/ring", "instances": 3, "cpus": 0.05,
    "mem": 32, "cmd": "exec sleep 86400", "constraints": [["hostname", "UNIQUE"]], "container":
    {"type": "MESOS", "volumes": [{"containerPath": "d", "mode": "RW", "persistent": {"size": 8}}]}}'
  expect 0 "it becomes ready" dcosforge wait --for apps
  expect 0 "one member may go" dcosforge drain lxb002 --yes
  printed '/ring has 2 of 3 replicas ready: its volume is on lxb002'
  expect 8 "the next may not" dcosforge restart lxb001 --yes
  printed 'no majority'
  expect 0 "the undo waits for the member" dcosforge drain lxb002 --undo
  printed 'all are back'
  remove_named_apps ring

  expect 0 "a pinned app" post apps '{"id": "/pinned", "cmd": "exec sleep 86400", "cpus": 0.05,
    "mem": 32, '"$on_first"', "healthChecks": [{"protocol": "COMMAND", "intervalSeconds": 2,
    "delaySeconds": 0, "command": {"value": "test ! -e broken"}}]}'
  expect 0 "it becomes ready" dcosforge wait --for apps
  expect 8 "it is not stranded" dcosforge drain lxb001 --yes
  printed 'no other agent meets its constraint'
  expect 0 "its update fails" post 'apps/pinned?force=true' '{"cmd": "touch broken; exit 1"}' -X PUT
  expect 0 "Marathon has seen that" until_true 120 last_failure pinned
  expect 8 "its old replica is kept" dcosforge restart lxb001 --yes
  printed 'new version'
  remove_named_apps pinned

  expect 0 "a job" metronome '' -d '{"id": "dump", "run": {"cpus": 0.05, "mem": 32, "disk": 0,
    "cmd": "sleep 40; echo all rows"}}'
  expect 0 "it is started" metronome /dump/runs -d '{}'
  expect 0 "it runs" until_true 120 has_job_task
  expect 0 "the agents restart" dcosforge restart --role agent --yes
  expect 0 "the job has finished" dcosforge logs --app dump
  printed 'all rows'
  expect 0 "it is deleted" metronome /dump -X DELETE
}

# The leading master is powered off: degraded.
stage_master-off() {
  local name domain
  name=$(node_name "$(mesos_leader)")
  domain=dcos-lab-$name
  # Files that a power cut tears are the subject of `units` and `advice`.
  on "$name" sync
  expect 0 "the leading master is powered off" virsh -q destroy "$domain"
  expect 0 "a new leader has all agents" until_true 300 all_agents_active
  expect 0 "and the same task" until_true 180 is_same_task
  expect 10 "status says degraded" dcosforge status
  expect 0 "the master is powered on" virsh -q start "$domain"
  expect 0 "the cluster is healthy again" dcosforge wait --for healthy --timeout 15m
  expect 0 "the same task runs" until_true 120 is_same_task
}

# Mesos is stopped on two masters: down, and `wipe` leaves the agent running. The leader is among
# the two: the survivor is then elected without a registry, and answers with no agents.
stage_no-quorum() {
  local leader master survivor stopped=()
  leader=$(mesos_leader)
  for master in "${masters[@]}"; do [ "$master" = "$leader" ] || survivor=$master; done
  for master in "${masters[@]}"; do
    [ "$master" = "$survivor" ] || stopped+=(--node "$(node_name "$master")")
  done
  expect 0 "Mesos stops on two masters" \
    dcosforge exec "${stopped[@]}" -- systemctl stop dcos-mesos-master
  expect 0 "the third is elected" until_true 180 is_elected "$survivor"
  expect 11 "status says down" dcosforge status
  expect 7 "wipe of the app's agent times out" wipe_briefly
  printed 'has not recovered its registry|no leader'
  not_printed 'not registered with Mesos|drain +(done|ok)'
  expect 0 "Mesos starts again" \
    dcosforge exec "${stopped[@]}" -- systemctl start --no-block dcos-mesos-master
  expect 0 "the masters are healthy again" dcosforge wait --for masters --timeout 15m
  expect 0 "the same task runs" until_true 120 is_same_task
}

# Without Marathon, nobody knows whether the app can spare its task. Mesos ends a drain only when
# the scheduler has acknowledged the end of every task.
stage_no-scheduler() {
  expect 0 "Marathon stops" dcosforge exec --role master -- systemctl stop dcos-marathon
  expect 7 "the wipe stops" wipe_briefly
  printed 'Marathon does not answer'
  expect 0 "and has reopened the agent" all_agents_active
  expect 7 "with --allow-downtime, the drain times out" wipe_briefly --allow-downtime
  printed DRAINING
  expect 0 "Mesos reports DRAINING" drain_state_is DRAINING
  expect 0 "Marathon starts" dcosforge exec --role master -- systemctl start dcos-marathon
  expect 0 "another wipe finishes" dcosforge wipe "$(node_name "$task_host")" --yes
  expect 0 "Mesos no longer lists the agent" drain_state_is ''
  expect 0 "the app has moved" until_true 120 has_moved
}

# registry_has unreachable|gone ID: whether Mesos's registry has the agent's ID in that list.
registry_has() {
  local leader
  leader=$(mesos_leader) && http "http://$leader:5050/registrar(1)/registry" |
    json "agent['id']['value'] for agent in doc.get('$1', {}).get('slaves', [])" | grep -wF "$2"
}

# Mesos keeps no address for an unreachable agent: `wipe` marks its recorded ID gone.
stage_unreachable() {
  local id name extras=/opt/mesosphere/etc/mesos-master-extras
  local restart='systemctl restart dcos-mesos-master'
  name=$(node_name "$task_host")
  id=$(resources "$task_host" "agent['id']")
  expect 0 "up installs any wiped agent, and records the agents' IDs" dcosforge up
  expect 0 "all agents are active" all_agents_active
  expect 0 "Mesos gives up an agent after 40 s, not 5 minutes" \
    dcosforge exec --role master -- "echo MESOS_AGENT_PING_TIMEOUT=2secs >$extras && $restart"
  expect 0 "a new leader has all agents" until_true 300 all_agents_active
  expect 0 "the app's agent is powered off" virsh -q destroy "dcos-lab-$name"
  expect 0 "it becomes unreachable" until_true 360 registry_has unreachable "$id"
  expect 0 "the agent is wiped" dcosforge wipe "$name" --yes
  printed 'mark-gone +done: marked gone'
  expect 0 "its ID is gone" registry_has gone "$id"
  expect 0 "Mesos has its usual timeout" dcosforge exec --role master -- "rm $extras && $restart"
}
