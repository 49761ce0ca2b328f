# shellcheck shell=bash disable=SC2154
# Runs commands in parallel, each with its own output file, and kills those that time out: a hung
# mount or daemon must not block the other results. Parameters: work (a directory) and limit (the
# deadline for commands started from then on, in seconds since the script began).

# A descriptor that never has data, so reading it with a timeout sleeps without starting a process.
exec {never}<> <(:)
declare -A process=() outcome=() deadline=()
# The polling interval, in hundredths of a second.
pause=0

bash_release=$((BASH_VERSINFO[0] * 100 + BASH_VERSINFO[1]))

# read_within SECONDS ARGUMENT...: `read` with a timeout. Before 4.4, bash removes its SIGALRM
# handler before it stops the timer, so the signal can kill the shell unless it is trapped
# (builtins/read.def). The trap is set at each call, because a subshell does not inherit it.
read_within() {
  ((bash_release >= 404)) || trap : ALRM
  read -r -t "$@"
}

# pause_for SECONDS: sleeps, with `read` to save a process. Before bash 4.3 it runs `sleep`, because
# a `read` that times out can lose the status of a child.
pause_for() {
  if ((bash_release < 403)); then sleep "$1"; else read_within "$1" -u "$never"; fi
}

# start NAME COMMAND...: runs it in the background, with output in $work/NAME and $work/NAME.error.
start() {
  local name=$1
  shift
  "$@" >"$work/$name" 2>"$work/$name.error" </dev/null &
  process[$name]=$!
  deadline[$name]=$limit
}

# runs PID: whether a child is running. Bash sometimes misses an exit during a `read` with a
# timeout; the child stays a zombie, which `kill -0` reports as alive.
runs() {
  local line
  { read -r line <"/proc/$1/stat"; } 2>/dev/null && [[ ${line##*) } != Z* ]]
}

# next_ended: sets REPLY to the name of a command that has exited since the last call (its status is
# outcome[REPLY]), or sleeps and leaves REPLY empty. Kills overdue commands. Fails if none is left.
next_ended() {
  local name
  for name in "${!process[@]}"; do
    if ! runs "${process[$name]}"; then
      wait "${process[$name]}"
      # shellcheck disable=SC2034 # read by the task files
      outcome[$name]=$?
      unset "process[$name]"
      REPLY=$name
      return 0
    elif ((SECONDS >= deadline[$name])); then
      kill -9 "${process[$name]}" 2>/dev/null
      unset "process[$name]"
    fi
  done
  REPLY=''
  ((${#process[@]})) || return 1
  # Back off: on a slow node, polling takes CPU time from the commands.
  ((pause += pause < 30 ? 3 : 0))
  printf -v name 0.%02d "$pause"
  pause_for "$name"
  return 0
}

# ask_zookeeper ADDRESS [SECONDS [WORD]]: sends `srvr`, as DC/OS does, or WORD; waits at least
# SECONDS if the limit allows. Exit statuses are those of python_socket.
ask_zookeeper() {
  local line status=0 patience=$((limit > 15 ? limit / 3 : limit > 8 ? 5 : limit / 2 + 1))
  ((${2:-0} > limit || ${2:-0} < patience)) || patience=$2
  if ! bash_has_sockets; then
    printf %s "${3:-srvr}" | python_socket tcp "$1" 2181 "$patience"
    return
  fi
  exec 3<>"/dev/tcp/$1/2181" || return 1
  printf %s "${3:-srvr}" >&3
  while line='' && IFS= read_within "$patience" line <&3 || { status=$?; false; }; do
    printf '%s\n' "$line" || return 69
  done
  # The last line may have no newline.
  [[ -z $line ]] || printf '%s\n' "$line"
  ((status <= 128)) || return "$status"
}
