# An agent on a machine that dcosforge did not create.
#
# Another cluster's master stands in for that machine: it has no DC/OS, and an operator's key.
# shellcheck shell=bash source=lab/lib/scenario.sh
source "$LAB_SOURCE/lib/scenario.sh"
scenario size=tiny version=1.11.13 start=empty

other=$LAB_STATE/other.yaml

# set_cluster NAME NODE...: the cluster file gets another name and other nodes.
set_cluster() {
  edit_cluster_file "s/^cluster: .*/cluster: $1/; /^nodes:/q"
  printf '  - %s\n' "${@:2}" >>"$own_file"
}

stage_machine() {
  local key
  add_bridge 10.1.1.1
  use_bridge
  edit_cluster_file 's/^dcos:$/&\n  region: dc1/'
  set_cluster other '{names: other1, role: bootstrap, address: 10.1.1.8}' \
    '{names: other2, role: master, address: 10.1.1.60}'
  cp "$own_file" "$other"
  expect 0 "a machine is there" dcosforge up --until machines
  virsh -q destroy other-other1
  # Even a domain that is off keeps a new VM from taking its address.
  virsh -q undefine other-other1
  key=$(awk '$1 == "10.1.1.60" { print $2, $3 }' "$DCOSFORGE_STATE_DIR/other/known_hosts")
  set_cluster dcos-mixed '{names: lxcm02, role: bootstrap, address: 10.1.1.8}' \
    '{names: lxzk01, role: master, address: 10.1.1.49}' \
    "{names: metal1, role: agent, address: 10.1.1.60, existing: {host_key: \"$key\"}}"
}

stage_adopt() {
  expect 0 "adopt takes it into the cluster" \
    dcosforge adopt --identity "$LAB_STATE/operator"
  expect 0 "something else listens there" dcosforge exec metal1 -- \
    systemd-run --unit other --socket-property ListenStream=5051 true
  expect 8 "plan refuses it" dcosforge plan
  printed 'has ports in use that DC/OS needs.*5051'
  expect 0 "that is stopped" dcosforge exec metal1 -- systemctl stop other.socket
  expect 2 "plan says what it lacks" dcosforge plan
  printed '^metal1 +agent +10\.1\.1\.60 +existing machine'
  printed 'to fix: .*docker'
}

stage_up() {
  expect 0 "up ends with a healthy cluster" dcosforge up
  expect 0 "status" dcosforge status
  printed '^metal1 +agent +10\.1\.1\.60 +existing .*OK'
  # shellcheck disable=SC2016 # the node's shell expands it
  expect 0 "Mesos knows its zone" dcosforge exec metal1 -- \
    'tr "\0" "\n" </proc/$(systemctl show --value -p MainPID dcos-mesos-slave)/environ'
  printed 'MESOS_DOMAIN=.*"region":."name":"dc1".,"zone":."name":"metal1"'
  expect 0 "a second up changes nothing" dcosforge up
  printed '^No changes'
}

stage_destroy() {
  expect 8 "it is not wiped" dcosforge wipe metal1 --yes
  expect 0 "destroy leaves it" dcosforge destroy --yes
  printed 'Existing machines and their DC/OS are kept: metal1'
  [ "$(virsh domstate other-other2)" = running ]
  expect 0 "and its own cluster goes" dcosforge destroy -c "$other" --yes
}
