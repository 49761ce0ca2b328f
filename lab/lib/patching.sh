# Patches nodes and drains an agent while slowly starting web apps are polled. Sourced after
# health.sh. It needs three agents, and in `stays_up` a pattern for the apps that must not go down.
# shellcheck shell=bash disable=SC2154

declare -A ports=([spread]=18080 [loose]=18081 [single]=18082)

# The kernel accepts a connection at once, even if a busy host delays the answer.
answers() { curl -sf --connect-timeout 1 -m 10 -o /dev/null "http://$2:${ports[$1]}/"; }

# serves APP COUNT: whether that many agents answer on the app's port.
serves() {
  local address count=0
  for address in "${agents[@]}"; do ! answers "$1" "$address" || count=$((count + 1)); done
  ((count == $2))
}

# start_web APP COUNT [FIELDS]: starts replicas that answer only after 20 s.
start_web() {
  local port=${ports[$1]}
  marathon "apps/$1" >/dev/null 2>&1 ||
    expect 0 "Marathon accepts $1" marathon apps -H 'Content-Type: application/json' -d '{
      "id": "/'"$1"'", "instances": '"$2"', "cpus": 0.05, "mem": 32, '"${3:-}"'
      "cmd": "sleep 20; exec python3 -m http.server '"$port"' 2>/dev/null",
      "requirePorts": true, "portDefinitions": [{"port": '"$port"'}],
      "healthChecks": [{"protocol": "MESOS_HTTP", "path": "/", "portIndex": 0,
        "gracePeriodSeconds": 300, "intervalSeconds": 3, "timeoutSeconds": 10}]}'
}

# Starts the apps if they are missing, and waits until all their replicas serve.
start_web_apps() {
  start_web spread 2 '"constraints": [["hostname", "UNIQUE"]],'
  start_web loose 2
  start_web single 1
  expect 0 "spread serves" until_true 420 serves spread 2
  expect 0 "loose serves" until_true 420 serves loose 2
  expect 0 "single serves" until_true 420 serves single 1
}

# poll APP: prints `up` or `down` for each round of the agents, until $work/polling is removed.
poll() {
  local address last=${agents[0]} result
  while [ -e "$work/polling" ]; do
    result=down
    for address in "$last" "${agents[@]}"; do
      if answers "$1" "$address"; then
        last=$address result=up
        break
      fi
    done
    echo $result
    sleep 0.4
  done
}

# polled STATUS TEXT COMMAND...: like `expect`, and fails if an app was down without notice.
polled() {
  local name down pids=()
  start_web_apps
  touch "$work/polling"
  for name in "${!ports[@]}"; do
    poll "$name" >"$work/$name.polls" &
    pids+=($!)
  done
  expect "$@"
  rm "$work/polling"
  wait "${pids[@]}"
  for name in "${!ports[@]}"; do
    [ -s "$work/$name.polls" ] || die "$name was never polled"
    down=$(awk '/down/ { count++ } END { print count + 0 }' "$work/$name.polls")
    echo "    $name: $down of $(wc -l <"$work/$name.polls") polls failed"
    ((down == 0)) || printed "/$name (will|may) be down"
  done
  not_printed "/($stays_up) (will|may) "
}

# patched COUNT: whether that many nodes have run the command exactly once.
patched() {
  local counts
  counts=$(dcosforge exec --all -- 'wc -l </root/patches') &&
    [ "$(grep -cw '1$' <<<"$counts")" = "$1" ]
}

# patch_nodes COUNT [SELECTOR...]: patches and reboots the COUNT selected nodes. The command fails
# on one agent, and a repeated run skips the nodes that are done.
patch_nodes() {
  local line="test ! -e /root/full || { echo 'no space left'; exit 3; }; echo done >>/root/patches"
  local check='systemctl is-active docker'
  local patching=(dcosforge restart "${@:2}" --run "$line" --check "$check" --yes)
  expect 0 "no node is patched" dcosforge exec --all -- ': >/root/patches'
  on lxb002 touch /root/full
  polled 6 "restart --run ends at lxb002" "${patching[@]}"
  cat "$work/out"
  printed '/single will be down'
  printed 'no space left'
  expect 0 "no agent is closed" dcosforge status
  not_printed 'take no tasks|takes no tasks'
  on lxb002 rm /root/full
  polled 0 "it is repeated" "${patching[@]}"
  expect 0 "each node ran the command once" patched "$1"
}

runs_nothing() {
  [ "$(mesos_state "[sum(task['slave_id'] == agent['id'] for agent in doc['slaves']
    for framework in doc['frameworks'] for task in framework['tasks']
    if agent['hostname'] == '$1')]")" = 0 ]
}

# A drained agent gets no task after a reboot and `up`, although an app waits for it.
drain_and_undo() {
  polled 0 "drain" dcosforge drain lxb001 --reason 'new disks' --yes
  expect 0 "an app wants all agents" marathon apps/spread?force=true -X PUT \
    -H 'Content-Type: application/json' -d '{"instances": 3}'
  expect 0 "the agent reboots" dcosforge restart lxb001 --yes
  expect 0 "up" dcosforge up
  expect 0 "status shows the drain" dcosforge status
  printed 'new disks'
  expect 0 "the agent runs nothing" runs_nothing "${agents[0]}"
  expect 0 "drain --undo" dcosforge drain lxb001 --undo
  expect 0 "it gets the third replica" until_true 420 serves spread 3
  remove_named_apps "${!ports[@]}"
}
