# Helpers for testing how `status` reports failing apps. Sourced after scenario.sh.
# shellcheck shell=bash disable=SC2154 # the variables of scenario.sh

# How often a scenario calls `status` to look for a false alarm.
status_calls=${LAB_STATUS_CALLS:-5}

# add_app NAME ADDRESS COMMAND: creates an app on that agent, with a backoff of 30 s.
add_app() {
  expect 0 "Marathon accepts $1" marathon apps -H 'Content-Type: application/json' \
    -d '{"id": "/'"$1"'", "cmd": "'"$3"'", "cpus": 0.1, "mem": 16, "backoffSeconds": 30,
      "constraints": [["hostname", "CLUSTER", "'"$2"'"]]}'
}

is_running() { marathon "apps/$1" | json "[doc['app']['tasksRunning']]" | grep -x 1; }
last_failure() { marathon "apps/$1" | json "[doc['app']['lastTaskFailure']['message']]"; }
nothing_deploys() { [ "$(marathon deployments)" = '[]' ]; }

remove_named_apps() {
  local id
  for id; do expect 0 "/$id is deleted" marathon "apps/$id?force=true" -X DELETE; done
  expect 0 "no deployment is left" until_true 180 nothing_deploys
}

remove_apps() {
  local ids
  read -ra ids < <(marathon apps | json "app['id'][1:] for app in doc['apps']")
  remove_named_apps "${ids[@]}"
}

# Prints "NODE CHECK STATE: EVIDENCE" for each check that is not ok, and exits as `status` does.
findings() {
  local status=0
  dcosforge status -o json >"$work/status" || status=$?
  run_python 'import json, sys
doc = json.load(sys.stdin)
for node in doc["nodes"]:
    for check in node["components"]:
        if (state := check["state"].lower()) != "ok":
            print(node["name"], check["name"], state + ":", check.get("evidence"))
print("master failure:", json.dumps(doc["masterFailure"]))' <"$work/status" || return
  return $status
}

# status_says STATUS TEXT: checks the exit status of `status`; saves the findings for `printed`.
status_says() {
  expect "$1" "$2" findings
  sed 's/^/      /' "$work/out"
}

# no_alarm TEXT: expects that `status` passes, with no warning about connectivity, frameworks, task
# launches or the installer. Other checks may warn that an emulated node is slow.
no_alarm() {
  status_says 0 "$1"
  not_printed '^[^ ]+ (connectivity|frameworks|task-launch|installer) (warn|fail|unknown)'
  ((${#masters[@]} == 1)) || printed '"tolerated": true'
}

# Two apps crash on one agent. `task-launch` must not mistake that for a broken agent.
quiet_beside_crashing_apps() {
  local name call
  remove_apps
  for name in crashes crashes-too; do add_app $name "${agents[0]}" 'exit 3'; done
  for name in crashes crashes-too; do
    expect 0 "$name has failed" until_true 180 last_failure $name
    printed 'exited with status 3'
  done
  for call in $(seq "$status_calls"); do no_alarm "status $call of $status_calls"; done
  remove_apps
}

# An undisturbed cluster must have no finding at all.
stays_quiet() {
  local call
  wait_until_healthy
  for call in $(seq "$status_calls"); do
    if ! findings >"$work/findings" || [ "$(wc -l <"$work/findings")" != 1 ]; then
      die "status $call of $status_calls: $(<"$work/findings")"
    fi
  done
  echo "ok  $status_calls calls of status raise no alarm"
}
