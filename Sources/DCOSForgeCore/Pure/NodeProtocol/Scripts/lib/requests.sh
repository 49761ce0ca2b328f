# shellcheck shell=bash disable=SC2154
# HTTP requests to DC/OS's own ports. Parameters: the parallel arrays names, urls and bodies. A
# request with a body is a POST.

# send_requests: prints each response as a record named after its request.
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
  # POSTs go first: the Mesos call GET_MASTER shows that the leader is ready, which vouches only for
  # lists that are fetched after it.
  ((!${#posted[@]})) || wait "${posted[@]}"
  ((!${#asked[@]})) || fetch_each 20 40 "${asked[@]}"
  for name in "${names[@]}"; do
    json_fetched "$name" "$name" 33554432
  done
}
