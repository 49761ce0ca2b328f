# Clusters that the released commits made, in the hands of today's executable.
#
# A stage is a commit. Both executables get the same cluster file. It needs the Git history.
# shellcheck shell=bash source=lab/lib/imported.sh
source "$LAB_SOURCE/lib/imported.sh"
# shellcheck source=lab/lib/released.sh
source "$LAB_SOURCE/lib/released.sh"
scenario size=tiny version=1.11.13 start=empty

nodes=(lxcm02 lxzk01 lxb001)

prepare() { build_commits "$@"; }

has_snapshots() { [[ $("$old" --help) == *$'\n  snapshot '* ]]; }

# volumes [NODE]: the names of all volumes, or of the node's.
volumes() {
  virsh -q pool-refresh "$pool"
  virsh -q vol-list "$pool" | awk -v node="^${1:+$1-}" '$1 ~ node { print $1 }'
}

# note EXECUTABLE TEXT: leaves the text on the disk of every node.
note() { "$1" exec --all -- "echo $2 >/root/note && sync"; }
noted() { dcosforge exec --all -- grep -x "$1" /root/note; }

nothing_lost() { not_printed '^refused|wipe|reimage|is gone|volume is missing'; }

leave_traces() {
  expect 0 "$commit leaves a note on each node" note "$old" released
  has_snapshots || return 0
  expect '0|7' "and makes a snapshot" "$old" snapshot create released --yes --timeout 1s
}

looked_at() {
  expect 0 "the cluster of $commit is healthy" dcosforge wait "${patience[@]}"
  expect 0 "status" dcosforge status "${patience[@]}"
  expect '0|2' "plan accepts it" dcosforge plan
  nothing_lost
  expect 0 "history lists the run of $commit" dcosforge history
  printed '^ *1 .* up'
  not_printed 'could not be read'
  expect 0 "events shows it" dcosforge events --run 1
  printed 'lxb001 .*install-agent'
  not_printed 'could not be read'
}

power_cut() {
  local node before after
  before=$(for node in "${nodes[@]}"; do volumes "$node"; done)
  for node in "${nodes[@]}"; do virsh -q destroy "dcos-lab-$node"; done
  expect 2 "after a power cut plan starts the machines" dcosforge plan
  nothing_lost
  mv "$work/out" "$work/plan"
  expect 0 "each of them" grep -cE '^  \+ start +VM is shut off' "$work/plan"
  printed "^${#nodes[@]}$"
  expect 0 "up ends with a healthy cluster" dcosforge up
  plan_is_empty
  after=$(for node in "${nodes[@]}"; do volumes "$node"; done)
  expect 1 "the nodes have their old volumes" grep -vxF "$after" <(echo "$before")
  expect 1 "and no others but metadata" \
    grep -vxE '\w+-1-[0-9a-f]{8}\.xml' <(grep -vxF "$before" <<<"$after" || true)
  expect 0 "and what was on them" noted released
  expect 0 "diagnose" dcosforge diagnose "${patience[@]}"
}

# libvirt 11 deletes a snapshot of 0.1.0 only from VMs that are off.
delete_snapshot() {
  if [[ $commit:$1 == 93d7862:released ]] && (($(virsh --version | cut -d . -f 1) >= 11)); then
    dcosforge stop --yes && dcosforge snapshot delete "$1" && dcosforge start
  else
    dcosforge snapshot delete "$1"
  fi
}

snapshots() {
  local name names=(today)
  ! has_snapshots || names+=(released)
  expect 0 "another note" note dcosforge today
  expect 0 "snapshot create" dcosforge snapshot create today --yes
  expect 0 "a note that no snapshot has" note dcosforge later
  for name in "${names[@]}"; do
    expect 0 "snapshot list has '$name'" dcosforge snapshot list
    printed "^$name .* all ${#nodes[@]}"
    expect 0 "snapshot restore" dcosforge snapshot restore "$name" --yes
    expect 0 "the nodes have the note of that time" noted "$name"
    expect 0 "snapshot delete" delete_snapshot "$name"
  done
  printed 'no snapshot'
  plan_is_empty
}

