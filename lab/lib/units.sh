# Breaks the units that the nodes list, and follows `diagnose`. Sourced after scenario.sh.
#
#   LAB_UNITS        a regular expression: the cases whose "NODE UNIT" matches it, so `.` for all
#                    (default: the scenario's `sample_units`)
#   LAB_KEEP_GOING   if set, a failed case is noted and undone, and the stage `summary` fails
#   LAB_NAME_SECONDS how long `diagnose` may take to name a unit (default: 150)
# shellcheck shell=bash disable=SC2154 # the variables of scenario.sh
# shellcheck disable=SC2016 # the node's shell expands them

master=lxzk01 agent=lxb001
wants=/etc/systemd/system/dcos.target.wants drop_in=lab-fault.conf
failed_cases=$LAB_STATE/failed-cases
config_change=dcos-cockroachdb-config-change.service

# ---- The units ----

# units_of NODE: prints "UNIT KIND" for each.
#
#   daemon   runs all the time           demand   a daemon that its socket starts again
#   docker   is restarted only thrice    job      runs now and then
#   retried  a job with Restart=         report   a job whose failure is an old result of the checks
#   skipped  a condition does not hold   socket, timer
units_of() {
  local list=$work/units-$1
  [ -s "$list" ] || on "$1" "cd $wants"'
    for unit in *; do
      kind=${unit##*.}
      [ "$kind" != service ] || case $unit:$(systemctl show -P ConditionResult "$unit") in
        *:no) kind=skipped ;;
        dcos-checks-poststart.*) kind=report ;;
        dcos-log-* | dcos-checks-api.* | dcos-ui-update-service.*) kind=demand ;;
        dcos-diagnostics.*) [ -e /etc/mesosphere/roles/master ] && kind=daemon || kind=demand ;;
        *) case $(systemctl show -P Restart "$unit") in
          always) kind=daemon ;;
          no) kind=job ;;
          *) kind=retried ;;
        esac ;;
      esac
      echo "$unit $kind"
    done
    echo docker.service docker' | cut -d ' ' -f 2- >"$list"
  cat "$list"
}

kind_of() { units_of "$1" | awk -v unit="$2" '$1 == unit { print $2 }'; }
has_unit() { [ -n "$(kind_of "$1" "$2")" ]; }
is_selected() { [[ "$1 $2" =~ ${LAB_UNITS:-$sample_units} ]]; }

# selected NODE KINDS: prints the node's units that LAB_UNITS selects and whose kind (see
# `units_of`) matches the regular expression KINDS.
selected() {
  local unit kind
  units_of "$1" | while read -r unit kind; do
    if [[ $kind =~ ^($2)$ ]] && is_selected "$1" "$unit"; then echo "$unit"; fi
  done
}

# fulfils UNIT: prints a pattern for those arguments of lab/release/node/bin/await with which other
# units wait for this one.
fulfils() {
  case $1 in
    dcos-exhibitor.service) echo 'quorum|session' ;;
    dcos-net.service) echo 'ping:| session| etcd' ;;
    dcos-gen-resolvconf.service) echo 'ping:' ;;
    dcos-mesos-master.service) echo 'ping:leader' ;;
    dcos-mesos-dns.service) echo 'ping:[a-z]+\.mesos' ;;
    dcos-marathon.service) echo 'ping:marathon' ;;
    dcos-oauth.service) echo 'http:8101' ;;
    dcos-bouncer.service) echo ' iam' ;;
    dcos-cockroach.service) echo ' database' ;;
    dcos-etcd.service) echo ' etcd' ;;
    dcos-telegraf.service) echo 'socket:' ;;
    *) return 1 ;;
  esac
}

# needers NODE UNIT: prints the node's daemons that wait for the unit.
needers() {
  local waits
  waits=$(fulfils "$2") || return 0
  on "$1" "cd $wants; grep -lE '/await( .*)?($waits)' \$(grep -lx Restart=always *) |
    grep -vx $2 || true" | cut -d ' ' -f 2- | xargs -r
}

# ---- Faults ----

# error_of UNIT: text that no other unit and no earlier case prints.
error_of() { echo "lab-fault-$case_id-${1//./-}"; }

