# One cluster on two hypervisors over `qemu+ssh`, with a network partition between them.
#
# hv1 is the lab's libvirtd. hv2 is another, in namespaces that are nested in the lab's and end with
# them. A link joins their bridges.
#
# Its agents are also patched and drained, because DC/OS 1.11 cannot close an agent that has tasks.
# shellcheck shell=bash source=lab/lib/scenario.sh
source "$LAB_SOURCE/lib/scenario.sh"
# shellcheck source=lab/lib/health.sh
source "$LAB_SOURCE/lib/health.sh"
# shellcheck source=lab/lib/patching.sh
source "$LAB_SOURCE/lib/patching.sh"
scenario size=seven version=1.11.13 start=empty reads=docs/migrate-vm

second=$LAB_STATE/hv2 stays_up=spread

# at HOST COMMAND...: runs it in that host's network namespace.
at() {
  local pid=1
  [ "$1" = hv1 ] || read -r pid _ <"$second/run/init.pid"
  nsenter --target "$pid" --net "${@:2}"
}

# socket_uri hv1|hv2: prints the URI of that libvirtd's Unix socket.
socket_uri() {
  local directory=$LAB_STATE
  [ "$1" = hv1 ] || directory=$second
  echo "qemu+unix:///system?socket=$directory/run/libvirt/libvirt-sock"
}

# nodes_on HOST PATTERN: prints the nodes that run on that host and whose names begin with a match.
nodes_on() {
  virsh -q -c "$(socket_uri "$1")" list --name | sed -n "s/^dcos-lab-\($2\)/\1/p" | sort | xargs
}

# The id of each running task, with the `host` attribute of its agent.
tasks() {
  mesos_state "sorted(agent['attributes']['host'] + '=' + task['id']
    for framework in doc['frameworks'] for task in framework['tasks'] for agent in doc['slaves']
    if (task['state'], task['slave_id']) == ('TASK_RUNNING', agent['id']))"
}

tasks_run_on_both() { [[ $(tasks) =~ ^(hv[12]=[^ ]+ ?){3}$ && $(tasks) == hv1=*hv2=* ]]; }

stage_hypervisors() {
  local pid host hosts='hypervisors:'
  DCOSFORGE_LAB=$second "$LAB_SOURCE/lab" start
  read -r pid _ <"$second/run/init.pid"
  add_bridge 10.1.1.1
  add_bridge 10.1.1.2 at hv2
  ip link add to-hv2 master br0 up type veth peer name to-hv1 netns "$pid"
  at hv2 ip link set to-hv1 master br0 up
  start_sshd 10.1.1.1
  start_sshd 10.1.1.2 nsenter --target "$pid" --net --mount --pid --ipc
  for host in 1 2; do
    hosts+="\n  - {name: hv$host, uri: \"$(sshd_uri 10.1.1.$host | sed 's/&/\\&/')\","
    hosts+=" accelerator: $DCOSFORGE_LAB_ACCELERATOR}"
  done
  use_bridge
  edit_cluster_file "/^  (uri|accelerator):/d; s|^hypervisor:$|$hosts|"
}

stage_up() {
  local host
  expect 2 "plan spreads the machines" dcosforge plan
  printed 'If one host fails: the quorum is lost if it is hv[12]'
  expect 0 "up ends with a healthy cluster" dcosforge up
  printed 'reach-peers'
  tail -n 14 "$work/out"
  for host in hv1 hv2; do
    expect 0 "$host has a master and an agent" nodes_on $host .
    printed 'lxb00.*lxzk0'
  done
  expect 0 "every node runs Mesos 1.5.3" runs_mesos 1.5.3
  expect 0 "status knows the hosts" dcosforge status
  printed '^If one host fails: the quorum is lost'
  plan_is_empty
}

stage_patch() { patch_nodes 3 --role agent; }
stage_drain() { drain_and_undo; }

stage_tasks() {
  expect 0 "Marathon accepts an app for every agent" \
    marathon apps -H 'Content-Type: application/json' -d '{"id": "/everywhere", "instances": 3,
      "cmd": "sleep 86400", "cpus": 0.1, "mem": 16, "constraints": [["hostname", "UNIQUE"]]}'
  expect 0 "a task runs on each host" until_true 300 tasks_run_on_both
}

