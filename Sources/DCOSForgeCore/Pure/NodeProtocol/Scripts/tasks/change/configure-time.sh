# shellcheck shell=bash
# uses: survey time
# Configures the node's time servers. Restarts the time service only if something changed.
#
# Parameters: see time.sh.
# shellcheck disable=SC2154

# find_service: runs find_time_file and sets time_unit.
find_service() {
  find_time_file || return 1
  survey_units "${time_name}d.service" "$time_name.service"
  time_unit=$time_name.service
  [[ ${unit_load[${time_name}d.service]} != loaded ]] || time_unit=${time_name}d.service
}

main() {
  local text output
  if ! find_service; then
    printf 'neither chrony nor ntp is installed: installing chrony with yum\n' >&2
    output=$(yum -y install chrony 2>&1) || true
    end_of "$output"
    find_service ||
      die "neither chrony nor ntp is installed, and yum could not install chrony: $REPLY"
  fi
  text=$(new_configuration "$time_file" "$time_block")
  if [[ $(<"$time_file") != "$text" ]]; then
    [[ -e $time_file.before-dcosforge ]] || cp -a "$time_file" "$time_file.before-dcosforge"
    printf '%s\n' "$text" >"$time_file" || die "cannot write $time_file"
    restart_service "$time_file changed"
  elif ! unit_runs "$time_unit" || ! unit_starts "$time_unit"; then
    restart_service "$time_unit was ${unit_active[$time_unit]:-unknown}"
  else
    json time state satisfied unit "$time_unit" detail "$time_file"
  fi
  finish
}

# restart_service WHY: enables and restarts the time service, and prints the result with the reason.
restart_service() {
  local output=''
  unit_starts "$time_unit" || output=$(systemctl enable "$time_unit" 2>&1) ||
    die "cannot enable $time_unit: $output"
  output=$(systemctl restart "$time_unit" 2>&1) ||
    die "$time_unit failed to start: $output
$(journalctl -u "$time_unit" -n 5 --no-pager -o cat 2>/dev/null)"
  json time state fixed unit "$time_unit" detail "$1"
}

main
