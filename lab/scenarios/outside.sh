# Host and network faults are each reported as one cause, and the advice restores the workload.
#
# A few cases of the scenario `units` follow, because that one has a newer DC/OS.
# shellcheck shell=bash source=lab/lib/scenario.sh
source "$LAB_SOURCE/lib/scenario.sh"
# shellcheck source=lab/lib/health.sh
source "$LAB_SOURCE/lib/health.sh"
# shellcheck source=lab/lib/units.sh
source "$LAB_SOURCE/lib/units.sh"
scenario size=tiny version=1.11.13 start=healthy

network=dcosforge-lab
sample_units="$agent dcos-net.service|$master dcos-oauth"

bridge() { virsh net-info $network | awk '/^Bridge/ { print $2 }'; }
agent_answers() { http -m 3 -o /dev/null "http://${agents[0]}:5051/version"; }

# named FAULT TEXT: `status` must report only a cause that matches TEXT, and `diagnose` the known
# fault FAULT. Saves the diagnosis for `follow_first_remedy`.
named() {
  expect '10|11|12' "status fails" dcosforge status --node-timeout 12s
  tail -n 8 "$work/out"
  printed "^cause .*$2"
  not_printed '^fault +machine'
  dcosforge diagnose --node-timeout 12s -o json >"$work/diagnosis" || true
  expect 0 "diagnose knows it as $1" test "$(json "[doc['fault']['id']]" <"$work/diagnosis")" = "$1"
}

follow_first_remedy() {
  local command
  command=$(json "[next(filter(None, (move.get('command') for move in doc['next_moves'])))]" \
    <"$work/diagnosis")
  expect 0 "as advised: $command" bash -c "$command"
}

stage_network() {
  local step
  start_app
  for step in stopped restarted; do
    virsh -q net-destroy $network
    [ $step = stopped ] || virsh -q net-start $network
    expect '7|28' "the network is $step, and the agent is cut off" agent_answers
    named vm-detached "(is stopped|has 3 VMs detached)"
    follow_first_remedy
    expect 0 "the app's task is the same" until_true 60 is_same_task
  done
  wait_until_healthy
}

stage_bridge() {
  ip link set "$(bridge)" down
  named bridge-unusable 'is down'
  follow_first_remedy
  expect 0 "the agent answers" until_true 60 agent_answers
  ip address flush dev "$(bridge)"
  named bridge-unusable 'has lost its address'
  follow_first_remedy
  expect 0 "the agent answers" until_true 60 agent_answers
  ip link delete "$(bridge)"
  named vm-detached 'does not exist'
  follow_first_remedy
  wait_until_healthy
}

# The bridge drops large packets, as a tunnel would. Offloading is off, so sizes match the wire.
stage_large-packets() {
  local rule=(FORWARD -s "${masters[0]}" -d "${agents[0]}" -m length --length 1401: -j DROP)
  expect 0 "the nodes send single packets" dcosforge exec --all -- ip link set eth0 gso_max_segs 1
  iptables -I "${rule[@]}"
  add_app large "${agents[0]}" "sleep 86400 #$(printf '%04000d' 0)"
  expect 1 "an app of 4 kB does not start" until_true 15 is_running large
  named path-mtu "small packets pass .* $agent, but large ones do not.*MTU"
  follow_first_remedy
  expect 0 "now it starts" until_true 240 is_running large
  wait_until_healthy
  iptables -D "${rule[@]}"
  remove_apps
}

stage_libvirtd() {
  local run
  dcosforge wipe $agent --rejoin --yes >"$work/wipe" 2>&1 &
  run=$!
  expect 0 "a wipe begins" until_true 60 grep -q remove "$work/wipe"
  touch /run/libvirt/restart
  kill "$(</run/libvirt/libvirtd.pid)"
  expect 0 "it survives a restart of libvirtd" wait $run
  expect 1 "libvirtd has restarted" test -e /run/libvirt/restart
}

stage_quiet() { stays_quiet; }

stage_units() {
  each_unit failing daemon
  each_needed_unit_stopped
  normal_boots
  no_case_failed
}
