# `diagnose` names each injected fault; for those of services and clocks, its advice is followed.
#
# Each must be named as the first cause, with its known fault and the exit code of `status`. A fault
# that blocks SSH is undone by a job that was started on the node beforehand.
# shellcheck shell=bash source=lab/lib/scenario.sh
source "$LAB_SOURCE/lib/scenario.sh"
scenario size=small version=1.11.13 start=healthy

agent=lxb001

advises_waiting() { grep -q 'dcosforge wait' "$work/diagnosis"; }

advises_action() {
  dcosforge diagnose -o json "${patience[@]}" >"$work/diagnosis" || true
  ! advises_waiting
}

# advised: runs the command of the last diagnosis as it is printed.
advised() {
  local command
  # For some minutes after its start, a hung service counts as starting.
  ! advises_waiting || expect 0 "diagnose stops waiting" until_true 330 advises_action
  command=$(json "[next(filter(None, (move.get('command') for move in doc['next_moves'])))]" \
    <"$work/diagnosis")
  expect 0 "$command" bash -c "$command"
}

# leader_moved ADDRESS: whether leader.mesos resolves to another address.
leader_moved() {
  local now
  now=$(on lxzk01 dig +short @198.51.100.1 leader.mesos A 2>/dev/null | awk '{ print $2 }')
  [ -n "$now" ] && [ "$now" != "$1" ]
}

after_stage() { wait_until_healthy; }

# until_knock FAULT CURE: has the agent run the script FAULT in two seconds, and the script CURE
# after the next `knock`.
until_knock() {
  local listen="python3 -c 'import socket; socket.create_server((\"\", 7007)).accept()'"
  on "$agent" "systemd-run -q bash -c $(printf %q "sleep 2; $1; $listen; $2")"
}

# knock ADDRESS: ends the fault of `until_knock`.
knock() { expect 0 "the fault is undone" until_true 60 timeout 10 bash -c ": </dev/tcp/$1/7007"; }

stage_firewall() {
  local rule='INPUT -s 10.1.1.49 -p tcp --dport 2888:3888 -j DROP'
  on lxzk02 "iptables -I $rule"
  diagnosed 'firewall on lxzk02' filter-rule 10
  on lxzk02 "iptables -D $rule"
}

stage_packet-loss() {
  local rule='INPUT -s 10.1.1.49 -m statistic --mode random --probability 0.3 -j DROP'
  on lxzk02 "iptables -I $rule"
  diagnosed 'firewall on lxzk02' packet-loss 10
  on lxzk02 "iptables -D $rule"
}

# Simulates a bad cable: the bridge drops the packets, so no node has a rule that reveals it.
stage_lossy-link() {
  local some='-m statistic --mode random --probability 0.3'
  with_rule "FORWARD -s 10.1.1.49 -d 10.1.1.50 $some -j DROP" \
    diagnosed 'firewall on lxzk01' lossy-link 10
}

# Freezes the libvirt network's name server, which runs on the host.
stage_name-server() {
  local server
  server=$(cat /run/libvirt/network/dcosforge-lab.pid)
  kill -STOP "$server"
  diagnosed 'dns-forwarder on lxzk01' dnsmasq-down 10
  kill -CONT "$server"
}

# Uses a file system with nine inodes: exhausting the disk's would take an emulated VM an hour.
stage_inodes() {
  on "$agent" 'mount -t tmpfs -o size=1m,nr_inodes=9 few-inodes /var/log
    touch /var/log/{1..9} || true'
  diagnosed "disk on $agent" inodes-gone 10
  on "$agent" 'umount -l /var/log'
}

# shellcheck disable=SC2016 # the node's shell expands it
stage_disk() {
  on "$agent" 'fallocate -l $(($(stat -f -c "%f * %S" /) - (8 << 20))) /var/filled || true
    cat /dev/zero >/var/filled2 || true'
  diagnosed "disk on $agent" disk-full 10
  on "$agent" 'rm -f /var/filled /var/filled2'
}

stage_address-twice() {
  on "$agent" 'ip address add 10.1.1.8/24 dev eth0'
  diagnosed "address on $agent" address-twice 10
  on "$agent" 'ip address del 10.1.1.8/24 dev eth0'
}

stage_sshd() {
  until_knock 'systemctl stop ssh.socket ssh.service' 'systemctl start ssh'
  diagnosed "ssh on $agent" sshd-stopped 10
  knock "${agents[0]}"
}

