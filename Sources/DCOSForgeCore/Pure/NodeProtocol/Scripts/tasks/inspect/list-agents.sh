# shellcheck shell=bash disable=SC2154
# Asks the leading Mesos master for its agents, beginning at this one. Given: address, query.

make_work_folder

# A master that does not lead redirects to the elected one. That one lists no agents, with status
# 200, until it has recovered its registry, and fails operator calls just as long: so a call first.
fetch master 10 "http://$address:5050/master/api/v1" -L --max-redirs 3 \
  -H 'Content-Type: application/json' -d '{"type":"GET_MASTER"}'
fetch slaves 25 "http://$address:5050/master/slaves$query" -L --max-redirs 3
json_fetched master master 65536
json_fetched slaves slaves 67108864
finish
