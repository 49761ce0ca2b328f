# shellcheck shell=bash disable=SC2154
# uses: capture
# Asks the leading Mesos master for its agents, via this master. Parameters: address, query.

make_work_folder

# Other masters redirect to the leader. Until it has recovered its registry, the leader lists no
# agents (with status 200) and fails operator calls. So make an operator call first.
fetch master 10 "http://$address:5050/master/api/v1" -L --max-redirs 3 \
  -H 'Content-Type: application/json' -d '{"type":"GET_MASTER"}'
fetch slaves 25 "http://$address:5050/master/slaves$query" -L --max-redirs 3
json_fetched master master 65536
json_fetched slaves slaves 67108864
finish
