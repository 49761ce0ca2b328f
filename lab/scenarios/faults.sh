# `diagnose` names each injected fault, and its advice fixes it.
#
# Each must be named as the first cause, with its known fault and the exit code of `status`. A fault
# that blocks SSH is undone by a timer that was started on the node beforehand.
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
  # After the previous stage's restart, a hung service counts as starting for some minutes.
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

# Without AccuracySec, a systemd timer can fire a minute late.
timer='systemd-run --timer-property=AccuracySec=100ms --on-active'
# later NODE SECONDS COMMAND: schedules the command with a timer on the node.
later() { on "$1" "$timer=$2 bash -c $(printf %q "$3")"; }

stage_two-zookeepers() {
  on lxzk02 'systemctl stop dcos-exhibitor'
  on lxzk03 'systemctl stop dcos-exhibitor'
  diagnosed 'exhibitor on lxzk02' exhibitor-down 11
  on lxzk02 'systemctl start dcos-exhibitor'
  on lxzk03 'systemctl start dcos-exhibitor'
}

# ZooKeeper's process is frozen, but the kernel still accepts connections for it.
# shellcheck disable=SC2016 # the node's shell expands it
stage_zookeeper-hangs() {
  # Freeze a follower. A frozen leader causes an election, during which its listen backlog can fill
  # up, and `diagnose` then reports exhibitor-down instead.
  if [ "$(zookeeper_leader)" = lxzk02 ]; then
    expect 0 "lxzk02 becomes a follower" on lxzk02 systemctl stop dcos-exhibitor
    expect 0 "another master leads" until_true 300 has_zookeeper_leader
    on lxzk02 systemctl start dcos-exhibitor
    wait_until_healthy
  fi
  on lxzk02 'kill -STOP "$(cat /var/lib/dcos/exhibitor/zk.pid)"'
  LAB_DIAGNOSE_SECONDS=75 diagnosed 'exhibitor on lxzk02' zookeeper-hangs 10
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

# This comes before the stage `docker`: for 4 minutes after Docker's start, the advice for a hung
# agent is to wait.
stage_agent() {
  on "$agent" 'systemctl kill -s STOP dcos-mesos-slave'
  # Allow `diagnose` more time: an agent that is silent for 30 s may just be busy.
  LAB_DIAGNOSE_SECONDS=75 diagnosed "mesos-agent on $agent" agent-down 10
  advised
}

stage_docker() {
  on "$agent" 'systemctl stop docker.socket docker.service'
  diagnosed "docker on $agent" docker-stopped 10
  advised
}

stage_address-twice() {
  on "$agent" 'ip address add 10.1.1.8/24 dev eth0'
  diagnosed "address on $agent" address-twice 10
  on "$agent" 'ip address del 10.1.1.8/24 dev eth0'
}

# The agent moves to another address for at least 90 s, because the hypervisor needs about a minute
# to forget the old one.
stage_address() {
  local address=${agents[0]}
  on "$agent" "d=\$(ip -o -4 address show to $address | awk '{ print \$2 }')
    $timer=2 bash -c \"ip address add 10.1.1.99/24 dev \$d; ip address del $address/24 dev \$d
      for i in {1..90}; do ping -c 1 -W 1 10.1.1.49; sleep 1; done
      ip address add $address/24 dev \$d; ip address del 10.1.1.99/24 dev \$d
      ip route add default via 10.1.1.1\""
  sleep 5
  diagnosed "address on $agent" address-elsewhere 10
}

stage_gone() {
  virsh dumpxml --inactive "dcos-lab-$agent" >"$work/domain.xml"
  virsh -q destroy "dcos-lab-$agent"
  virsh -q undefine "dcos-lab-$agent"
  diagnosed "machine on $agent" machine-gone 10
  virsh -q define "$work/domain.xml"
  virsh -q start "dcos-lab-$agent"
}

stage_sshd() {
  later "$agent" 45 'systemctl start ssh'
  on "$agent" "$timer=1 systemctl stop ssh.socket ssh.service"
  sleep 4
  diagnosed "ssh on $agent" sshd-stopped 10
}

stage_host-key() {
  later "$agent" 45 'cd /etc/ssh; mv -f kept ssh_host_ed25519_key; systemctl restart ssh'
  on "$agent" 'cd /etc/ssh; cp -p ssh_host_ed25519_key kept; rm ssh_host_ed25519_key
    ssh-keygen -q -t ed25519 -N "" -f ssh_host_ed25519_key </dev/null; systemctl restart ssh'
  diagnosed "ssh on $agent" host-key-changed 10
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
