# shellcheck shell=bash disable=SC2154,SC2317
# uses: sockets background kernel-clock exhibitor startup
# Watches DC/OS start, and ends once it has sent the prompts that are due, or after `limit` seconds.
# Parameters: limit, and the arrays masters and prompts (each "ACTION UNIT CONDITION...").

# An action prints why it failed, if it did. It returns this status if it has sent nothing.
skipped=75

# The mode `fail` leaves a unit alone that someone is stopping, and try-restart one that is stopped.
restart_unit() { timeout 5 systemctl --job-mode=fail "$@"; }

start_zookeeper() { curl -q -fsS -m 5 --noproxy '*' -o /dev/null "$exhibitor/start"; }

# A `start` would join a run that is waiting 5 s for each address that was silent.
rewrite_resolv_conf() { restart_unit restart "$1"; }

restart_mesos_dns() { restart_unit try-restart --no-block "$1"; }

# A unit with under a second of sleep left is skipped, because systemd might start it first, and the
# prompt would then kill it.
wake() {
  local since
  show "$1" SubState,InactiveExitTimestampMonotonic,RestartUSec
  since=${shown[InactiveExitTimestampMonotonic]-}
  [[ ${shown[SubState]-} == auto-restart && $since =~ ^[0-9]+$ ]] &&
    [[ ${shown[RestartUSec]-} =~ ^([0-9]+)s$ ]] &&
    ((since / 1000 + BASH_REMATCH[1] * 1000 - uptime >= 1000)) || return $skipped
  restart_unit try-restart --no-block "$1"
}

sent=0
while :; do
  read_uptime
  began=$uptime
  look
  interval=3000
  for prompt in "${prompts[@]}"; do
    read -r action unit conditions <<<"$prompt"
    # Look often while anything is starting, or DC/OS is not there yet.
    [[ ${states[$unit]-} != activating/* && -n ${states[dcos-net.service]-} ]] || interval=250
    [[ $action != wake || ${states[$unit]-} == activating/auto-restart ]] || continue
    # shellcheck disable=SC2086 # one word for each condition
    holds $conditions || continue
    error=$("$action" "$unit" 2>&1)
    status=$?
    ((status != skipped)) || continue
    end_of "${error:-exit status $status}"
    ((status)) || REPLY=''
    json prompt action "$action" unit "$unit" error "$REPLY"
    sent=1
  done
  ((!sent && SECONDS < limit)) || break
  # A look is slow on a node that is short of CPU time, which DC/OS's start needs more.
  read_uptime
  ((interval >= 3 * (uptime - began))) || interval=$((3 * (uptime - began)))
  ((interval <= 3000)) || interval=3000
  printf -v interval %d.%03d $((interval / 1000)) $((interval % 1000))
  pause_for "$interval"
done
finish
