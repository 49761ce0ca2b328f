# The control group of a lab with native nodes. It is a child of the group in which the lab was
# started, so that group's limits apply to the nodes too. Sourced by `lab` and namespace-init.
# shellcheck shell=bash

# control_group_name STATE: prints the group's name for the lab whose directory is STATE.
control_group_name() { echo "dcosforge-lab-$(sha256sum <<<"$1" | cut -c -12)"; }

# control_group_create STATE: creates the group and moves this shell into it. The caller must have
# its own cgroup namespace: mounting cgroup2 in the host's would reset the host's mount options.
control_group_create() {
  local parent=$1/run/cgroup group
  group=$parent/$(control_group_name "$1")
  mkdir -p "$parent"
  mount -t cgroup2 cgroup2 "$parent"
  mkdir -p "$group"
  echo 0 >"$group/cgroup.procs"
  umount "$parent"
}

control_group_hierarchy() { findmnt --noheadings --first-only --types cgroup2 --output TARGET; }

# Searching by name also finds the group of a lab that was killed before it could record anything.
control_group_paths() {
  local hierarchy
  hierarchy=$(control_group_hierarchy) || return 0
  find "$hierarchy" -type d -name "$(control_group_name "$LAB_STATE")" -prune 2>/dev/null || true
}

# Moves this shell into the group, if there is one, so that its children are killed with the lab.
control_group_enter() {
  local group
  group=$(control_group_paths | head -n 1)
  [ -z "$group" ] || echo 0 >"$group/cgroup.procs"
}

# Kills the group's processes and removes it. The group may vanish meanwhile, because systemd
# removes it with the scope of a login that has ended.
control_group_remove() {
  local group tries
  control_group_paths | while read -r group; do
    { echo 1 >"$group/cgroup.kill"; } 2>/dev/null || true
    for ((tries = 0; tries < 600; tries++)); do
      grep -qs 'populated 1' "$group/cgroup.events" || break
      sleep 0.1
    done
    find "$group" -depth -type d -exec rmdir {} + 2>/dev/null || [ ! -e "$group" ] ||
      die "cannot remove the control group $group: its processes have not exited"
  done
}
