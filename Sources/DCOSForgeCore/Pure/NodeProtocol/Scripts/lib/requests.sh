# shellcheck shell=bash disable=SC2154
# HTTP requests to DC/OS's own ports. Given: the arrays names, urls and bodies, alike in length; a
# body that is not empty is posted.

# send_requests: prints for each a record of that name with the answer.
send_requests() {
  local index name asked=() posted=()
  for index in "${!names[@]}"; do
    if [[ -z ${bodies[index]} ]]; then
      asked+=("${names[index]}" "${urls[index]}")
    else
      fetch "${names[index]}" 20 "${urls[index]}" -L --max-redirs 3 \
        -H 'Content-Type: application/json' -d "${bodies[index]}" &
      posted+=($!)
    fi
  done
  # The posts first: GET_MASTER vouches only for a list that comes after it.
  ((!${#posted[@]})) || wait "${posted[@]}"
  ((!${#asked[@]})) || fetch_each 20 40 "${asked[@]}"
  for name in "${names[@]}"; do
    json_fetched "$name" "$name" 33554432
  done
}
