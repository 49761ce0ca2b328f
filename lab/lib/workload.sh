# Helpers for a test's long-running Marathon app, and for querying Mesos. Sourced after expect.sh.
# shellcheck shell=bash

app=outlives
bootstrap=10.1.1.8 masters=() agents=()
for ((index = 0; index < ${DCOSFORGE_LAB_MASTERS:-0}; index++)); do
  masters+=("10.1.1.$((49 + index))")
done
for ((index = 0; index < ${DCOSFORGE_LAB_AGENTS:-0}; index++)); do
  agents+=("10.1.1.$((13 + index))")
done
# shellcheck disable=SC2034 # for those that source this
spare=10.1.1.$((13 + ${#agents[@]}))

http() { curl -sS --fail --connect-timeout 3 -m 20 "$@"; }

# run_python PROGRAM [ARGUMENT...]: polls start it often, so it skips site packages and any version
# manager's wrapper.
run_python() { /usr/bin/python3 -IS -c "$@"; }

# json EXPRESSION: evaluates the Python expression, in which `doc` is the JSON on standard input,
# and prints the items of the result on one line.
json() { run_python "import json, sys; doc = json.load(sys.stdin); print(*($1))"; }

# node_name ADDRESS: prints the name that lab/dcosforge.yaml gives the node at that address.
node_name() {
  local host=${1##*.}
  if [ "$1" = "$bootstrap" ]; then
    echo lxcm02
  elif ((host >= 49)); then
    echo "lxzk0$((host - 48))"
  else
    echo "lxb00$((host - 12))"
  fi
}

# Prints the address of the Mesos leader that has read the registry, Mesos's stored list of agents.
# A master that is elected but has not read it lists no agents.
mesos_leader() {
  local master
  for master in "${masters[@]}"; do
    if [[ $(http "http://$master:5050/metrics/snapshot" 2>/dev/null) == *state_fetch_ms* ]]; then
      echo "$master"
      return
    fi
  done
  return 1
}

# mesos_state EXPRESSION: like `json`, on the leader's /state.
mesos_state() {
  local leader
  leader=$(mesos_leader) && http "http://$leader:5050/master/state" | json "$1"
}

# resources ADDRESS EXPRESSION: prints the Python expression, in which `agent` is the entry of
# Mesos's /state for the active agent at that address.
resources() {
  mesos_state "$2 for agent in doc['slaves'] if agent['hostname'] == '$1' and agent['active']"
}

zookeeper_leader() {
  local master
  for master in "${masters[@]}"; do
    if [[ $(http "http://$master:8181/exhibitor/v1/cluster/4ltr/srvr") == *'Mode: leader'* ]]; then
      node_name "$master"
    fi
  done
}

has_zookeeper_leader() { [ -n "$(zookeeper_leader)" ]; }

# marathon PATH [CURL ARGUMENT...]: requests Marathon's /v2/PATH on Mesos's leader. Any master would
# do, since each proxies to Marathon's leader.
marathon() {
  local leader
  leader=$(mesos_leader) && http "${@:2}" "http://$leader:8080/v2/$1"
}

# Prints the ID of the app's task and its agent's address. Fails unless Mesos and Marathon agree
# that exactly this task is running.
app_task() {
  local in_mesos in_marathon
  in_mesos=$(mesos_state "task['id'] + ' ' + agent['hostname']
    for framework in doc['frameworks'] for task in framework['tasks'] for agent in doc['slaves']
    if (task['name'], task['state'], task['slave_id']) == ('$app', 'TASK_RUNNING', agent['id'])") &&
    in_marathon=$(marathon "apps/$app/tasks" | json "task['id'] + ' ' + task['host']
      for task in doc['tasks'] if task['state'] == 'TASK_RUNNING'") &&
    [[ $in_mesos == "$in_marathon" && $in_mesos =~ ^[^\ ]+\ [^\ ]+$ ]] && echo "$in_mesos"
}

# Sets `task` to the ID of the app's task, and `task_host` to its agent's address.
note_task() {
  local found
  found=$(app_task) && read -r task task_host <<<"$found"
}

is_same_task() { [ "$(app_task)" = "$task $task_host" ]; }

start_app() {
  marathon "apps/$app" >/dev/null 2>&1 ||
    expect 0 "Marathon accepts an app" marathon apps -H 'Content-Type: application/json' \
      -d "{\"id\": \"/$app\", \"cmd\": \"sleep 86400\", \"cpus\": 0.1, \"mem\": 16}"
  app_runs
}

app_runs() { expect 0 "the app runs as a Mesos task" until_true 420 note_task; }

app_is_gone() {
  [ "$(mesos_state "[sum(task['name'] == '$app'
    for framework in doc['frameworks'] for task in framework['tasks'])]")" = 0 ] &&
    [ "$(marathon deployments | json '[len(doc)]')" = 0 ]
}

remove_app() {
  expect 0 "the app is deleted" marathon "apps/$app?force=true" -X DELETE
  expect 0 "its task has ended" until_true 120 app_is_gone
  expect 22 "Marathon does not know it" marathon "apps/$app"
}

no_trial_app() {
  local ids
  ids=$(marathon apps | json "app['id'] for app in doc['apps']") &&
    [[ $ids != */dcosforge-trial-* ]]
}

# trial_passed COUNT: checks in Mesos's task history that a trial ran on COUNT agents.
trial_passed() {
  expect 0 "a trial task ran on $1 agent(s)" mesos_state "[len({task['slave_id']
    for framework in doc['frameworks'] for task in framework['completed_tasks'] + framework['tasks']
    if task['name'].startswith('dcosforge-trial-')
    and any(status['state'] == 'TASK_RUNNING' for status in task['statuses'])})]"
  printed "^$1$"
  expect 0 "no trial app is left" no_trial_app
}

# runs_mesos VERSION: whether /version of every master and agent reports it.
runs_mesos() {
  local joined address version
  joined=$(mesos_state "agent['hostname'] + ':5051' for agent in doc['slaves']") || return
  [ "$(wc -w <<<"$joined")" = "$DCOSFORGE_LAB_AGENTS" ] || { echo "agents: $joined"; return 1; }
  for address in "${masters[@]/%/:5050}" $joined; do
    version=$(http "http://$address/version" | json "[doc['version']]") || return
    [ "$version" = "$1" ] || { echo "$address runs Mesos $version"; return 1; }
  done
}

# mesos_api TYPE [FIELDS]: a call of the operator API; FIELDS is the JSON of its arguments.
mesos_api() {
  local leader
  leader=$(mesos_leader) && http "http://$leader:5050/api/v1" -H 'Content-Type: application/json' \
    -d "{\"type\": \"$1\"${2:+, \"${1,,}\": $2}}"
}

volumes=/var/lib/mesos/slave/volumes/roles/slave_public

on_agents() { dcosforge exec --role agent -- "$1"; }

# volume_says APP: prints what the app's tasks have written to its volume.
volume_says() { on_agents "cat $volumes/$1#*/log 2>/dev/null; true" | grep written; }
volume_is_gone() { [ "$(on_agents "ls $volumes 2>/dev/null; true" | grep -c "$1#")" = 0 ]; }

# start_database APP: creates an app with a persistent volume, and waits until it has written there.
start_database() {
  expect 0 "Marathon accepts $1, with a persistent volume" \
    marathon apps -H 'Content-Type: application/json' -d '{"id": "/'"$1"'", "cpus": 0.1, "mem": 16,
      "cmd": "echo written >>data/log; exec sleep 86400", "container": {"type": "MESOS",
      "volumes": [{"containerPath": "data", "mode": "RW", "persistent": {"size": 10}}]}}'
  expect 0 "its task writes to the volume" until_true 300 volume_says "$1"
}