stage_host-key() {
  local key=/etc/ssh/ssh_host_ed25519_key
  until_knock "mv $key $key.kept; ssh-keygen -q -t ed25519 -N '' -f $key; systemctl restart ssh" \
    "mv -f $key.kept $key; systemctl restart ssh"
  diagnosed "ssh on $agent" host-key-changed 10
  knock "${agents[0]}"
}

# For 4 minutes after the start of a service or of one that it needs, the advice for a hang is to
# wait. So this stage and the next come late, and before any that restarts ZooKeeper or Docker.
stage_agent() {
  on "$agent" 'systemctl kill -s STOP dcos-mesos-slave'
  # Allow `diagnose` more time: an agent that is silent for 30 s may just be busy.
  LAB_DIAGNOSE_SECONDS=75 diagnosed "mesos-agent on $agent" agent-down 10
  advised
}

# ZooKeeper's process is frozen, but the kernel still accepts connections for it.
# shellcheck disable=SC2016 # the node's shell expands it
stage_zookeeper-hangs() {
  # Freeze a follower. A frozen leader causes an election, during which its listen backlog can fill
  # up, and `diagnose` then reports exhibitor-down instead.
  local follower=lxzk02
  [ "$(zookeeper_leader)" != $follower ] || follower=lxzk03
  on $follower 'kill -STOP "$(cat /var/lib/dcos/exhibitor/zk.pid)"'
  LAB_DIAGNOSE_SECONDS=75 diagnosed "exhibitor on $follower" zookeeper-hangs 10
  advised
}

stage_docker() {
  on "$agent" 'systemctl stop docker.socket docker.service'
  diagnosed "docker on $agent" docker-stopped 10
  advised
}

stage_mesos-master() {
  local address node
  address=$(mesos_leader) node=$(node_name "$address")
  on "$node" 'systemctl stop dcos-mesos-master'
  expect 0 "leader.mesos names another master" until_true 120 leader_moved "$address"
  expect 0 "status says degraded" until_true 300 exits 10 dcosforge status "${patience[@]}"
  diagnosed "mesos-master on $node" mesos-master-down 10
  advised
}

stage_two-zookeepers() {
  on lxzk02 'systemctl stop dcos-exhibitor'
  on lxzk03 'systemctl stop dcos-exhibitor'
  diagnosed 'exhibitor on lxzk02' exhibitor-down 11
  on lxzk02 'systemctl start dcos-exhibitor'
  on lxzk03 'systemctl start dcos-exhibitor'
}

# The agent moves to another address. Its pings make the hypervisor learn that one, and the
# hypervisor needs about a minute to forget the old one.
stage_address() {
  local old="${agents[0]}/24 dev eth0" new='10.1.1.99/24 dev eth0'
  until_knock "ip address add $new; ip address del $old; { ping -q 10.1.1.49 & }" \
    "ip address add $old; ip address del $new; ip route add default via 10.1.1.1"
  diagnosed "address on $agent" address-elsewhere 10
  knock 10.1.1.99
}

stage_gone() {
  virsh dumpxml --inactive "dcos-lab-$agent" >"$work/domain.xml"
  virsh -q destroy "dcos-lab-$agent"
  virsh -q undefine "dcos-lab-$agent"
  diagnosed "machine on $agent" machine-gone 10
  virsh -q define "$work/domain.xml"
  virsh -q start "dcos-lab-$agent"
}

# The remaining faults are in the kernel. They come last, since emulation slows every stage down.
stage_clock() {
  emulate lxb001
  on "$agent" 'systemctl stop chronyd; date -s "+10 seconds"'
  diagnosed "clock on $agent" clock-apart 10
  advised
}

# Remounts read-only as the kernel does on an error. A normal remount fails while files are open.
stage_read-only() {
  emulate lxb001
  on "$agent" 'echo u >/proc/sysrq-trigger'
  diagnosed "disk on $agent" read-only 10
  on "$agent" 'mount -o remount,rw /'
}

# Shuts the file system down, as XFS does after an I/O error.
stage_xfs-shutdown() {
  emulate lxb001
  # Load `loop` by hand: the image has no static device nodes, which would load it on demand.
  on "$agent" 'modprobe loop && truncate -s 300M /var/xfs.img && mkfs.xfs -q /var/xfs.img &&
    mkdir -p /dcos/volume9 && mount -o loop /var/xfs.img /dcos/volume9 &&
    xfs_io -x -c shutdown /dcos/volume9'
  diagnosed "disk on $agent" io-error 10
  on "$agent" 'umount /dcos/volume9 && rmdir /dcos/volume9 && rm /var/xfs.img'
}
