# Chooses how the lab runs its nodes: as native nodes, on KVM, or emulated. Sourced by `lab`.
# shellcheck shell=bash

# Prints the kind of nodes, which is fixed until `down`. Prints nothing before the first start.
node_kind() { cat "$LAB_STATE/nodes" 2>/dev/null || true; }

# guest_runs ACCELERATOR SECONDS: whether a test guest reaches user space in that time.
guest_runs() {
  local output
  output=$(timeout -k 1 "$2" qemu-system-x86_64 -accel "$1" -cpu max -m 256 -nodefaults \
    -display none -no-reboot -serial stdio \
    -kernel "$DCOSFORGE_LAB_KERNEL" -initrd "$DCOSFORGE_LAB_INITRD" \
    -append \
    'console=ttyS0 quiet no_timer_check panic=-1 rdinit=/bin/busybox -- echo the guest runs' \
    </dev/null 2>/dev/null) || true
  [[ $output == *'the guest runs'* ]]
}

# Each probe_KIND tests a kind of nodes. If it fails, `obstacle` holds the reason.

# Having /dev/kvm is not enough: on some hosts, ordinary guests hang forever.
probe_kvm() {
  obstacle='there is no /dev/kvm'
  [ -c /dev/kvm ] || return 1
  obstacle='a test guest did not boot within 20 s'
  guest_runs kvm 20
}

# After a successful probe, the hypervisor stays running.
probe_native() {
  local log=$LAB_STATE/native-probe.log
  (hypervisor_start native && hypervisor_run "$LAB_SOURCE/native/probe") >"$log" 2>&1 && return
  hypervisor_stop
  obstacle="$(tr -d '\r' <"$log" | grep . | tail -n 1) (log: $log)"
  return 1
}

describe_kind() {
  case $1 in
    kvm) echo 'nodes run on KVM' ;;
    native) echo "nodes are native: containers that share this host's kernel" ;;
    emulated) echo 'nodes are emulated, which is slow' ;;
  esac
}

# Sets `kinds` to those that the lab may choose from. Native nodes come before KVM, because they
# need less than a third of the memory, and because the lab's scenarios are tested on them.
read_allowed_kinds() {
  local kind
  read -ra kinds <<<"${DCOSFORGE_LAB_NODES:-native kvm emulated}"
  for kind in "${kinds[@]}"; do
    [ -n "$(describe_kind "$kind")" ] ||
      die "DCOSFORGE_LAB_NODES has '$kind': use native, kvm or emulated"
  done
  [[ ${kinds[-1]} != kvm || -c /dev/kvm ]] ||
    die 'DCOSFORGE_LAB_NODES asks for kvm, but there is no /dev/kvm: use native or emulated'
}

# Chooses the first kind that works. The last kind is accepted without a probe.
choose_node_kind() {
  local kinds kind kept obstacle reason='a test node booted'
  read_allowed_kinds
  state_is_ours || die "$LAB_STATE has other files; set DCOSFORGE_LAB to a new directory"
  kept=$(node_kind)
  if [ -n "$kept" ]; then
    [[ " ${kinds[*]} " == *" $kept "* ]] ||
      die "the lab already has $kept nodes; run 'make lab-down' to change them to ${kinds[0]}"
    return
  fi
  [ ! -e "$LAB_STATE/version" ] ||
    die "the lab in $LAB_STATE is from an older checkout; use that one, or run 'make lab-down'"
  : >"$LAB_MARKER"
  # An interrupted probe may have left a hypervisor running.
  hypervisor_stop
  for kind in "${kinds[@]}"; do
    if [ "$kind" = "${kinds[-1]}" ] || [ "$kind" = emulated ]; then
      reason='nothing faster works here'
      [ "$kind" != "${kinds[0]}" ] || reason='DCOSFORGE_LAB_NODES says so'
      break
    fi
    ! "probe_$kind" || break
    say "cannot use $kind nodes: $obstacle"
  done
  say "$(describe_kind "$kind") ($reason)"
  echo "$kind" >"$LAB_STATE/nodes"
}

# Starts the hypervisor for the lab's kind of nodes, unless it runs.
nodes_start() {
  artifacts_export
  [ -e "$DCOSFORGE_LAB_KERNEL" ] || die "the guest image is missing; run 'lab/lab build'"
  choose_node_kind
  hypervisor_start "$(node_kind)"
}

# To dcosforge and libvirt, a native node is an emulated one.
nodes_export() {
  DCOSFORGE_LAB_NODES=$(node_kind) DCOSFORGE_LAB_ACCELERATOR=emulation
  [ "$DCOSFORGE_LAB_NODES" != kvm ] || DCOSFORGE_LAB_ACCELERATOR=kvm
  export DCOSFORGE_LAB_NODES DCOSFORGE_LAB_ACCELERATOR
}
