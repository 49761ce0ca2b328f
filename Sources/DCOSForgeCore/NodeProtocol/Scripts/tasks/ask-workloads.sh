# shellcheck shell=bash disable=SC2154
# Reads the definitions of Marathon and Metronome. Given: the arrays names and urls. The bodies are
# printed in base64, because json_file replaces what is not ASCII.

make_work_folder

# In parallel, so that a service that hangs does not cost the other's response.
for index in "${!names[@]}"; do
  fetch "${names[index]}" 30 "${urls[index]}" -L --max-redirs 3 &
done
wait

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
finish
