# shellcheck shell=bash disable=SC2154
# Reruns the services whose last scheduled run failed. Parameters: the array units.

for unit in "${units[@]}"; do
  systemctl start --no-block "$unit" || die "cannot start $unit"
done
json 'done' detail ''
finish
