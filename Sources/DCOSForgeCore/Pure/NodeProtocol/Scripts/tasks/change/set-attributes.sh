# shellcheck shell=bash disable=SC2154,SC2317
# uses: dcos mesos attributes settings
# Changes the attributes of a Mesos agent. Parameters: part (runs the function part_PART), unit (the
# agent's), text (the new MESOS_ATTRIBUTES), zone (the new fault domain zone, or empty).

# Stop and start the agent's socket unit too. From DC/OS 2.1 on, an executor that reconnects starts
# the agent through it, which also cancels a stop job (socket_enter_running in systemd 219).
units=("$unit")
! has_unit "${unit%.service}.socket" || units=("${unit%.service}.socket" "$unit")

write_attributes() {
  local others=''
  if [[ -e $attributes_file ]]; then
    others=$(sed '/^[[:blank:]]*MESOS_ATTRIBUTES[[:blank:]]*=/d' "$attributes_file") || return
  fi
  # The empty line guards against a last line that ends in a backslash.
  [[ -z $others ]] || others+=$'\n\n'
  rewrite "$attributes_file" "${others}MESOS_ATTRIBUTES='$text'"$'\n'
}

write_zone() {
  local content old="\"zone\":{\"name\":\"$configured_zone\"" new="\"zone\":{\"name\":\"$zone\""
  content=$(<"$zone_file") && rewrite "$zone_file" "${content/"$old"/$new}"$'\n'
}

start_agent() {
  [[ ! -e $zone_file ]] || systemctl daemon-reload
  systemctl start --no-block "${units[@]}"
}

# On SIGUSR1 the agent unregisters, shuts its executors down and exits (Slave::signaled). Stopping
# the unit at once, as DC/OS's "Updating Nodes" does, could cut that short.
shut_down_agent() {
  local pid tries
  pid=$(systemctl show -p MainPID "$unit")
  pid=${pid#MainPID=}
  [[ $pid == [1-9]* ]] && kill -USR1 "$pid" || return 0
  for ((tries = 0; tries < 240; tries++)); do
    kill -0 "$pid" 2>/dev/null || return 0
    sleep 0.5
  done
}

part_begin() {
  keep_file attributes-pending "$text"
  sync && start_agent
}

# Restarts the agent with added attributes. Its socket unit stays up, so executors can reconnect.
part_extend() {
  write_attributes && sync && systemctl restart "$unit"
}

# Remove the agent ID first: with it, the agent would exit on the new values at every start.
# Reservations and persistent volumes are checkpointed elsewhere, in meta/resources, and stay.
part_replace() {
  trap start_agent EXIT
  shut_down_agent
  systemctl stop "${units[@]}" || return
  find_agent_work_dir
  rm -f "$REPLY/meta/slaves/latest" && sync && write_attributes || return
  [[ -z $zone ]] || write_zone || return
  sync
}

part_end() {
  keep_file attributes-applied "$text"
  rm -f "$state_folder/attributes-pending" && sync
}

# If dcosforge is killed, this script continues, and the next run waits for its lock.
trap '' HUP PIPE
{ mkdir -p "$state_folder" && exec 9<"$state_folder" && flock 9; } ||
  die "cannot lock $state_folder"
find_attributes "$unit"
[[ $configured$text != *[\'\"\\$'\n']* ]] ||
  die "write MESOS_ATTRIBUTES in $attributes_file on one line, without escapes or inner quotes"
"part_$part" || exit
json 'done' detail ''
finish
