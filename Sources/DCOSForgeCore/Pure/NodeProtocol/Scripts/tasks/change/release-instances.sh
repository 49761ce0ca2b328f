# shellcheck shell=bash disable=SC2154
# uses: capture
# Makes Marathon forget instances and their persistent volumes, then lists its tasks and pods.
# Parameters: url (Marathon's), and the arrays tasks (IDs) and pods (paths of instances).

make_work_folder

# Ignore the responses, and let the lists below show the result: Marathon 1.6 and 1.7 forget an
# unreachable instance at once, but respond only when they see it end (TaskKiller.scala).
calls=()
for id in ${tasks[@]+"${tasks[@]}"}; do
  fetch release 5 "$url/v2/tasks/delete?wipe=true" \
    -H 'Content-Type: application/json' -d "{\"ids\":[\"$id\"]}" &
  calls+=($!)
done
for path in ${pods[@]+"${pods[@]}"}; do
  fetch release 5 "$url$path?wipe=true" -X DELETE &
  calls+=($!)
done
((!${#calls[@]})) || wait "${calls[@]}"

fetch tasks 15 "$url/v2/tasks" &
fetch pods 15 "$url/v2/pods/::status"
wait $!
# With their quotes escaped, both still fit into the output limit of 8 MiB.
json_fetched tasks tasks 4194304
json_fetched pods pods 2097152
finish
