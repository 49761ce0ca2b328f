# SIGKILL at random moments of `up`, `wipe` and `destroy`.
#
# After each stage the next run must end healthy or empty, with every domain, volume and network
# counted, and foreign ones beside ours untouched. LAB_SEED chooses the moments.
# shellcheck shell=bash source=lab/lib/scenario.sh
source "$LAB_SOURCE/lib/scenario.sh"
scenario size=small version=1.11.13 start=empty

RANDOM=${LAB_SEED:-1}
nodes=(lxcm02 lxzk01 lxzk02 lxzk03 lxb001)

before_stage() { [ -e "$LAB_STATE/foreign" ] || add_foreign_objects; }

# killed LIMIT COMMAND...: runs the command and kills it after up to LIMIT milliseconds; it may end
# before.
killed() {
  local limit=$1 after status=0
  shift
  after=$((RANDOM * 32768 + RANDOM))
  after=$((after % limit + 1)) # 0 would disable the timeout
  # With --foreground, the command's children survive it.
  timeout --foreground -s KILL "$((after / 1000)).$(printf %03d $((after % 1000)))" "$@" \
    >"$work/out" 2>&1 </dev/null || status=$?
  printf 'killed after %6d ms (status %3d)  %s\n' "$after" "$status" "${*:2}"
  foreign_objects_are_unchanged
}

# counted: exactly one domain, disk, seed, console log and metadata volume per node, one base image,
# one network, one pool. Prepared layers come with wipes and stay.
counted() {
  local node
  [ "$(virsh -q list --all --name | sed -n "/^dcos-lab-/p;/^dcosforge-lease/p" | sort)" = \
    "$(printf "dcos-lab-%s\n" "${nodes[@]}" | sort)" ]
  dcosforge disks delete --all --yes >/dev/null # of the VMs that `up --yes` has replaced
  virsh -q pool-refresh "$pool" # libvirt learns of a console log by looking
  virsh -q vol-list "$pool" | awk '$1 !~ /^prepared-/ { print $1 }' >"$work/volumes"
  for node in "${nodes[@]}"; do
    [ "$(grep -cE "^$node-[0-9]+-[0-9a-f]+\.qcow2$" "$work/volumes")" = 1 ]
    [ "$(grep -cE "^$node-[0-9]+-[0-9a-f]+-seed\.iso$" "$work/volumes")" = 1 ]
    [ "$(grep -cE "^$node-[0-9]+-[0-9a-f]+-console\.log$" "$work/volumes")" = 1 ]
    [ "$(grep -cE "^$node-[0-9]+-[0-9a-f]+\.xml$" "$work/volumes")" = 1 ]
  done
  [ "$(grep -c '^base-' "$work/volumes")" = 1 ]
  [ "$(wc -l <"$work/volumes")" = $((4 * ${#nodes[@]} + 1)) ]
  [ "$(virsh -q net-list --all --name | grep -c '^dcosforge')" = 1 ]
  foreign_objects_are_unchanged
}

converges() {
  expect 0 "up ends with a healthy cluster" dcosforge up --yes
  counted
  plan_is_empty
}

stage_destroy() {
  for _ in {1..4}; do
    killed 20000 dcosforge up --yes
    killed 1000 dcosforge destroy --yes
  done
  # The disk of only one master is also what a lost majority leaves, so up refuses it.
  expect '2|5|8' "plan reads what the kills left" dcosforge plan -o json
  ! grep -q '"majority-lost"' "$work/out" || expect 0 "destroy is repeated" dcosforge destroy --yes
}

stage_up() {
  for _ in {1..14}; do killed 60000 dcosforge up --yes; done
  converges
}

# Until one comes through, these wipes make a layer.
stage_wipe-agent() {
  for _ in {1..4}; do killed 120000 dcosforge wipe lxb001 --yes; done
  converges
}

# Without --yes, up would refuse to replace a VM that the power cut has broken.
stage_staging() {
  local up
  expect 0 "the agent is wiped" dcosforge wipe lxb001 --yes --force
  : >"$work/staging"
  dcosforge up -v >"$work/staging" 2>&1 </dev/null &
  up=$!
  until grep -q 'stage-packages .*unpacking' "$work/staging" || ! kill -0 "$up" 2>/dev/null; do
    sleep 0.1
  done
  virsh -q destroy dcos-lab-lxb001
  kill -KILL "$up"
  expect 137 "up is killed, and the agent loses power while it stages" wait "$up"
  expect 0 "up installs it on the same disk" dcosforge up
  counted
}

# The other two keep the quorum.
stage_wipe-master() {
  for _ in {1..4}; do killed 15000 dcosforge wipe lxzk02 --yes; done
  converges
}

stage_empty() { destroy_beside_foreign_objects; }
