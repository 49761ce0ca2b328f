# shellcheck shell=bash disable=SC2154,SC2317
# uses: capture dcos detached once fixes docker-lock
# Runs a command of the operator. Parameters: line, docker_packages, and those of once.sh.

# shellcheck disable=SC2034 # read by once.sh
success_mark=$state_folder/$unit.$id.done

# The line is read from a file, because any user could read the arguments of bash.
start_command() {
  # A node that an earlier release installed lacks the lock until the next `up`.
  if rpm -q "${docker_packages[0]}" &>/dev/null && ! fix_docker_lock; then
    die "cannot keep yum from replacing Docker: $problem"
  fi
  rm -f "$state_folder/$unit".*.done
  umask 077
  printf '%s\n' "$line" >"$state_folder/$unit.sh" || die "cannot write to $state_folder"
  start_once bash "$state_folder/$unit.sh"
}

run_once start_command
