# shellcheck shell=bash
# Sends each peer small packets, and large ones that must not be cut, all at once; prints what came
# back and whose hardware address it was.
#
# Values from the caller: peers (addresses), large (bytes that a large packet carries).
# shellcheck disable=SC2154

# answers PEER BYTES: whether one of three packets comes back.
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
