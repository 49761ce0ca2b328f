# SIGKILL at random moments of `up`, `wipe`, `destroy` and upgrades.
#
# After each stage, the next run must leave the cluster healthy or empty, with exactly the expected
# domains, volumes and networks, and with foreign ones untouched. LAB_SEED chooses the moments.
#
# A task must survive both upgrades, and their backup is restored. LAB_KILLS is how often each
# upgrade is killed (default 1; 20 covers all its moments), and adds as many kills to other stages.
# shellcheck shell=bash source=lab/lib/scenario.sh
source "$LAB_SOURCE/lib/scenario.sh"
scenario size=small version=1.11.13 start=empty

RANDOM=${LAB_SEED:-1}
nodes=(lxcm02 lxzk01 lxzk02 lxzk03 lxb001)
release=1.13.7
kills=${LAB_KILLS:-1}
hits=0 attempts=0

prepare() { build_release "$release"; }
before_stage() { [ -e "$LAB_STATE/foreign" ] || add_foreign_objects; }

# At least half of a stage's kills must hit: one that comes after the command's end proves nothing.
after_stage() {
  ((2 * hits >= attempts)) || die "only $hits of $attempts kills hit a running command"
  hits=0 attempts=0
}

# killed LIMIT COMMAND...: runs the command and kills it after up to LIMIT milliseconds. The limits
# suit native nodes; emulated ones take eight times as long. On a fast host the command can end
# first, and is then repeated with its own duration as the limit.
killed() {
  local limit=$1 after status began
  shift
  [ "$DCOSFORGE_LAB_NODES" != emulated ] || limit=$((limit * 8))
  attempts=$((attempts + 1))
  for _ in 1 2 3; do
    after=$((RANDOM * 32768 + RANDOM))
    after=$((after % limit + 1)) # 0 would disable the timeout
    status=0 began=$(date +%s%3N)
    # With --foreground, only the command is killed, and its children survive.
    timeout --foreground -s KILL "$((after / 1000)).$(printf %03d $((after % 1000)))" "$@" \
      >"$work/out" 2>&1 </dev/null || status=$?
    limit=$(($(date +%s%3N) - began + 1))
    printf 'killed after %6d ms (status %3d)  %s\n' "$after" "$status" "${*:2}"
    foreign_objects_are_unchanged
    [ "$status" != 137 ] || { hits=$((hits + 1)) && return; }
  done
}

# counted: checks that there is exactly one domain, disk, cloud-init seed, console log and metadata
# volume per node, and one base image, network and pool. It ignores prepared layers, which wipes
# create and keep.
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
  for _ in $(seq $((1 + kills))); do
    killed 15000 dcosforge up --yes
    killed 1000 dcosforge destroy --yes
  done
  # A killed `destroy` can leave the disk of just one master. That looks as if the majority had lost
  # its data, so `up` would refuse, and `destroy` must run again.
  expect '2|5|8' "plan reads what the kills left" dcosforge plan -o json
  ! grep -q '"majority-lost"' "$work/out" || expect 0 "destroy is repeated" dcosforge destroy --yes
}

stage_up() {
  for _ in $(seq $((7 + kills))); do killed 20000 dcosforge up --yes; done
  converges
}

# Each of these wipes tries to build a prepared layer, until one completes it.
stage_wipe-agent() {
  for _ in $(seq $((1 + kills))); do killed 15000 dcosforge wipe lxb001 --yes; done
  converges
}

# The agent loses power while it stages packages. `up` runs without --yes, so it would fail instead
# of replacing the VM if the power cut had broken it.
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

# The other two masters keep the quorum.
stage_wipe-master() {
  for _ in $(seq $((1 + kills))); do killed 5000 dcosforge wipe lxzk02 --yes; done
  converges
}

node_upgraded='upgraded to DC/OS|DC/OS [0-9.]+ is up to date'

