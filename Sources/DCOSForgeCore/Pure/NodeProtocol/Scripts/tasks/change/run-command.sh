# shellcheck shell=bash disable=SC2154,SC2317
# Runs a command of the operator. Parameters: line, environment (NAME=VALUE), docker_packages.

unit=dcosforge-command

# Runs in the detached unit, so that a lost connection does not interrupt a package manager. The
# line is read from a file, because any user could read the arguments of bash.
run_command() {
  local status=0
  umask 022
  (cd /root && export "${environment[@]}" && exec bash "$state_folder/$unit.sh") || status=$?
  rm -f "$state_folder/$unit.sh"
  return $status
}

key=$(sha256sum <<<"$line")
join_detached "$key"
if ((!joined)); then
  mkdir -p "$state_folder" || die "cannot create $state_folder"
  # A node that an earlier release installed lacks the lock until the next `up`.
  if rpm -q "${docker_packages[0]}" &>/dev/null && ! fix_docker_lock; then
    die "cannot keep yum from replacing Docker: $problem"
  fi
  # The command and its output may hold secrets.
  umask 077
  # shellcheck disable=SC2034 # read by detached.sh
  is_secret=1
  printf '%s\n' "$line" >"$state_folder/$unit.sh" || die "cannot write to $state_folder"
  run_detached "$key" run_command environment is_secret run_command
fi
status=$REPLY state=failed
[[ $status != 0 ]] || state=succeeded
json_file "$state_folder/$unit.log"
json script state $state status: "$status" output: "$REPLY"
finish
