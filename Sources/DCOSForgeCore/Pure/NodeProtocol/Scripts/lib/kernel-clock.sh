# shellcheck shell=bash
# Reads the kernel's clock state with adjtimex, as DC/OS's check-time does.

# read_clock: prints the "clock" record. With clock_strict, prints an error if it cannot be read.
read_clock() {
  local answer state bits error='' synchronised=false is_exact=1 lag='' REPLY
  if answer=$(ask_kernel); then
    # State (5: not synchronized), status bits (64: STA_UNSYNC), estimated error in microseconds.
    read -r state bits error <<<"$answer"
    ((state != 5 && (bits & 64) == 0)) && synchronised=true
    ((error <= 100000)) || is_exact=0
    printf -v error '%d.%03d' $((error / 1000)) $((error % 1000))
  elif answer=$(timedatectl status 2>&1); then
    [[ $answer == *[Ss]ynchronized:\ yes* ]] && synchronised=true
  elif [[ -n ${clock_strict-} ]]; then
    json timedatectl status: 1 text '' error "$answer"
    return
  fi
  # With clock_brief, save a process by not looking up the time source of a good clock.
  if [[ $synchronised == true && $is_exact == 1 && ${clock_brief:-0} == 1 ]]; then
    REPLY=kernel
  else
    clock_source
  fi
  json clock synchronised: $synchronised errorMilliseconds: "$error" source "$REPLY" \
    lagSeconds: "$lag"
}

# ask_kernel: prints state, status bits and estimated error, using Perl or else Python.
ask_kernel() {
  local python
  if [[ $HOSTTYPE == x86_64 ]] && have perl; then
    perl -e 'my $timex = "\0" x 208; my $state = syscall(159, $timex); exit 1 if $state < 0;
      print join(" ", $state, unpack("x40 l", $timex), unpack("x32 q", $timex)), "\n"' &&
      return 0
  fi
  for python in python3 python2 python /usr/libexec/platform-python; do
    have "$python" || continue
    "$python" -S -E -c 'import ctypes, struct, sys
timex = ctypes.create_string_buffer(208)
state = ctypes.CDLL(None).adjtimex(timex)
if state < 0: sys.exit(1)
print("%d %d %d" % ((state,) + struct.unpack_from("=i", timex, 40) +
  struct.unpack_from("=q", timex, 32)))' \
      2>/dev/null && return 0
  done
  return 1
}

# clock_source: sets REPLY to the time source. "local" is a server that uses its own clock. Sets lag
# to the seconds that chronyd has yet to slew, which `chronyc tracking` calls System time.
clock_source() {
  local answer fields
  REPLY="no NTP daemon"
  if have chronyc && answer=$(exec chronyc -c -n tracking 2>/dev/null) && [[ -n $answer ]]; then
    IFS=, read -ra fields <<<"$answer"
    [[ ! ${fields[4]-} =~ ^-?[0-9]+\.[0-9]+$ ]] || lag=${fields[4]}
    case ${fields[0]} in
      7F7F0101) REPLY=local ;;
      00000000 | '') REPLY="chronyd, no server yet" ;;
      *) REPLY="chronyd, ${fields[1]:-reference ${fields[0]}}, stratum ${fields[2]}" ;;
    esac
  elif have ntpq && answer=$(ntpq -n -c 'rv 0 stratum,refid' 2>/dev/null); then
    case $answer in
      *refid=127.127.1.*) REPLY=local ;;
      *refid=INIT* | *refid=STEP*) REPLY="ntpd, no server yet" ;;
      *) REPLY="ntpd, ${answer//$'\n'/ }" ;;
    esac
  fi
}
