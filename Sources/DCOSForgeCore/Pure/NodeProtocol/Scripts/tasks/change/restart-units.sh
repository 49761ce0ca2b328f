# shellcheck shell=bash disable=SC2154
# Restarts services, and waits until they have started. Parameters: units.

for unit in "${units[@]}"; do
  systemctl restart "$unit" >&2 || die "could not restart $unit"
done
json 'done' detail "${units[*]}"
finish