wiped_agent() {
  volumes lxb001 >"$work/volumes"
  expect 0 "the agent has a disk, a seed image, a console log and metadata" cat "$work/volumes"
  printed '\.qcow2$'
  printed '-seed\.iso$'
  printed '-console\.log$'
  printed '\.xml$'
  expect 0 "it is wiped, and rejoins" dcosforge wipe lxb001 --yes --rejoin
  expect 1 "its old volumes are gone" grep -Fxf "$work/volumes" <(volumes)
  plan_is_empty
}

# destroyed_cluster FILE SUM: the foreign volume, and what sha256sum says of it.
destroyed_cluster() {
  expect 8 "destroy names the foreign volume" dcosforge destroy --yes
  printed 'debian-12\.qcow2'
  expect 0 "which nothing has touched" sha256sum --check <(echo "$2")
  virsh -q vol-delete --pool "$pool" debian-12.qcow2
  expect 0 "without it, destroy removes the cluster" dcosforge destroy --yes
  printed '0 owned objects left'
  expect 0 "no domain, pool or network is left" hypervisor_objects
  not_printed .
  expect 0 "and no volume" test ! -e "${1%/*}"
}

# check_cluster [FUNCTION...]: the checks of that release's own features come before the wipe.
check_cluster() {
  local foreign sum check
  # Somebody else's volume, named as 96dbb5d would name a disk of the node `debian`.
  virsh -q vol-create-as "$pool" debian-12.qcow2 1M --format qcow2
  foreign=$(virsh -q vol-path --pool "$pool" debian-12.qcow2)
  sum=$(sha256sum "$foreign")
  looked_at
  power_cut
  snapshots
  for check; do "$check"; done
  lose_state_directory
  wiped_agent
  destroyed_cluster "$foreign" "$sum"
}

data_disk() {
  expect 0 "the data disk has its file" \
    on lxb001 'mountpoint /dcos/volume0 && grep -x released /dcos/volume0/note'
  expect 0 "Mesos offers it" http "http://${agents[0]}:5051/state"
  printed '"root":"[^"]*volume0"'
}

old_backup() {
  app_runs
  remove_app
  expect 0 "the backup of $commit is restored" dcosforge restore "$LAB_STATE/backup.tar.gz" --yes
  printed "app /$app: restored"
  app_runs
}

adopted_by_old() {
  import_cluster "$old"
  expect 0 "$commit adopts it" "$old" adopt --yes
  expect 0 "status of the imported cluster" dcosforge status
  plan_is_empty
  expect 0 "adopt has nothing to do" dcosforge adopt
  printed '^Nothing to adopt'
}

old_import() { as_if_installed_by_hand adopted_by_old; }

# early_release COMMIT: it misreads Cosmos's answer and never sees a healthy cluster.
early_release() {
  use_commit "$1"
  expect 0 "$commit makes a cluster" "$old" up --until agents
  leave_traces
  check_cluster
}

# format3_release COMMIT
format3_release() {
  use_commit "$1"
  edit_cluster_file 's|^sizes:$|&\n  agent: {data_disks: [{mount: /dcos/volume0, size: 1GiB}]}|'
  expect 0 "$commit makes a cluster with a data disk" "$old" up
  expect 0 "and leaves a file on it" "$old" exec lxb001 -- 'echo released >/dcos/volume0/note'
  start_app
  rm -f "$LAB_STATE/backup.tar.gz"
  expect 0 "and makes a backup" "$old" backup "$LAB_STATE/backup.tar.gz"
  leave_traces
  check_cluster data_disk old_backup old_import
}

stage_96dbb5d() { early_release 96dbb5d; }
stage_52b4c04() { early_release 52b4c04; }
stage_f3c29dd() { format3_release f3c29dd; }
stage_93d7862() { format3_release 93d7862; }
stage_69881a3() { format3_release 69881a3; }