# status_at HOST STATUS: whether `status` exits with STATUS when it runs on that host. It hides the
# SSH control sockets, which would bypass the partition.
status_at() {
  install -d -m 700 "/tmp/dcosforge-$UID"
  exits "$2" at "$1" unshare --mount sh -c "mount -t tmpfs -o mode=700 own /tmp/dcosforge-$UID &&
    exec dcosforge status --node-timeout 30s" >"$work/status" 2>&1
}

# verdict_at HOST STATUS LOST-HOST: waits until `status` on HOST exits with STATUS, and checks that
# it names LOST-HOST as the cause.
verdict_at() {
  until_true 300 status_at "$1" "$2" || { cat "$work/status" && return 1; }
  cat "$work/status"
  grep -qE "^cause +machine on .*: hypervisor $3: " "$work/status"
}

# On the side with two masters, the cluster is degraded. On the other side, its state is unknown.
stage_cut() {
  local majority=hv1 minority=hv2 before
  [[ $(nodes_on hv1 lxzk) == *' '* ]] || majority=hv2 minority=hv1
  before=$(nodes_on hv1 . && nodes_on hv2 .)
  ip link set to-hv2 down
  expect 0 "at $majority, status names $minority: degraded" verdict_at $majority 10 $minority
  cat "$work/out"
  expect 0 "at $minority, status names $majority: unknown" verdict_at $minority 12 $majority
  cat "$work/out"
  expect '4|5' "plan names the host" dcosforge plan
  printed '10\.1\.1\.2'
  expect '4|5' "up is refused" dcosforge up
  expect 0 "no VM was made or stopped" test "$(nodes_on hv1 . && nodes_on hv2 .)" = "$before"
}

stage_reconnect() {
  ip link set to-hv2 up
  wait_until_healthy
  expect 0 "a task runs on each host" until_true 300 tasks_run_on_both
  plan_is_empty
}

# has_tasks HOST COUNT: whether that many tasks run on agents whose `host` attribute is HOST.
has_tasks() { [ "$(tasks | grep -o "$1=" | wc -l)" = "$2" ]; }

# One agent moves from hv1 to hv2, with the script docs/migrate-vm.
stage_migrate() {
  local node before
  read -r node _ < <(nodes_on hv1 lxb)
  emulate "$node"
  DCOSFORGE_LAB=$second "$LAB_SOURCE/lab" emulate "$node"
  expect 0 "a task runs on each host" until_true 300 tasks_run_on_both
  before=$(tasks)
  expect 0 "$node writes a marker" on "$node" 'echo moved >/root/marker && sync'
  expect 0 "the manual's script migrates it" timeout 15m bash "$LAB_PROJECT/docs/migrate-vm" \
    "$(socket_uri hv1)" "$(socket_uri hv2)" "dcos-lab-$node" --migrateuri tcp://10.1.1.2
  expect 0 "it runs on hv2" test "$(nodes_on hv2 "$node")" = "$node"
  expect 0 "it responds" until_true 120 on "$node" true
  expect 0 "Mesos has the same tasks" test "$(tasks)" = "$before"
  expect 2 "plan sees the move" dcosforge plan
  printed 'its disks on hv1 are outdated'
  printed 'host: hv1 → hv2'
  expect 0 "up applies it" dcosforge up --yes
  expect 0 "disks lists the old disk" dcosforge disks
  printed "$node.*superseded on hv2.* on hv1"
  expect 0 "disks delete erases it" dcosforge disks delete "$node" --yes
  expect 1 "hv1 has nothing of $node" grep "$node" <(virsh -q vol-list "$pool")
  expect 0 "the marker is on the new disk" on "$node" 'dd if=/root/marker iflag=direct bs=4096'
  printed moved
  expect 0 "each agent on hv2 has a task and that attribute" \
    until_true 300 has_tasks hv2 "$(nodes_on hv2 lxb | wc -w)"
  plan_is_empty
}

stage_destroy() {
  expect 0 "destroy" dcosforge destroy --yes
  printed '0 owned objects left'
}
