# Runs the host built by image/kvm-host as an emulated VM in the lab's namespaces; it dies with
# them. QEMU emulates AMD's virtualization extensions, so the host's KVM is real. Sourced after
# scenario.sh.
# shellcheck shell=bash

kvm_image=$(kvm_host_folder) kvm_state=$LAB_STATE/kvm-host
# The two ends of the host's only network link; see image/kvm-host/build.
kvm_gateway=192.0.2.1 kvm_address=192.0.2.2
# The timeout for one command, by the lab's clock: the host's own clock slows down under load.
kvm_limit=30m

# kvm_ssh USER COMMAND...: quotes each argument. The socket's path is relative, to keep it short.
kvm_ssh() {
  local words=("${@:2}")
  env -C "$kvm_state" timeout --foreground "$kvm_limit" ssh -F /dev/null -i "$kvm_image/key" \
    -o IdentitiesOnly=yes -o BatchMode=yes -o StrictHostKeyChecking=yes \
    -o UserKnownHostsFile="$kvm_image/known_hosts" -o GlobalKnownHostsFile=/dev/null \
    -o ConnectTimeout=120 -o ControlMaster=auto -o ControlPath=ssh-%r -o ControlPersist=1h \
    "$1@$kvm_address" "${words[*]@Q}"
}
kvm_root() { kvm_ssh root "$@"; }
kvm_user() { kvm_ssh forge "$@"; }
kvm_virsh() { kvm_root virsh -q "$@"; }

# kvm_put USER FILE TARGET
kvm_put() { kvm_ssh "$1" dd "of=$3" bs=1M status=none <"$2"; }

kvm_host_is_off() { ! { [ -s "$kvm_state/pid" ] && [ -d "/proc/$(<"$kvm_state/pid")" ]; }; }

# With -icount the host's clock counts instructions, so no timeout depends on the emulator's speed.
kvm_host_start() {
  local arguments='root=/dev/vda rw console=ttyS0 net.ifnames=0 quiet mitigations=off nokaslr'
  arguments+=' no_timer_check tsc=reliable nowatchdog init_on_alloc=0'
  arguments+=' systemd.default_timeout_start_sec=900'
  mkdir -p "$kvm_state"
  [ -e "$kvm_state/disk.qcow2" ] ||
    qemu-img create -q -f qcow2 -F qcow2 -b "$kvm_image/host.qcow2" "$kvm_state/disk.qcow2"
  if [ ! -e /sys/class/net/kvm-host ]; then
    ip tuntap add kvm-host mode tap
    ip address add $kvm_gateway/24 dev kvm-host
    ip link set kvm-host up
  fi
  rm -f "$kvm_state"/ssh-*
  qemu-system-x86_64 -nodefaults -display none -no-reboot -daemonize -pidfile "$kvm_state/pid" \
    -machine q35 -accel tcg -icount shift=0,sleep=on -cpu max,-la57,-erms,-fsrm -m 5G \
    -kernel "$kvm_image/kernel" -initrd "$kvm_image/initrd" -append "$arguments" \
    -drive "file=$kvm_state/disk.qcow2,format=qcow2,if=virtio,cache=unsafe" \
    -netdev tap,id=link,ifname=kvm-host,script=no,downscript=no \
    -device virtio-net-pci,netdev=link,romfile= -device virtio-rng-pci \
    -serial "file:$kvm_state/console.log"
  expect 0 "the host boots (console: $kvm_state/console.log)" until_true 1200 kvm_user true
  expect '0|1' "its services have started" kvm_root systemctl is-system-running --wait
}

kvm_host_reboot() {
  expect '0|255' "systemctl reboot" kvm_root systemctl reboot
  expect 0 "the host shuts down" until_true 1200 kvm_host_is_off
  kvm_host_start
}