# sabotage UNIT: prints a script after which every start of the unit fails.
sabotage() {
  local lines command
  command="/bin/sh -c 'echo Error: $(error_of "$1") >&2; exit 1'"
  case $1 in
    *.service) lines=('[Service]' ExecStart= "ExecStart=$command") ;;
    *.socket) lines=('[Socket]' "ExecStartPre=$command") ;;
    # A timer runs no command, but systemd refuses one whose service does not exist.
    *.timer) lines=('[Timer]' "Unit=$(error_of "$1").service") ;;
  esac
  printf '%s\n' "mkdir -p /etc/systemd/system/$1.d" \
    "printf '%s\\n' ${lines[*]@Q} >/etc/systemd/system/$1.d/$drop_in"
}

# make_fail NODE UNIT: makes every start of the unit fail, and restarts it.
make_fail() {
  local service=${2%.*}.service restart="systemctl restart --no-block $2"
  case $2 in
    *.socket) restart="systemctl stop $service; systemctl restart $2; systemctl start $service" ;;
    *.timer) restart="systemctl stop $2; systemctl start $2" ;;
  esac
  on "$1" "$(sabotage "$2"); systemctl daemon-reload; $restart; true" >/dev/null 2>&1
}

# Also stops Docker's socket, which would restart Docker.
stop_unit() {
  on "$1" "systemctl stop ${2/#docker.service/docker.socket docker.service}" >/dev/null 2>&1
}

# reboot_failing NODE UNIT...: makes every start of the units fail, and reboots the node.
reboot_failing() {
  local unit before
  before=$(boot_id "$1")
  on "$1" "$(for unit in "${@:2}"; do sabotage "$unit"; done)"
  reboot_node "$1"
  poll_seconds=1 expect 0 "$1 reboots" until_true 180 has_rebooted "$1" "$before"
}

