# shellcheck shell=bash disable=SC2154
# Probes TCP ports of other nodes, each target as ADDRESS/PORT. Parameters: work, address, and
# paths_limit (the deadline, in seconds since the script began). Needs background.sh and sockets.sh.
#
# All probes append "/TARGET: RESULT" to one file, which is also the form of bash's own errors.

# find_mtu: sets mtu to that of the interface in the node's own subnet, and padding to as many bytes.
find_mtu() {
  local a b c d own name network mask
  IFS=. read -r a b c d <<<"$address"
  # The table has addresses in the byte order of x86.
  own=$((d << 24 | c << 16 | b << 8 | a)) mtu=1500
  while read -r name network _ _ _ _ _ mask _; do
    [[ $name != Iface && $mask != 00000000 ]] || continue
    (((own & 16#$mask) == 16#$network)) || continue
    read -r mtu 2>/dev/null <"/sys/class/net/$name/mtu"
  done </proc/net/route
  ((mtu >= 68 && mtu <= 9216)) || mtu=1500
  printf -v padding "%0${mtu}d" 0
}

# The requests that test a path's MTU. Mesos repeats the parameter jsonp in its response, so the
# large one makes a full-size packet pass in each direction. Mesos does not log them
# (src/version/version.cpp).
small_request=$'GET /version HTTP/1.0\r\n\r\n'
large_request() { printf 'GET /version?jsonp=%s HTTP/1.0\r\n\r\n' "$padding"; }

# exchange_large TARGET: sends the large request on descriptor 3. Requires bash_has_sockets.
#
# A slow server is slow with small requests too, so packets count as lost only if two later small
# requests overtake the large one.
exchange_large() {
  local round reply seconds=0.6
  ((paths_limit < 20)) || seconds=1.2
  large_request >&3 || return
  for round in 1 2 3; do
    read_within "$seconds" -d '' -n 16384 reply <&3
    if (($? <= 128)) || [[ $round != 1 && -n $reply ]]; then
      echo "/$1 is whole"
      return
    fi
    ((round < 3)) || break
    {
      printf %s "$small_request" >&4 && read_within 2 -d '' -n 4096 reply <&4
      [[ $reply == HTTP* ]] || return
    } 4<>"/dev/tcp/$1" || return
  done
  read -r -t 0 <&3 || echo "/$1 loses large packets"
}

# exchange_large_by_python TARGET: like exchange_large; call it once a small request has succeeded.
exchange_large_by_python() {
  local pending socket=(python_socket tcp "${1%/*}" "${1#*/}")
  large_request | "${socket[@]}" 2 >/dev/null
  (($? == 142)) || return
  large_request | "${socket[@]}" 4 >/dev/null &
  pending=$!
  for _ in 1 2; do
    sleep 0.6
    printf %s "$small_request" | "${socket[@]}" 1 >/dev/null && runs $pending || return
  done
  wait $pending
  (($? != 142)) || echo "/$1 loses large packets"
}

# knock TARGET: connects and closes.
#
# Only ports whose protocol is known are sent a request or held open, because ZooKeeper's election
# port 3888 accepts one connection at a time and takes any bytes for a server ID.
knock() {
  local request='' reply=''
  case $1 in
    */2181) request=srvr ;;
    */505[01] | */15[12]01) request=$small_request ;;
  esac
  if ((bash_has_sockets)); then
    {
      echo "/$1: open"
      [[ -n $request ]] || return 0
      if [[ $1 == */505[01] ]]; then
        exchange_large "$1" 2>/dev/null
      else
        printf %s "$request" >&3 && read_within 2 -d '' -n 4096 reply <&3
      fi
    } 3<>"/dev/tcp/$1"
  else
    reply=$(printf %s "$request" | python_socket tcp "${1%/*}" "${1#*/}" 3 2>&1)
    case $? in
      0 | 142) echo "/$1: open" ;;
      124) echo "/$1: timed out" ;;
      *) echo "/$1: ${reply##*$'\n'}" ;;
    esac
    [[ $1 != */505[01] || $reply != HTTP* ]] || exchange_large_by_python "$1" 2>/dev/null
  fi
  case $reply in
    *'Mode: follower'*) echo "/$1 is a follower" ;;
    *Mode:*) echo "/$1 is the leader" ;;
    *'not currently serving'*) echo "/$1 is looking" ;;
  esac
}

read_knocks() { IFS= read -r -d '' knocks <"$work/knocks"; }

