# Assertions on a command's exit status and output. Sourced by the lab's tests.
# shellcheck shell=bash

# A temporary directory, which lab/lib/run-stages makes and removes.
work=${work:?}

# expect STATUS TEXT COMMAND...: runs the command, saves its output in $work/out, and checks its
# exit status. STATUS may list alternatives: 4|5.
expect() {
  local wanted=$1 text=$2 status=0 began=$EPOCHREALTIME
  shift 2
  "$@" >"$work/out" 2>&1 </dev/null || status=$?
  if [[ ! $status =~ ^($wanted)$ ]]; then
    tail -n 60 "$work/out" >&2
    printf 'FAIL  %s: exit %d instead of %s: %s\n' "$text" "$status" "$wanted" "$*" >&2
    exit 1
  fi
  awk -v a="$began" -v b="$EPOCHREALTIME" -v t="$text" \
    'BEGIN { printf "ok  %6.1f s  %s\n", b - a, t; fflush() }'
}

# printed PATTERN: fails the test unless the last command's output matches.
printed() {
  grep -qE -- "$1" "$work/out" && return
  cat "$work/out"
  echo "FAIL  it did not print: $1"
  exit 1
}

# not_printed PATTERN: fails the test if the last command's output matches.
not_printed() {
  ! grep -qE -- "$1" "$work/out" && return
  cat "$work/out"
  echo "FAIL  it printed: $1"
  exit 1
}

# exits STATUS COMMAND...: whether the command ends with that exit code.
exits() {
  local status=0
  "${@:2}" || status=$?
  [ "$status" -eq "$1" ]
}

# with_rule RULE COMMAND...: runs the command while the lab's host has that iptables rule.
with_rule() {
  local words status=0
  read -ra words <<<"$1"
  iptables -I "${words[@]}" || return
  "${@:2}" || status=$?
  iptables -D "${words[@]}" || return
  return $status
}

# until_true SECONDS COMMAND...: repeats the command until it succeeds, `poll_seconds` apart.
until_true() {
  local limit=$((SECONDS + $1))
  until "${@:2}"; do
    [ $SECONDS -lt $limit ] || return 1
    sleep "${poll_seconds:-2}"
  done
}
