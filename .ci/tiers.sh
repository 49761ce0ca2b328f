# The two tiers of tests. Sourced by .ci/run and .ci/release.
# shellcheck shell=bash
# shellcheck disable=SC2034 # for those that source this

# What a compiler warns of is an error here.
export DCOSFORGE_CI=1

# The make targets of every change, after `make test`. Scenarios declare their tier themselves.
change_targets=(lint test-runner test-seeds)

# Every other scenario and test target, so that a new one cannot belong to neither tier.
# test-libvirt is the scenario `contract`.
release_jobs() {
  grep -L '^scenario .*tier=change' lab/scenarios/*.sh | sed 's|.*/\(.*\)\.sh|lab-\1|'
  sed -n 's/^\(test-[a-z0-9-]*\|lab-release\):.*/\1/p' Makefile |
    grep -vxF -f <(printf '%s\n' "${change_targets[@]}" test-libvirt test-release)
}

# as_time SECONDS
as_time() { printf '%d:%02d:%02d' $(($1 / 3600)) $(($1 / 60 % 60)) $(($1 % 60)); }

# print_failures LOG: they may stand thousands of lines above its end.
print_failures() {
  grep -a -A 6 -E 'recorded an issue|error:|^FAIL|SURVIVED' -- "$1" | tail -n 100 || true
}