# Output patterns at which to kill a run. A number means that this many masters have been stopped.
moments=(
  'upgrade-gate +started' 'backup .*ZooKeeper' 'generate +started' 'fetch-packages +started'
  1 'generate +started' 'serve +started' 'fetch-packages +(done|ok)' 'upgrade-masters +started'
  "$node_upgraded" 2 "$node_upgraded" 3 "$node_upgraded" 'quorum +started'
  'quorum .*consecutive checks' 'upgrade-agent +started' 'upgrade-agent .*(Upgrading|ackage)'
  'upgrade-agent +(done|ok)' 'health +started'
)

# has_come MOMENT: whether the upgrade's output has reached that entry of `moments`.
has_come() {
  local stopped
  [[ $1 == [0-9] ]] || { grep -qE "$1" "$work/killed.$kill"; return; }
  stopped=$(cat "$work"/killed.* | sed -n 's/.* \([^ ]*\): upgrading; .*/\1/p' | sort -u | wc -l)
  # Wait 1 or 2 s more, so that the kill hits that master in the middle of its upgrade.
  ((stopped >= $1 || stopped == DCOSFORGE_LAB_MASTERS)) && sleep $((1 + RANDOM % 2))
}

# change TEXT: applies the edited cluster file, with the kills spread over `moments`.
change() {
  local text=$1 kill up moment last
  start_app
  rm -f "$work"/killed.*
  for ((kill = 0; kill < kills; kill++)); do
    moment=${moments[(2 * kill + 1) * ${#moments[@]} / (2 * kills)]}
    : >"$work/killed.$kill"
    dcosforge up -v >"$work/killed.$kill" 2>&1 </dev/null &
    up=$!
    until has_come "$moment" || ! kill -0 "$up" 2>/dev/null; do sleep 0.1; done
    kill -KILL "$up" || tail -n 40 "$work/killed.$kill"
    last=$(tail -n 1 "$work/killed.$kill")
    expect 137 "killed at ${last:0:75}" wait "$up"
  done
  expect 0 "$text" dcosforge up
  tail -n 12 "$work/out"
  expect 0 "the same task runs" until_true 120 is_same_task
  plan_is_empty
}

stage_release() {
  use_release "$release"
  expect 0 "every node runs Mesos 1.5.3" runs_mesos 1.5.3
  expect 2 "plan shows the upgrade" dcosforge plan
  printed "1\.11\.13 → $release"
  change "DC/OS $release, master by master"
  expect 0 "every node runs Mesos 1.8.1" runs_mesos 1.8.1
  expect 0 "the backup is kept" ls "$state"/backups/*/lxzk01.tar.gz
}

stage_configuration() {
  set_resolvers 10.1.1.1 10.1.1.2
  expect 2 "plan shows the parameter" dcosforge plan
  printed 'resolvers: .* → .*10\.1\.1\.2'
  change "another configuration, in place"
  expect 0 "every node has the resolver" dcosforge exec --role master --role agent -- \
    grep -qwF 10.1.1.2 /opt/mesosphere/etc/gate.env
}

# release_of BACKUP: prints the package that identifies the masters' release, one line per distinct
# value. Fails for the incomplete backup of a killed run.
release_of() {
  local master
  for master in "${masters[@]}"; do
    tar -xzOf "$1/$(node_name "$master").tar.gz" ./packages 2>/dev/null || exit
  done | grep -o 'components--.*' | sort -u
}

stage_restore() {
  local running backup found newest='' other=''
  running=$(dcosforge exec --node lxzk01 -- readlink /opt/mesosphere/active/components |
    grep -o 'components--[0-9a-f]*')
  for backup in "$state"/backups/*; do
    found=$(release_of "$backup") || continue
    [ "$found" != "$running" ] || newest=$backup
    [[ $found == *"$running"* ]] || other=$backup
  done
  expect 0 "the stage 'configuration' has left a backup of this release" test -n "$newest"
  [ -z "$other" ] ||
    expect 8 "a backup of another release is refused" dcosforge restore "$other" --yes
  remove_app
  expect 0 "restore ends with a healthy cluster" dcosforge restore "$newest" --yes
  printed "app /$app: restored"
  app_runs
}

stage_empty() { destroy_beside_foreign_objects; }
