# shellcheck shell=bash disable=SC2154
# In the place of requests.sh, for bodies that must arrive byte for byte. Given: the arrays names
# and urls.

# send_requests: prints the bodies in base64, because json_file replaces what is not ASCII.
send_requests() {
  local index name room body size pids=()
  # In parallel, so that a service that hangs does not cost the other's response.
  for index in "${!names[@]}"; do
    fetch "${names[index]}" 30 "${urls[index]}" -L --max-redirs 3 &
    pids+=($!)
  done
  wait "${pids[@]}"

  # Bytes of all bodies; in base64 with escaped line feeds they stay below the task's 8 MiB.
  room=6000000
  for name in "${names[@]}"; do
    body=$work/$name.body
    if [[ -s $body ]]; then
      size=$(stat -c %s -- "$body")
      if ((size > room)); then
        keep "$name" 63 "the response of $size bytes exceeds the 6 MB limit for all definitions" ''
        : >"$body"
      else
        room=$((room - size))
        base64 <"$body" >"$work/encoded" || die 'cannot write to the temporary directory'
        mv -- "$work/encoded" "$body"
      fi
    fi
    json_fetched "$name" "$name" 8388608
  done
}