# Restores both nodes after a failed case.
undo_faults() {
  dcosforge exec --role master --role agent -- "cd $wants
    rm -f /etc/systemd/system/*.d/$drop_in /var/log/mesos-state.tar.gz"'
    systemctl daemon-reload
    for socket in *.socket; do
      systemctl -q is-active "$socket" || systemctl stop "${socket%.*}.service"
    done
    systemctl reset-failed
    systemctl start --no-block docker.service *' >/dev/null
  wait_until_healthy
}

# ---- What dcosforge says ----

# moves FILE: prints "COMMAND<tab>TEXT" for each remedy in the JSON of `diagnose` or `repair`.
moves() {
  run_python 'import json, sys
doc = json.load(sys.stdin)
for part in [doc, *doc.get("problems", [])]:
    for move in part.get("next_moves", []):
        erases = " (erases data)" if move.get("erases") else ""
        print(move.get("command") or "-", move["text"] + erases, sep="\t")' <"$1"
}

# `drastic` matches a line of `moves` that erases data, has one of these verbs in its command, or
# begins a clause of its text with one.
drastic_verbs='(restart|reboot|reset|wipe|rm|delete|remove)( |$)'
drastic="^[^	]*[ '\"]$drastic_verbs|(	|[;:,] | and | then | or )$drastic_verbs|erases data"

# Runs `diagnose`. Sets `cause` to "NODE UNIT", and `first_command` to that of the first remedy.
read_diagnosis() {
  dcosforge diagnose -o json --node-timeout 20s >"$work/diagnosis" 2>"$work/error" || true
  cause=$(json "map((doc['status'].get('cause') or {}).get, ['node', 'unit'])" <"$work/diagnosis")
  moves "$work/diagnosis" >"$work/moves"
  first_command=$(head -n 1 "$work/moves" | cut -f 1)
}

# give_up REASON: prints the last diagnosis and fails.
give_up() {
  echo "FAIL  $1"
  json "['      verdict:', doc['status']['verdict'], '\n      cause:', doc['status'].get('cause'),
    '\n      fault:', (doc.get('fault') or {}).get('id'),
    '\n      journal:', json.dumps(doc['journal'][-4:])]" <"$work/diagnosis"
  cut -f 2 "$work/moves" | sed 's/^/      remedy: /'
  exit 1
}

quotes() { json "[doc['journal']]" <"$work/diagnosis" | grep -qF "$1"; }

# await_named stopped|failing NODE UNIT...: repeats `diagnose` until it names one of the units
# (saved in `culprit`) and stops advising to wait. Fails if any diagnosis advises something drastic.
await_named() {
  local end=$((SECONDS + ${LAB_NAME_SECONDS:-150}))
  while :; do
    read_diagnosis
    ! grep -qE "$drastic" "$work/moves" || give_up 'the advice is drastic'
    culprit=${cause#"$2 "}
    if [[ " ${*:3} " == *" $culprit "* && $first_command != 'dcosforge wait'* ]]; then
      if [[ $1 == stopped || $culprit == *.timer ]] || quotes "$(error_of "$culprit")"; then
        return
      fi
    fi
    ((SECONDS < end)) || give_up "diagnose does not name ${*:3} on $2 as $1"
    sleep 2
  done
}

# start_command UNIT: prints the first command of the last diagnosis that starts the unit.
start_command() { cut -f 1 "$work/moves" | grep -m 1 -E "systemctl start .*$1"; }

run_advice() {
  bash -c "$1" >"$work/out" 2>&1 </dev/null && return
  cat "$work/out"
  give_up "the advised command fails: $1"
}

# start_as_advised NODE UNIT: runs the first remedy, which must only start the unit. That of a
# socket may do more, because a socket does not start while its service runs.
start_as_advised() {
  local wanted="dcosforge exec --node $1 -- systemctl start $2"
  [[ $2 != *.socket ]] || wanted=$(start_command "$2") || true
  [[ -n $wanted && $first_command == "$wanted" ]] || give_up "the first remedy does not start $2"
  run_advice "$first_command"
}

# cure_unit NODE UNIT: removes the fault, and starts the unit if systemd does not restart it.
cure_unit() {
  local command=true
  if [ "$2" = docker.service ]; then
    until_true 60 on "$1" systemctl -q is-failed "$2" >/dev/null 2>&1 ||
      give_up "systemd does not give $2 up"
    read_diagnosis
  fi
  if [[ ! $(kind_of "$1" "$2") =~ daemon|demand|retried ]]; then
    command=$(start_command "$2") || give_up "no remedy starts $2"
  fi
  on "$1" "rm /etc/systemd/system/$2.d/$drop_in && systemctl daemon-reload"
  run_advice "$command"
}

becomes_healthy() { dcosforge wait --timeout 3m >"$work/out" 2>&1; }

# ends_healthy NODE UNIT...: checks that the cluster becomes healthy, and that each unit is active
# or is a job that has not failed.
ends_healthy() {
  local unit state
  if ! becomes_healthy; then
    read_diagnosis
    # The timer of $config_change may have fired while ZooKeeper was down. That job's failure is a
    # second fault, with its own remedy.
    [[ $cause == "$master $config_change" && $* == *exhibitor* ]] || give_up 'it stays unhealthy'
    run_advice "$(start_command $config_change)"
    becomes_healthy || { read_diagnosis && give_up 'it stays unhealthy'; }
  fi
  for unit in "${@:2}"; do
    state=$(on "$1" systemctl show -P ActiveState "$unit")
    case $(kind_of "$1" "$unit"):${state##* } in
      *:active | job:inactive | job:activating | retried:inactive) ;;
      *) read_diagnosis && give_up "the cluster counts as healthy, but $unit is ${state##* }" ;;
    esac
  done
}

stays_healthy() {
  dcosforge status >"$work/out" && return
  tail -n 8 "$work/out"
  read_diagnosis && give_up 'the cluster is not healthy'
}

# ---- The cases: each takes NODE UNIT... ----

stopped() {
  stop_unit "$1" "$2"
  case $(kind_of "$1" "$2") in
    job | retried | report | skipped) stays_healthy ;;
    demand) stopped_until_demanded "$1" "$2" ;;
    *) named_and_started "$1" "$2" ;;
  esac
}

named_and_started() {
  await_named stopped "$1" "$2"
  start_as_advised "$1" "$2"
  ends_healthy "$1" "$2"
}

# Checks a stopped daemon that its socket would start again. DC/OS's check `components` fails for it
# if the stop's signal has killed it. If that makes the cluster unhealthy, `diagnose` must name the
# unit like any other.
stopped_until_demanded() {
  sleep 3 # dcos-diagnostics caches the state of the units
  on "$1" 'systemctl start --wait dcos-checks-poststart.service; true' >/dev/null 2>&1
  if on "$1" "[ \$(systemctl show -P ExecMainStatus $2) = 0 ]" >/dev/null 2>&1; then
    stays_healthy
  elif ! dcosforge status >/dev/null; then
    named_and_started "$1" "$2"
  fi
  on "$1" systemctl start "$2"
}

failing() {
  make_fail "$1" "$2"
  if [ "$(kind_of "$1" "$2")" = report ]; then
    stays_healthy
    on "$1" "rm /etc/systemd/system/$2.d/$drop_in && systemctl daemon-reload"
    return
  fi
  await_named failing "$1" "$2"
  cure_unit "$1" "$2"
  ends_healthy "$1" "$2"
}

# With several units, each is diagnosed and fixed in turn.
failing_at_boot() {
  local left=" ${*:2} "
  reboot_failing "$@"
  while [[ $left == *[a-z]* ]]; do
    # shellcheck disable=SC2086 # one word for each unit
    await_named failing "$1" $left
    cure_unit "$1" "$culprit"
    left=${left/ $culprit / }
  done
  ends_healthy "$@"
}

stopped_under_others() {
  local node nodes=("$1") others
  [[ $1 != "$master" || $2 == dcos-net.* || $2 == dcos-telegraf.* ]] || nodes+=("$agent")
  stop_unit "$1" "$2"
  for node in "${nodes[@]}"; do
    others=$(needers "$node" "$2")
    [ -z "$others" ] || on "$node" "systemctl restart $others; true" >/dev/null 2>&1
  done
  named_and_started "$1" "$2"
}

# run_case FUNCTION ARGUMENT...: runs it in its own process, so that `errexit` applies.
run_case() {
  local began=$SECONDS case_id=$EPOCHSECONDS title=${1//_/ }${2:+: ${*:2}}
  "$@" &
  if wait $!; then
    printf 'ok  %4d.0 s  %s\n' $((SECONDS - began)) "$title"
    return
  fi
  echo "FAIL  the case was $title"
  [ -n "${LAB_KEEP_GOING:-}" ] || exit 1
  echo "$title" >>"$failed_cases"
  undo_faults
}

# each_unit CASE KINDS: runs the function CASE for each unit of the agent and the master whose kind
# matches the regular expression KINDS.
each_unit() {
  local node unit
  for node in $agent $master; do
    for unit in $(selected "$node" "$2"); do run_case "$1" "$node" "$unit"; done
  done
}

# is_needed NODE UNIT: whether other daemons wait for the unit. etcd always counts as needed.
is_needed() { [ -n "$(needers "$1" "$2")" ] || [[ $2 == dcos-etcd.* ]]; }

each_needed_unit_stopped() {
  local node unit
  for node in $agent $master; do
    for unit in $(selected "$node" daemon); do
      if is_needed "$node" "$unit"; then run_case stopped_under_others "$node" "$unit"; fi
    done
  done
}

# A unit that others need gets its own reboot, to check that its dependents are not blamed. The
# other services share one reboot, and so do the sockets and timers.
each_unit_failing_at_boot() {
  local node unit others
  for node in $agent $master; do
    others=()
    for unit in $(selected "$node" 'daemon|demand|docker|job|retried'); do
      if is_needed "$node" "$unit"; then
        run_case failing_at_boot "$node" "$unit"
      else
        others+=("$unit")
      fi
    done
    ((${#others[@]} == 0)) || run_case failing_at_boot "$node" "${others[@]}"
    mapfile -t others < <(selected "$node" 'socket|timer')
    ((${#others[@]} == 0)) || run_case failing_at_boot "$node" "${others[@]}"
  done
}

# ---- Single cases ----

repair_starts_nothing() {
  local unit=dcos-metronome.service
  stop_unit $master $unit
  await_named stopped $master $unit
  dcosforge repair --auto --yes >"$work/out" 2>&1 || true
  on $master "! systemctl -q is-active $unit" || give_up "repair has started $unit"
  start_as_advised $master $unit
  ends_healthy $master $unit
}

timer_beside_stopped_agent() {
  local job=dcos-logrotate-master.service unit=dcos-mesos-slave.service
  make_fail $master $job
  await_named failing $master $job
  stop_unit $agent $unit
  await_named stopped $agent $unit
  expect 10 "status" dcosforge status
  not_printed "by [^:]* on $master:.* on $agent"
  start_as_advised $agent $unit
  await_named failing $master $job
  cure_unit $master $job
  ends_healthy $master $job
}

torn_archive() {
  local unit=dcos-diagnostics-mesos-state.service archive=/var/log/mesos-state.tar.gz
  on $master ": >$archive; ! systemctl start $unit 2>/dev/null"
  error_of() { echo "$archive: unexpected end of file"; }
  await_named failing $master $unit
  run_advice "$first_command"
  ends_healthy $master $unit
}

# Checks that `restore` reruns a timer's job that failed while ZooKeeper was down. The job is
# started by hand, because its timer would take ten minutes.
timer_during_restore() {
  local mark=/run/failed-$case_id
  expect 0 "backup" dcosforge backup "$work/$case_id.tar.gz"
  on $master "systemd-run -q bash -c 'while : <>/dev/tcp/127.0.0.1/2181; do sleep 0.1; done
    systemctl start $config_change || touch $mark'"
  expect 0 "restore ends with a healthy cluster" \
    timeout 5m dcosforge restore "$work/$case_id.tar.gz" --yes
  expect 0 "$config_change failed meanwhile" on $master test -e "$mark"
  expect 0 "and has run again" on $master "! systemctl -q is-failed $config_change"
}

# advises_patience COMMAND...: fails if a COMMAND (`status`, `diagnose` or `repair`) advises
# anything drastic, or a call of systemctl.
advises_patience() {
  local command harmful="$drastic|systemctl"
  for command; do
    if [ "$command" = status ]; then
      dcosforge status >"$work/answer" 2>&1 || true
      sed -nE 's/^ *(fix|next|.*→):? */-\t/p; t; /dcosforge |systemctl/s/$/\t/p' "$work/answer" \
        >"$work/moves"
    else
      dcosforge "$command" -o json >"$work/answer" 2>"$work/error" || true
      [ -s "$work/answer" ] || die "$command prints no result: $(<"$work/error")"
      moves "$work/answer" >"$work/moves"
    fi
    if grep -E "$harmful" "$work/moves"; then
      grep -E -A 6 '^cause|"(cause|seen)"' "$work/answer" || true
      echo "FAIL  $command advises more than patience"
      exit 1
    fi
  done
}

