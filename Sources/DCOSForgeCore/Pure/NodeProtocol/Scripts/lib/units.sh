# shellcheck shell=bash disable=SC2154
# Reads the state of systemd units. Parameters: work, and the array units (in addition to DC/OS's).

wants=/etc/systemd/system/dcos.target.wants

# show_units: prints `units` and those that dcos.target wants, in the format of `systemctl show`.
# That command fetches every property and costs ten times as much as list-units, so it runs only for
# units that are neither active nor cleanly stopped. Skipped DC/OS units are omitted.
show_units() {
  local words unit services=() others=()
  local show=(systemctl show -p Id -p LoadState -p ActiveState -p SubState)
  local -A listed=()
  for unit in "$wants"/[[:alnum:]]*.{service,socket,timer}; do
    [[ ! -e $unit && ! -L $unit ]] || units+=("${unit##*/}")
  done
  systemctl list-units --all --full --no-legend --no-pager "${units[@]}" >"$work/listed" || return
  while read -ra words; do
    ((${#words[@]} > 3)) || continue
    # A failed unit has a bullet before its name.
    [[ ${words[0]} == *.* ]] || words=("${words[@]:1}")
    listed[${words[0]}]=${words[*]:1:3}
    # The JOB column: at boot, a unit is inactive until those before it have started.
    [[ ${words[*]:1:4} != 'loaded inactive dead start' ]] || listed[${words[0]}]=queued
  done <"$work/listed"
  for unit in "${units[@]}"; do
    if [[ ${listed[$unit]-} == 'loaded active '* ]]; then
      printf 'Id=%s\nLoadState=loaded\nActiveState=active\n\n' "$unit"
    elif [[ ${listed[$unit]-} == queued ]]; then
      printf 'Id=%s\nLoadState=loaded\nActiveState=activating\nSubState=queued\n' "$unit"
      # Report success: a timer queues its service too, and one whose last run failed would be
      # listed as failed.
      printf 'ExecMainStatus=0\n\n'
    elif [[ ${listed[$unit]-} == 'loaded inactive dead' ]]; then
      # A timer's service is allowed to be inactive, so it needs no further queries.
      if [[ $unit == dcos-*.service && -z ${listed[${unit%.service}.timer]-} ]]; then
        is_skipped "$unit" || services+=("$unit")
        continue
      fi
      printf 'Id=%s\nLoadState=loaded\nActiveState=inactive\nSubState=dead\n' "$unit"
      printf 'ExecMainStatus=0\n\n'
    elif [[ -n ${listed[$unit]-} ]] || has_unit "$unit"; then
      if [[ $unit == *.service ]]; then services+=("$unit"); else others+=("$unit"); fi
    else
      printf 'Id=%s\nLoadState=not-found\n\n' "$unit"
    fi
  done
  # Ask about services separately: systemd 219 stops at the first unit that lacks a property.
  ((!${#others[@]})) || { "${show[@]}" "${others[@]}" && echo; } || return
  ((!${#services[@]})) || "${show[@]}" -p ExecMainStatus -p Restart "${services[@]}"
}

# has_failed_run: whether a unit has failed, as that of DC/OS's checks does if they do not pass.
# Starts no process.
has_failed_run() {
  local text
  IFS= read -r -d '' text <"$work/units"
  [[ $text == *ActiveState=failed* || $text == *SubState=auto-restart* ]]
}

checks_are_running() {
  local text
  IFS= read -r -d '' text <"$work/units"
  [[ $text == *$'Id=dcos-checks-poststart.service\nLoadState=loaded\nActiveState=active\n'* ]]
}

# previous_checks: returns the exit status of the run before the current one. systemd resets that
# status at each start, and logs only failures.
previous_checks() {
  local line last=0 previous=0
  while read -r line; do
    [[ $line != Started\ * ]] || previous=$last last=0
    [[ ! $line =~ process\ exited,\ code=exited,\ status=([0-9]{1,3}) ]] || last=${BASH_REMATCH[1]}
  done < <(exec journalctl -b -q -n 12 -o cat _PID=1 UNIT=dcos-checks-poststart.service)
  return $((last ? last : previous))
}

# print_ages SECONDS UNIT...: given the node's uptime, prints how long each unit's oldest process
# has run. Starts no process; field 22 of its stat is in hundredths of a second (proc(5)).
print_ages() {
  local unit file pid pids line fields age text=''
  for unit in "${@:2}"; do
    unit=${unit##*/} pids=() age=-1
    for file in /sys/fs/cgroup{/systemd,}/system.slice/"$unit"/cgroup.procs; do
      [[ ! -e $file ]] || mapfile -t -n 8 pids <"$file"
    done
    for pid in ${pids[@]+"${pids[@]}"}; do
      read -r line <"/proc/$pid/stat" || continue
      # shellcheck disable=SC2206 # only numbers follow the name
      fields=(${line##*) })
      line=$(($1 - fields[19] / 100))
      age=$((line > age ? line : age < 0 ? 0 : age))
    done
    ((age < 0)) || text+="$unit $age\\n"
  done 2>/dev/null
  json ages status: 0 text: "\"$text\"" error ''
}
