# shellcheck shell=bash
# Pings all peers in parallel, with small packets and with large ones that must not be fragmented.
# Prints which were answered, and each peer's MAC address.
#
# Parameters: peers (addresses), large (the payload of a large packet, in bytes).
# shellcheck disable=SC2154

# answers PEER BYTES: sets REPLY to whether any of three pings is answered.
answers() {
  REPLY=false
  ! ping -n -q -c 3 -i 0.3 -W 2 -M 'do' -s "$2" "$1" >/dev/null 2>&1 || REPLY=true
}

look_at() {
  local small whole address hardware='' REPLY
  answers "$1" 56
  small=$REPLY
  answers "$1" "$large"
  whole=$REPLY
  while read -r address _ _ REPLY _; do
    [[ $address != "$1" ]] || hardware=$REPLY
  done </proc/net/arp
  json peer address "$1" small: "$small" large: "$whole" hardware "$hardware"
}

have ping || die "ping is not installed"
for peer in ${peers[@]+"${peers[@]}"}; do
  look_at "$peer" &
done
wait
finish