# watch_boot NODE OLD-BOOT-ID COMMAND...: repeats `advises_patience COMMAND...` until the node has
# rebooted and the cluster is healthy again.
watch_boot() {
  local end=$((SECONDS + 300))
  until has_rebooted "$1" "$2" && dcosforge status >/dev/null 2>&1; do
    ((SECONDS < end)) || { read_diagnosis && give_up 'it stays unhealthy'; }
    advises_patience "${@:3}"
  done
}

normal_reboot() {
  local before
  before=$(boot_id "$1")
  reboot_node "$1"
  advises_patience diagnose status
  watch_boot "$1" "$before" diagnose status
}

reset_under_a_task() {
  local before
  start_app
  before=$(boot_id $agent)
  virsh -q reset "dcos-lab-$agent"
  watch_boot $agent "$before" repair diagnose status
  app_runs
  remove_app
}

single_cases() {
  run_case repair_starts_nothing
  run_case timer_beside_stopped_agent
  if has_unit $master dcos-diagnostics-mesos-state.service; then run_case torn_archive; fi
  if has_unit $master $config_change; then run_case timer_during_restore; fi
}

normal_boots() {
  run_case normal_reboot $agent
  run_case normal_reboot $master
  run_case reset_under_a_task
}

no_case_failed() {
  [ -s "$failed_cases" ] || return 0
  sed 's/^/FAIL  /' "$failed_cases"
  rm "$failed_cases"
  return 1
}
