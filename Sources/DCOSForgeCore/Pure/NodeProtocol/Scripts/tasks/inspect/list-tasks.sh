# shellcheck shell=bash disable=SC2154
# uses: capture
# Asks the leading Mesos master for the tasks of some frameworks, via this master. Parameters:
# address, frameworks (their IDs).

make_work_folder
fetch tasks 40 "http://$address:5050/master/api/v1" -L --max-redirs 3 --fail \
  -H 'Content-Type: application/json' -d '{"type":"GET_TASKS"}'
# Mesos cannot filter this list, in which each of Marathon's tasks takes about 3 kB.
if [[ $(<"$work/tasks.status") == 0 ]]; then
  PATH=/opt/mesosphere/bin:$PATH python3 -BIS -c 'import json, sys
with open(sys.argv[1], encoding="utf-8", errors="replace") as file:
    lists = json.load(file)["get_tasks"]
for name, tasks in lists.items():
    lists[name] = [task for task in tasks if task["framework_id"]["value"] in sys.argv[2:]]
with open(sys.argv[1], "w") as file:
    file.write(json.dumps({"get_tasks": lists}))' "$work/tasks.body" "${frameworks[@]}" ||
    die 'cannot read the list of tasks'
fi
json_fetched tasks tasks 67108864
finish
