# A wipe of the wrong agent is interrupted, and undone with only the commands that dcosforge prints.
# shellcheck shell=bash source=lab/lib/scenario.sh
source "$LAB_SOURCE/lib/scenario.sh"
scenario size=tiny version=2.2.1 start=healthy

agent=lxb001

# Each task of /db appends a line, so the last one counts the lines that it has read.
database_lines() { on $agent "tail -n 1 $volumes/db#*/log" | grep -oE 'read [0-9]+'; }
has_read_more_than() {
  local lines
  lines=$(database_lines) && ((${lines#read } > $1))
}

# interrupted_wipe PATTERN OPTION...: presses Ctrl-C once the output matches.
interrupted_wipe() {
  local wipe status=0
  : >"$work/wipe"
  # A background job of a script would otherwise ignore SIGINT.
  env --default-signal=INT dcosforge wipe $agent --yes -v "${@:2}" >"$work/wipe" 2>&1 </dev/null &
  wipe=$!
  until grep -qE "$1" "$work/wipe" || ! kill -0 "$wipe" 2>/dev/null; do sleep 0.02; done
  kill -INT "$wipe"
  wait "$wipe" || status=$?
  cat "$work/wipe"
  return $status
}

# Runs the command that the last one printed for undoing the wipe.
undo_as_printed() {
  local words
  printed ': dcosforge wipe .* --undo'
  read -ra words <<<"$(grep -o 'dcosforge wipe .* --undo' "$work/out" | tail -n 1)"
  expect 0 "${words[*]}" "${words[@]}" "$@"
  cat "$work/out"
}

app_reads_its_data() {
  expect 0 "the cluster is healthy" dcosforge wait --for healthy --timeout 10m
  expect 0 "a new task of /db has read what the earlier ones wrote" \
    until_true 300 has_read_more_than "$1"
  expect 0 "no disk is kept" dcosforge disks
  printed 'no kept disks'
}

lines_read() {
  local lines
  lines=$(database_lines) && echo "${lines#read }"
}

stage_question() {
  # shellcheck disable=SC2016
  expect 0 "Marathon accepts /db, with a persistent volume" \
    marathon apps -H 'Content-Type: application/json' -d '{"id": "/db", "cpus": 0.1, "mem": 16,
      "cmd": "touch data/log; echo read $(wc -l <data/log) >>data/log; sync; exec sleep 86400",
      "container": {"type": "MESOS",
      "volumes": [{"containerPath": "data", "mode": "RW", "persistent": {"size": 10}}]}}'
  expect 0 "its task writes to the volume" until_true 300 database_lines
  expect 8 "wipe asks" dcosforge wipe $agent --rejoin
  cat "$work/out"
  printed 'persistent volume of app /db \(10MiB\)'
  printed '1 task: db'
  expect 2 "destroy names the app too, also in JSON" dcosforge destroy --dry-run -o json
  printed '"app" *: *"/db"'
}

# Without a Mesos master the wipe cannot get past its drain, so the old VM is certain to exist.
stage_old-vm() {
  local before command
  before=$(lines_read)
  expect 0 "Mesos stops" dcosforge exec --role master -- systemctl stop dcos-mesos-master
  expect 130 "a wipe is interrupted" interrupted_wipe 'drain +started' --no-prepared-layer
  printed 'a wipe is unfinished'
  cp "$work/out" "$work/advice"
  expect 0 "Mesos starts" dcosforge exec --role master -- systemctl start dcos-mesos-master
  expect 0 "the masters are healthy" dcosforge wait --for masters --timeout 10m
  expect 0 "OpenSSH accepts the old VM" over_ssh "${agents[0]}" true
  for command in "ssh $agent -- true" "exec $agent -- true" status plan repair; do
    # shellcheck disable=SC2086
    expect '0|2|5|10' "$command tells of the wipe" dcosforge $command
    printed "dcosforge wipe $agent --undo"
    not_printed 'host key|HOST IDENTIFICATION'
  done
  cp "$work/advice" "$work/out"
  undo_as_printed
  printed 'The wipe is undone'
  expect 0 "the task of /db is ended, so that another reads" on $agent "pkill -xf 'sleep 86400'"
  app_reads_its_data "$before"
}

stage_after-up() {
  local before
  before=$(lines_read)
  expect 0 "a file is written without sync" on $agent 'echo recent >/var/tmp/unsynced'
  expect 130 "a wipe is interrupted" \
    interrupted_wipe 'machine +started' --rejoin --no-prepared-layer
  expect 0 "up finishes it without a terminal or --yes" dcosforge up
  cat "$work/out"
  not_printed '^ +(erase|mark gone) '
  undo_as_printed --yes
  expect 0 "the file is whole" on $agent 'grep recent /var/tmp/unsynced'
  app_reads_its_data "$before"
}

stage_keep-data-disks() {
  local before
  before=$(lines_read)
  expect 0 "Marathon stops" dcosforge exec --role master -- systemctl stop dcos-marathon
  expect 130 "a reimage is interrupted" interrupted_wipe 'reimage .*DRAINING' --keep-data-disks
  expect 0 "Marathon starts" dcosforge exec --role master -- systemctl start dcos-marathon
  expect 8 "up does not erase the system disk unasked" dcosforge up
  undo_as_printed
  app_reads_its_data "$before"
}

stage_marked-gone() {
  local words
  expect 130 "a wipe is interrupted late" interrupted_wipe 'mark-gone +done' --rejoin
  printed 'Mesos will refuse the old agent: dcosforge wipe'
  cp "$work/out" "$work/advice"
  expect 0 "Mesos tells Marathon to give up the volume" mesos_state "task['state']
    for framework in doc['frameworks'] for task in framework['completed_tasks']"
  printed TASK_GONE_BY_OPERATOR
  cp "$work/advice" "$work/out"
  undo_as_printed --yes
  printed 'dcosforge cp'
  # shellcheck disable=SC2016
  read -ra words <<<"$(sed -n 's/.*`\(dcosforge cp .*\) DIRECTORY`.*/\1/p' "$work/out" | tail -n 1)"
  expect 0 "${words[*]}" "${words[@]}" "$work/saved"
  expect 0 "the volume's file is saved" grep -r 'read 0' "$work/saved"
}
