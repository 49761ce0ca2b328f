# shellcheck shell=bash disable=SC2154
# Reads journals and the log of a container. Parameters: the array units, container, lines, since,
# boot (0 or 1), own (1 to leave out systemd's messages), cursor, container_since, follow (0 or 1),
# seconds, limit (bytes).
#
# Prints the journal's own JSON objects, and a container's lines as they are: each begins with
# Docker's timestamp, so neither can be mistaken for a dcosforge record. Any other line is an error
# from journalctl or docker. Needs no temporary file.

# ended NAME STATUS: prints the exit status of one log source. Truncation is not an error.
ended() {
  # Truncated output may end in the middle of a line.
  printf '\n'
  json source name "$1" status: "$2"
}

# read_newest NAME LINES COMMAND...: prints the command's output, up to LINES and `limit` bytes. Each
# journal entry repeats its program's command line, which for a JVM would fill most of that.
read_newest() {
  local name=$1 count=$2 statuses
  shift 2
  timeout -k 1 "$seconds" "$@" </dev/null 2>&1 | head -n "$count" |
    sed -E '/^\{/s/("_CMDLINE" ?: ?")[^"\\]*(\\.[^"\\]*)*/\1/' | head -c "$limit"
  statuses=("${PIPESTATUS[@]}")
  # SIGPIPE (141) caused by the line count does not count as truncation.
  ((statuses[0] != 141)) || statuses[0]=${statuses[2]}
  ended "$name" "${statuses[0]}"
}

# follow_one NAME COMMAND...: streams the command's output. dd writes each read at once and counts
# reads, so a flood ends this call early and the next call continues it.
follow_one() {
  local name=$1 pid
  shift
  exec 3< <(
    printf '%s\n' "$BASHPID"
    exec timeout --foreground -k 1 "$seconds" "$@" </dev/null 2>&1
  )
  read -r pid <&3
  dd bs=16384 count=$((limit / 16384)) <&3 2>/dev/null
  kill "$pid" 2>/dev/null
  ended "$name" 0
}

printf -v now '%(%s)T' -1
json journal now: "$now"

if ((${#units[@]})); then
  words=(journalctl -q --no-pager --all -o json)
  for unit in "${units[@]}"; do
    if ((own)); then words+=("_SYSTEMD_UNIT=$unit"); else words+=(-u "$unit"); fi
  done
  [[ -z $since ]] || words+=("--since=$since")
  ((boot)) && words+=(-b)
  [[ -z $cursor ]] || words+=("--after-cursor=$cursor")
  if ((follow)); then
    follow_one journal "${words[@]}" -f --no-tail
  else
    # The newest first: the limits then cut off the oldest. Before systemd 245, -n with -r skips
    # the newest lines (systemd issue 1596).
    read_newest journal "${lines:-$limit}" "${words[@]}" -r
  fi
fi

if [[ -n $container ]]; then
  words=(docker logs --timestamps)
  [[ -z $container_since ]] || words+=(--since "$container_since")
  if ((follow)); then
    follow_one container "${words[@]}" -f -- "$container"
  else
    read_newest container "$limit" "${words[@]}" --tail "${lines:-20000}" -- "$container"
  fi
fi
finish
