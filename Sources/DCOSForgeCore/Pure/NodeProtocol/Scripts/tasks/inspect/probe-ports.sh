# shellcheck shell=bash disable=SC2154
# uses: capture background sockets
# Prints the TCP ports that accept a connection. Parameters: targets, each as ADDRESS/PORT.

make_work_folder
: >"$work/open"
# Each probe through Python takes about 10 MB.
if bash_has_sockets; then at_once=200; else at_once=32; fi

accepts() {
  if bash_has_sockets; then
    true <>"/dev/tcp/$1"
  else
    python_socket tcp "${1%/*}" "${1#*/}" 3 </dev/null
  fi
}

for ((first = 0; first < ${#targets[@]}; first += at_once)); do
  pids=()
  for target in "${targets[@]:first:at_once}"; do
    { accepts "$target" && printf '%s ' "$target" >>"$work/open"; } &>/dev/null &
    pids+=($!)
  done
  # Three seconds let TCP resend a lost SYN.
  tenths=30
  for pid in "${pids[@]}"; do
    while runs "$pid" && ((tenths)); do
      pause_for 0.1
      tenths=$((tenths - 1))
    done
    ! runs "$pid" || kill -9 "$pid"
  done
done 2>/dev/null
json ports open "$(<"$work/open")"
finish