# knock_in_turn TARGET...: probes the targets in one process, until one stalls or time runs out.
knock_in_turn() {
  local target ended before rounds=2 seconds=0.7
  # A long limit implies a slow node, where one process per target is most expensive.
  ((paths_limit < 20)) || rounds=4 seconds=2
  exec {ended}< <(for target; do knock "$target"; done 5>&1 &>>"$work/knocks")
  while ((rounds--)); do
    before=$knocks
    read_within "$seconds" -u "$ended"
    (($? > 128)) || return 0
    read_knocks
    [[ $knocks != "$before" ]] || break
  done
  kill -9 $!
}

# knock_all TARGET...: prints a record for each unreachable target. Silent targets are retried in
# parallel, for long enough that TCP resends its SYN.
knock_all() {
  local target pid pids=() failed=()
  local tenths=$((!bash_has_sockets ? 100 : paths_limit < 20 ? 25 : 45))
  ((!bash_has_sockets)) || knock_in_turn "$@"
  read_knocks
  for target; do
    # An open port is not enough for ZooKeeper and Mesos: they must also have answered.
    [[ $target != */2181 && $target != */505[01] && $knocks == *"/$target: open"* ]] && continue
    [[ $knocks != *"/$target is "* ]] || continue
    failed+=("$target")
    [[ $knocks != *"/$target: Connection refused"* ]] || continue
    # Run at most 32 Python probes at once, because each takes about 10 MB.
    ((bash_has_sockets || ${#pids[@]} < 32)) || wait "${pids[${#pids[@]} - 32]}"
    ((SECONDS < paths_limit)) || continue
    knock "$target" &>>"$work/knocks" &
    pids+=($!)
  done
  for pid in ${pids[@]+"${pids[@]}"}; do
    while runs "$pid" && ((tenths && SECONDS < paths_limit)); do
      pause_for 0.1
      tenths=$((tenths - 1))
    done
    ! runs "$pid" || kill -9 "$pid"
  done
  ((!${#pids[@]})) || read_knocks
  for target in ${failed[@]+"${failed[@]}"}; do
    print_knock "$target" $((bash_has_sockets && tenths <= 10 ? 124 : 125))
  done
}

# print_knock TARGET STATUS: prints the target's last failure, or STATUS if it has no result.
print_knock() {
  local status=$2 error='' last=".*/$1: ([[:print:]]*)"
  if [[ $knocks == *"/$1 loses large packets"* && $knocks != *"/$1 is whole"* ]]; then
    status=90 error="MTU $mtu"
  elif [[ $knocks == *"/$1: open"* ]]; then
    return 0
  elif [[ $knocks == *"/$1: Connection refused"* ]]; then
    # A refusal is normal here: only the leaders of ZooKeeper, Marathon and Metronome listen.
    [[ $1 != */2888 && $1 != */15[12]01 ]] || return 0
    status=1 error='Connection refused'
  elif [[ $knocks =~ $last ]]; then
    status=1 error=${BASH_REMATCH[1]}
    [[ $error != 'timed out' ]] || status=124 error=''
    [[ $error != *python3* ]] || status=69
  fi
  json knock server "${1%/*}" port: "${1#*/}" status: "$status" error "$error"
}

# knock_quorum_ports ADDRESS...: probes ZooKeeper's port 2888 where needed. The leader logs an error
# for each connection to it, and a serving follower proves that path anyway. So ask each server for
# its mode first. A server that is slow to answer is probed.
knock_quorum_ports() {
  local peer ports=() client=/2181
  knock_all "$address$client" "${@/%/$client}"
  for peer; do
    [[ $knocks == *"/$peer/2181: open"* ]] || continue
    [[ $knocks == *"/$peer/2181 is the leader"* && $knocks != *"/$address/2181 is looking"* ]] ||
      ports+=("$peer/2888")
  done
  ((!${#ports[@]})) || knock_all "${ports[@]}"
}

# check_paths ADDRESS/PORT...: tries to connect to each, and prints those that fail.
check_paths() {
  local target others=() servers=() bash_has_sockets=0 quorum='' knocks='' mtu padding
  # On a full file system, every probe would seem to time out.
  echo >"$work/knocks" || return
  trap '' PIPE
  find_mtu
  ! bash_has_sockets || bash_has_sockets=1
  for target; do
    case $target in
      */2888) servers+=("${target%/*}") ;;
      */2181) [[ " $* " == *" ${target%/*}/2888 "* ]] || others+=("$target") ;;
      *) others+=("$target") ;;
    esac
  done
  if ((${#servers[@]})); then
    knock_quorum_ports "${servers[@]}" &
    quorum=$!
  fi
  ((!${#others[@]})) || knock_all "${others[@]}"
  [[ -z $quorum ]] || wait "$quorum"
  return 0
}
