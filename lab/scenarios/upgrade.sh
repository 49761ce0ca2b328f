# Killed upgrades of the release and the configuration, and `restore` of their backup.
#
# A task must outlive both upgrades. LAB_KILLS is how often each is killed on its way (SIGKILL;
# default 1, 20 are all its moments), LAB_SEED varies the delays. The next `up` must go on.
# shellcheck shell=bash source=lab/lib/scenario.sh
source "$LAB_SOURCE/lib/scenario.sh"
scenario size=small version=1.11.13 start=healthy

release=1.13.7
kills=${LAB_KILLS:-1}
RANDOM=${LAB_SEED:-1}

prepare() { build_release "$release"; }
before_stage() { start_app; }

node_upgraded='upgraded to DC/OS|DC/OS [0-9.]+ is up to date'

# What a run says on its way. A number stands for the stop of the first, second or third master.
moments=(
  'upgrade-gate +started' 'backup .*ZooKeeper' 'generate +started' 'fetch-packages +started'
  1 'generate +started' 'serve +started' 'fetch-packages +(done|ok)' 'upgrade-masters +started'
  "$node_upgraded" 2 "$node_upgraded" 3 "$node_upgraded" 'quorum +started'
  'quorum .*consecutive checks' 'upgrade-agent +started' 'upgrade-agent .*(Upgrading|ackage)'
  'upgrade-agent +(done|ok)' 'health +started'
)

# has_come MOMENT
has_come() {
  local stopped
  [[ $1 == [0-9] ]] || { grep -qE "$1" "$work/killed.$kill"; return; }
  stopped=$(cat "$work"/killed.* | sed -n 's/.* \([^ ]*\): upgrading; .*/\1/p' | sort -u | wc -l)
  # Some seconds later the upgrade is in progress.
  ((stopped >= $1 || stopped == DCOSFORGE_LAB_MASTERS)) && sleep $((2 + RANDOM % 5))
}

# change TEXT: brings the cluster to what the file says now; the kills are spread over its moments.
change() {
  local text=$1 kill up moment last
  rm -f "$work"/killed.*
  for ((kill = 0; kill < kills; kill++)); do
    moment=${moments[(2 * kill + 1) * ${#moments[@]} / (2 * kills)]}
    : >"$work/killed.$kill"
    dcosforge up -v >"$work/killed.$kill" 2>&1 </dev/null &
    up=$!
    until has_come "$moment" || ! kill -0 "$up" 2>/dev/null; do sleep 0.5; done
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

# release_of BACKUP: the package that tells the masters' release, a line for each that differs.
# Fails for the incomplete backup of a killed run.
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
