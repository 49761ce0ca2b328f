# Random commands, signals and accidents, with apps whose persistent volumes must keep their data.
#
# lab/random_operator/README.md describes the moves, the checks and the variables.
# shellcheck shell=bash source=lab/lib/scenario.sh
source "$LAB_SOURCE/lib/scenario.sh"
scenario size=small version=2.2.1 start=empty

agent=lxb001
export LAB_LIMIT_SECONDS=${LAB_LIMIT_SECONDS:-180}

# operate [FILE]: makes the moves in the file, or random ones.
operate() { PYTHONPATH=$LAB_SOURCE python3 -B -m random_operator "$@"; }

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

# Each agent gets its own line in the cluster file, which the random operator can remove. The
# timeouts are lowered only after `up`, because installing all nodes at once is slower.
stage_up() {
  local limits
  printf -v limits ", %s: ${LAB_LIMIT_SECONDS}s" boot quorum join health
  edit_cluster_file '/names: "?lxb00/d; /^  agent:/d; s/^sizes:$/&\n  agent: {memory: 768MiB}/'
  printf '  - {names: %s, role: agent, address: %s}\n' \
    lxb001 10.1.1.13 lxb002 10.1.1.14 >>"$own_file"
  expect 0 "up" dcosforge up
  edit_cluster_file "/^  (answer|quorum|join):/d; s/^limits:.*/limits: {answer: 20s$limits}/"
  operate /dev/null
}

stage_question() {
  expect 8 "wipe asks" dcosforge wipe $agent --rejoin
  cat "$work/out"
  printed 'persistent volume of app /db-\w+ \(10MiB\)'
  printed '1 task: db-'
  expect 2 "destroy names the app too, also in JSON" dcosforge destroy --dry-run -o json
  printed '"app" *: *"/db-'
}

# Without a Mesos master the wipe cannot get past its drain, so it is certain to stop early.
stage_early-stop() {
  expect 0 "Mesos stops" dcosforge exec --role master -- systemctl stop dcos-mesos-master
  expect 130 "a wipe is interrupted" interrupted_wipe 'drain +started' --no-prepared-layer
  not_printed 'unfinished|--undo'
  expect 0 "Mesos starts" dcosforge exec --role master -- systemctl start dcos-mesos-master
  wait_until_healthy
  expect 0 "OpenSSH accepts the VM" over_ssh "${agents[0]}" true
  expect 8 "there is nothing to undo" dcosforge wipe $agent --undo --yes
  operate - <<<'dcosforge up --yes'
}

# A terminal sends Ctrl-C to the whole process group, here while xorriso writes a seed image.
stage_process-group() {
  mkdir -p "$work/bin"
  # shellcheck disable=SC2016 # the script's shell expands it
  printf '%s\n' '#!/bin/bash' 'kill -INT -- "-$PPID"' 'sleep 1' \
    "exec $(command -v xorriso) \"\$@\"" >"$work/bin/xorriso"
  chmod +x "$work/bin/xorriso"
  expect 130 "a wipe is interrupted" env --default-signal=INT PATH="$work/bin:$PATH" \
    setsid --wait dcosforge wipe $agent --rejoin --no-prepared-layer --yes
  printed 'machine +done'
  not_printed FAILED
  expect 0 "it is undone" dcosforge wipe $agent --undo --yes
  printed 'The undo continues'
  wait_until_healthy
  operate /dev/null
}

stage_after-up() {
  expect 0 "a file is written without sync" on $agent 'echo recent >/var/tmp/unsynced'
  operate - <<MOVES
dcosforge wipe $agent --rejoin --no-prepared-layer --yes -v ! INT at / machine +started/
dcosforge up
advised dcosforge wipe $agent --undo --yes
MOVES
  expect 0 "the file is whole" on $agent 'grep recent /var/tmp/unsynced'
  expect 0 "no disk is kept" dcosforge disks
  printed 'no kept disks'
}

# The undo needs --force only once the new VM has DC/OS, which it gets after `mark-gone`.
stage_marked-gone() {
  local words
  expect 130 "a wipe is interrupted late" interrupted_wipe 'install-agent +done' --rejoin
  printed 'mark-gone +done'
  not_printed 'dcosforge wipe .*--undo'
  expect 8 "the undo is refused" dcosforge wipe $agent --undo --yes
  printed '--force'
  expect 0 "unless it is forced" dcosforge wipe $agent --undo --force --yes
  printed 'dcosforge cp'
  # shellcheck disable=SC2016
  read -ra words <<<"$(sed -n 's/.*`\(dcosforge cp .*\) DIRECTORY`.*/\1/p' "$work/out" | tail -n 1)"
  expect 0 "${words[*]}" "${words[@]}" "$work/saved"
  expect 0 "the volume's file is saved" grep -r --include=log . "$work/saved"
  expect 0 "another wipe brings the agent back" dcosforge wipe $agent --rejoin --yes
  operate /dev/null
}

stage_random() { operate ${LAB_MOVES:+"$LAB_MOVES"}; }
