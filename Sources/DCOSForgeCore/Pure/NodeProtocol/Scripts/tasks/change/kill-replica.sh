# shellcheck shell=bash disable=SC2154
# uses: capture
# Asks Marathon to kill a task, or a pod's instance. Parameters: url.

make_work_folder
fetch kill 15 "$url" -X DELETE
json_fetched kill kill 0
finish
