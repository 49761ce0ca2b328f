# shellcheck shell=bash disable=SC2154
# uses: capture
# Like ask.sh, for responses that must arrive byte for byte. It prints the bodies in base64, because
# json_file replaces some bytes. Parameters: the arrays names and urls, and room (the limit for all
# bodies together, in bytes).

make_work_folder
pids=() limit=$((room / 1000000))
# In parallel, so that a hung service does not block the other responses.
for index in "${!names[@]}"; do
  fetch "${names[index]}" 60 "${urls[index]}" -L --max-redirs 3 &
  pids+=($!)
done
wait "${pids[@]}"

for name in "${names[@]}"; do
  body=$work/$name.body size=0
  [[ ! -s $body ]] || size=$(stat -c %s -- "$body")
  if ((size > room)); then
    keep "$name" 63 "$size bytes exceed the limit of $limit MB for all definitions" ''
    size=0
  fi
  room=$((room - size))
  # The body does not pass through the shell, which is slow with large strings.
  record=$(json_fetched "$name" "$name" 0)
  printf '%s"text":"' "${record%%'"text":""'*}"
  ((!size)) || base64 -w 0 <"$body" || die "cannot read $body"
  printf '"%s\n' "${record#*'"text":""'}"
done
finish
