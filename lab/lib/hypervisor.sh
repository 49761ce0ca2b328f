# The embedded hypervisor: a libvirtd in its own network, mount and process namespaces.
# Sourced by `lab`.
# shellcheck shell=bash

LAB_URI='qemu+unix:///system?socket=/run/libvirt/libvirt-sock'

# Prints a process's start time in clock ticks since boot. With the PID, it identifies the process.
process_start_time() {
  local line
  { read -r line <"/proc/$1/stat"; } 2>/dev/null || return 1
  line=${line##*) }
  cut -d ' ' -f 20 <<<"$line"
}

# Prints the pid of the namespaces' first process if the hypervisor runs, else fails.
hypervisor_pid() {
  local pid started
  read -r pid started 2>/dev/null <"$LAB_STATE/run/init.pid" || return 1
  [ "$(process_start_time "$pid")" = "$started" ] && printf '%s\n' "$pid"
}

hypervisor_configure() {
  mkdir -p "$LAB_STATE"/{etc/qemu,lib,log/qemu,cache,run}
  : >"$LAB_MARKER"
  # Run everything as root: images may be in directories that no other user can enter. Use no
  # control groups and no separate log daemon: nothing may outlive the namespaces.
  cat >"$LAB_STATE/etc/qemu.conf" <<'CONF'
user = "root"
group = "root"
dynamic_ownership = 0
remember_owner = 0
security_driver = "none"
cgroup_controllers = []
namespaces = []
stdio_handler = "file"
CONF
  cat >"$LAB_STATE/etc/libvirtd.conf" <<'CONF'
unix_sock_group = "root"
unix_sock_ro_perms = "0700"
unix_sock_rw_perms = "0700"
auth_unix_ro = "none"
auth_unix_rw = "none"
log_outputs = "2:file:/var/log/libvirt/libvirtd.log"
CONF
  # libvirt refuses a migration between hosts with the same UUID.
  echo "host_uuid = \"$(sha256sum <<<"$LAB_STATE" | cut -c -32)\"" >>"$LAB_STATE/etc/libvirtd.conf"
  : >"$LAB_STATE/etc/libvirt.conf"
  touch "$LAB_STATE/etc/emulated"
}

# hypervisor_start native|kvm|emulated: starts libvirtd for that kind of nodes, unless it runs.
hypervisor_start() {
  local emulator
  if hypervisor_pid >/dev/null; then
    return 0
  fi
  emulator=$(emulator_folder)
  [ -d "$emulator" ] || die "the emulator is missing; run 'lab/lab build'"
  [ "$1" != native ] || control_group_hierarchy >/dev/null ||
    die 'this host has not mounted control groups of version 2'
  # Remove the control group that a killed hypervisor may have left.
  hypervisor_stop
  hypervisor_configure
  rm -f "$LAB_STATE"/run/{init.pid,ready}
  say "starting the private libvirtd (state in $LAB_STATE)"
  setsid unshare --net --mount --pid --ipc --cgroup --fork --kill-child --propagation slave \
    "$LAB_SOURCE/lib/namespace-init" "$LAB_STATE" "$emulator" "$1" \
    </dev/null >"$LAB_STATE/log/init.log" 2>&1 8>&- 9>&- &
  local tries=0
  until [ -e "$LAB_STATE/run/ready" ]; do
    tries=$((tries + 1))
    if [ "$tries" -gt 300 ] || { [ "$tries" -gt 20 ] && ! hypervisor_pid >/dev/null; }; then
      cat "$LAB_STATE/log/init.log" >&2
      die "libvirtd did not start; see $LAB_STATE/log"
    fi
    sleep 0.1
  done
}

# Kills the namespaces' first process. The kernel then kills all others in them, which removes the
# namespaces with their interfaces and mounts.
hypervisor_stop() {
  local pid tries=0
  if pid=$(hypervisor_pid); then kill -KILL "$pid" || true; fi
  while hypervisor_pid >/dev/null; do
    tries=$((tries + 1))
    [ "$tries" -le 300 ] || die "process $pid did not exit"
    sleep 0.1
  done
  control_group_remove
}

# Runs a command inside the namespaces, in the caller's directory, with dcosforge's variables.
# nsenter does not forward signals, so a parent-death signal stops the command with its caller.
hypervisor_run() {
  local pid outside=() inside=()
  pid=$(hypervisor_pid) || die "the hypervisor is not running; run 'lab/lab start'"
  control_group_enter
  # A terminal sends Ctrl-C to the command itself. nsenter must ignore it, or its death would send
  # the command a second signal.
  [ ! -t 0 ] || outside=(--ignore-signal=INT) inside=(env --default-signal=INT)
  # shellcheck disable=SC2016
  exec env "${outside[@]}" LIBVIRT_DEFAULT_URI="$LAB_URI" DCOSFORGE_LAB_URI="$LAB_URI" \
    nsenter --target "$pid" --net --mount --pid --ipc "${inside[@]}" \
    setpriv --pdeathsig TERM bash -c 'cd "$0" && exec "$@"' "$PWD" "$@"
}
