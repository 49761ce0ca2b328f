# shellcheck shell=bash
# shellcheck disable=SC2154
# uses: settings keys
# Edits the authorized_keys of $account, and prints them. Parameters: own (the cluster's key in
# Base64; empty to only print), own_lines (to replace its lines), remove (other keys), append
# (lines), ending (the fingerprints of the keys whose sessions end), during and after (the lines to
# record as added by dcosforge, during and after the edit).

declare -A fates=()
for key in ${remove[@]+"${remove[@]}"}; do fates[$key]=remove; done
[[ -z $own ]] || fates[$own]=own

# find_fate LINE: sets REPLY to `own`, `remove` or nothing, by the key in that line.
find_fate() {
  local word
  REPLY=''
  [[ $1 != \#* ]] || return 0
  for word in ${1//$'\r'/ }; do
    [[ $word != AAAA* || $REPLY == own ]] || REPLY=${fates[$word]-$REPLY}
  done
}

# end_sessions: ends the account's logins that are not known to have used a key that stays, because
# a tunnel can outlast its line in sshd's log. This script's own login stays.
end_sessions() {
  local pid parent title user line matches=() pattern='^[^ ]+ [^ ]+ sshd[^ ]*\[([0-9]+)]: Accepted '
  local -A parents=() logins=() ends=([unknown]=yes)
  ((${#ending[@]})) || return 0
  for line in "${ending[@]}"; do ends[$line]=yes; done
  while read -r pid parent title user _; do
    parents[$pid]=$parent
    [[ $title != sshd*: || ${user%%@*} != "$account" ]] || matches+=("_PID=$pid")
  done < <(exec ps -e -o pid= -o ppid= -o args=)
  ((${#matches[@]})) || return 0
  # The last line wins, because process IDs are reused.
  while read -r line; do
    [[ ! $line =~ $pattern ]] || logins[${BASH_REMATCH[1]}]=${line##* }
  done < <(exec journalctl -b -q --no-pager -o short-iso "${matches[@]}")
  # The listener is an ancestor too, but it is the parent of every login.
  for ((pid = $$; pid > 1; pid = ${parents[$pid]-0})); do
    [[ " ${matches[*]} " != *" _PID=$pid "* ]] || logins[$pid]=own
  done
  for pid in "${matches[@]#*=}"; do
    line=${logins[$pid]-${logins[${parents[$pid]}]-unknown}}
    [[ -z ${ends[$line]-} ]] || kill "$pid"
  done
  return 0
}

edit() {
  local line text='' has_own='' offset=0 revoked=() REPLY
  find_key_file
  if [[ -f $key_file ]]; then
    while IFS= read -r line || [[ -n $line ]]; do
      find_fate "$line"
      case $REPLY in
        own)
          if [[ -z $own_lines ]]; then
            text+=$line$'\n'
          elif [[ -z $has_own ]]; then
            text+=$own_lines
          fi
          has_own=yes
          ;;
        remove) revoked+=("$offset") ;;
        *) text+=$line$'\n' ;;
      esac
      offset=$((offset + ${#line} + 1))
    done <"$key_file"
  fi
  [[ -n $has_own ]] ||
    die "$key_file lacks the cluster's key: make it a link to the file that sshd reads"
  if ! rewrite "$key_record" "$during" || ! rewrite "$key_file" "$text$append"; then
    # The disk may be full, so comment the revoked keys out in place, which needs no space. Recheck
    # each offset: `read` drops NUL bytes.
    for offset in ${revoked[@]+"${revoked[@]}"}; do
      find_fate "$(tail -c "+$((offset + 1))" -- "$key_file" | head -n 1)"
      [[ $REPLY != remove ]] ||
        printf '#' | dd of="$key_file" bs=1 seek="$offset" conv=notrunc,fsync 2>/dev/null
    done
    end_sessions 2>/dev/null
    die "cannot write $key_file"
  fi
  end_sessions 2>/dev/null
  rewrite "$key_record" "$after" || die "cannot write $key_record"
}

set -f
[[ -z $own ]] || edit
print_keys
finish
