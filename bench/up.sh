#!/usr/bin/env bash
# The shell's side of up.py; runs inside the lab.
# Usage: up.sh keys|install|remove   the installation by hand; only `install` is timed
#        up.sh check                 its end condition, on the cluster of dcosforge
set -Eeuo pipefail
shopt -s inherit_errexit
LAB_SOURCE=$(dirname "$(readlink -f "$0")")/../lab
work=$(mktemp -d)
trap 'rm -rf "$work"' EXIT
# shellcheck source=lab/lib/scenario.sh
source "$LAB_SOURCE/lib/scenario.sh"
# shellcheck source=lab/lib/by-hand.sh
source "$LAB_SOURCE/lib/by-hand.sh"

# The cluster of lab/dcosforge.yaml: no spare machine, and no login.
created=("$bootstrap" "${masters[@]}" "${agents[@]}") oauth_enabled=false
# One login per node, as dcosforge has.
ssh_options=(-o ControlMaster=auto -o ControlPath="$work/%h" -o ControlPersist=5m)

bring_up() {
  boot_machine "$1"
  set_up_machine "$1"
}

# is_healthy ADDRESS: DC/OS's own checks, of which 1 is a warning, after the cheaper requests.
is_healthy() {
  local path paths=(61001/dcos-metadata/dcos-version.json 5051/metrics/snapshot)
  local bin=/opt/mesosphere/bin runner=dcos-check-runner
  [[ $DCOSFORGE_LAB_VERSION != 1.11.* ]] || runner=dcos-diagnostics
  [[ $(node_name "$1") != lxzk* ]] ||
    paths=(80/dcos-metadata/dcos-version.json 8080/v2/leader 8123/v1/version 9000/v1/jobs)
  for path in "${paths[@]}"; do http -o /dev/null "http://$1:$path" || return; done
  over_ssh "$1" "$bin/dcos-shell $runner check node-poststart" || (($? == 1))
}

await_node() { until_true "$limit" is_healthy "$1"; }

# await_health SECONDS
await_health() {
  local limit=$1
  on_each "the nodes pass their checks" await_node "${masters[@]}" "${agents[@]}"
  expect 0 "the agents are active, and Marathon responds" until_true "$limit" all_serve
}

mkdir -p "$by_hand"
case $1 in
  keys) make_keys ;;
  install)
    make_network
    # The bootstrap machine has the most to do, so nothing waits longer than it must.
    on_each "Docker runs, and the bootstrap machine serves DC/OS" bring_up "${created[@]}"
    install_nodes
    await_health 600
    ;;
  check)
    ssh_key=$DCOSFORGE_STATE_DIR/dcos-lab/id_ed25519
    host_keys=$DCOSFORGE_STATE_DIR/dcos-lab/known_hosts
    await_health 30
    ;;
  remove) remove_machines ;;
  *) die "unknown command '$1'" ;;
esac
