# shellcheck shell=bash disable=SC2154
# uses: capture
# Requests URLs of workloads, and prints the answers in their order. Parameters: urls, at_once,
# seconds, and limit (the bytes of a body, or 0 to drop it).

make_work_folder
for ((first = 0; first < ${#urls[@]}; first += at_once)); do
  batch=("${urls[@]:first:at_once}") pids=()
  for index in "${!batch[@]}"; do
    # A body may have no end. Marathon accepts any certificate too.
    ((limit)) || ln -sf /dev/null "$work/$index.body"
    fetch "$index" "$seconds" "${batch[index]}" --globoff --insecure &
    pids+=($!)
  done
  wait "${pids[@]}"
  for index in "${!batch[@]}"; do json_fetched answer "$index" "$limit"; done
done
finish
