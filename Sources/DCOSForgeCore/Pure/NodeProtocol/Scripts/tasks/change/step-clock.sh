# shellcheck shell=bash disable=SC2154
# Steps the clock: chronyd and ntpd do so when they start, and only slew it later. Parameters: time
# (seconds since 1970 for a time server without a source, else empty).

[[ -z $time ]] || date -s "@$time" >/dev/null || die 'cannot set the clock'
for unit in {chronyd,chrony,ntpd,ntp}.service; do
  systemctl -q is-active "$unit" || systemctl -q is-enabled "$unit" 2>/dev/null || continue
  systemctl restart "$unit" || die "cannot restart $unit"
  json 'done' detail "restarted $unit"
  finish
  exit
done
die 'neither chronyd nor ntpd is enabled'
