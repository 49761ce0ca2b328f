# shellcheck shell=bash
# shellcheck disable=SC2154
# Edits the authorized_keys of $account, and prints them. Parameters: own (the cluster's key in
# Base64; empty to only print), remove (other keys), append (lines), during and after (the lines to
# record as added by dcosforge, during and after the edit).

# has_key LINE KEY...: whether a line of authorized_keys contains one of these Base64 keys.
has_key() {
  local key
  for key in "${@:2}"; do
    [[ "$1 " != *[[:space:]]"$key"[[:space:]]* ]] || return 0
  done
  return 1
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
    die "cannot write $key_file"
  fi
  rewrite "$key_record" "$after" || die "cannot write $key_record"
}

[[ -z $own ]] || edit
print_keys
finish
