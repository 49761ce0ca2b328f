# The two tiers of tests, and a runner that times them. Sourced by .ci/run and .ci/release.
# shellcheck shell=bash
# shellcheck disable=SC2034 # for those that source this

# What a compiler warns of is an error here.
export DCOSFORGE_CI=1

# The make targets of every change, after `make test`. Scenarios declare their tier themselves.
change_targets=(lint test-runner test-seeds)

# Every other test target, so that a new one cannot belong to neither tier. test-libvirt is the
# scenario `contract`.
release_targets() {
  sed -n 's/^\(test-[a-z0-9-]*\|lab-release\):.*/\1/p' Makefile |
    grep -vxF -f <(printf '%s\n' "${change_targets[@]}" test-libvirt test-release)
}

logs=$(mktemp -d)

print_parts() {
  [ ! -e "$logs/times" ] || { echo && cat "$logs/times"; }
  printf '%-28s %4d:%02d\n' total $((SECONDS / 60)) $((SECONDS % 60))
  rm -rf -- "$logs"
}
trap print_parts EXIT

# part NAME COMMAND...
part() {
  local name=$1 began=$SECONDS result='' took
  printf '\n=== %s\n' "$name"
  "${@:2}" 2>&1 | tee -- "$logs/part" || result='  FAILED'
  took=$((SECONDS - began))
  printf '%-28s %4d:%02d%s\n' "$name" $((took / 60)) $((took % 60)) "$result" >>"$logs/times"
  [ -n "$result" ] || return 0
  # What failed, again: it may stand thousands of lines above.
  grep -a -A 6 -E 'recorded an issue|error:|^FAIL' -- "$logs/part" | tail -n 100 || true
  exit 1
}
