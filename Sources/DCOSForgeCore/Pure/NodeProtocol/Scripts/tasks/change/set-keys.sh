# shellcheck shell=bash
# shellcheck disable=SC2154
# Edits the authorized_keys of $account, and prints them. Parameters: own (the cluster's key in
# Base64; empty to only print), remove (other keys), fingerprints (of those that do not return),
# append (lines), during and after (the lines to record as added by dcosforge, during and after the
# edit).

# has_key LINE KEY...: whether a line of authorized_keys contains one of these Base64 keys.
has_key() {
  local key
  for key in "${@:2}"; do
    [[ "$1 " != *[[:space:]]"$key"[[:space:]]* ]] || return 0
  done
  return 1
}

# end_sessions: ends the logins that used a revoked key, because a tunnel can stay open for weeks.
# Only sshd's log tells which key a login used. This script's own login stays.
end_sessions() {
  local pid parent title user line matches=() pattern='^[^ ]+ [^ ]+ sshd[^ ]*\[([0-9]+)]: Accepted '
  local -A parents=() logins=()
  while read -r pid parent title user _; do
    parents[$pid]=$parent
    [[ $title != sshd*: || ${user%%@*} != "$account" ]] || matches+=("_PID=$pid")
  done < <(exec ps -e -o pid= -o ppid= -o args=)
  ((${#matches[@]})) || return 0
  # The last line wins, because process IDs are reused.
  while read -r line; do
    [[ ! $line =~ $pattern ]] || logins[${BASH_REMATCH[1]}]=${line##* }
  done < <(exec journalctl -b -q --no-pager -o short-iso "${matches[@]}")
  for ((pid = $$; pid > 1; pid = ${parents[$pid]-0})); do logins[$pid]=own; done
  for pid in "${matches[@]#*=}"; do
    line=${logins[$pid]-${logins[${parents[$pid]}]-none}}
    [[ " ${fingerprints[*]} " != *" $line "* ]] || kill "$pid"
  done
  return 0
}

edit() {
  local line text='' has_own='' offset=0 revoked=()
  find_key_file
  if [[ -f $key_file ]]; then
    while IFS= read -r line || [[ -n $line ]]; do
      if has_key "$line" "$own"; then
        text+=$line$'\n' has_own=yes
      elif [[ $line == \#* ]] || ! has_key "$line" ${remove[@]+"${remove[@]}"}; then
        text+=$line$'\n'
      else
        revoked+=("$offset")
      fi
      offset=$((offset + ${#line} + 1))
    done <"$key_file"
  fi
  [[ -n $has_own ]] ||
    die "$key_file lacks the cluster's key: make it a link to the file that sshd reads"
  if ! rewrite "$key_record" "$during" || ! rewrite "$key_file" "$text$append"; then
    # The disk may be full, so comment the revoked keys out in place, which needs no space. Recheck
    # each offset: `read` drops NUL bytes.
    for offset in ${revoked[@]+"${revoked[@]}"}; do
      line=$(tail -c "+$((offset + 1))" -- "$key_file" | head -n 1)
      ! has_key "$line" "${remove[@]}" || has_key "$line" "$own" ||
        printf '#' | dd of="$key_file" bs=1 seek="$offset" conv=notrunc,fsync 2>/dev/null
    done
    ((${#fingerprints[@]} == 0)) || end_sessions 2>/dev/null
    die "cannot write $key_file"
  fi
  ((${#fingerprints[@]} == 0)) || end_sessions 2>/dev/null
  rewrite "$key_record" "$after" || die "cannot write $key_record"
}

[[ -z $own ]] || edit
print_keys
finish
