# shellcheck shell=bash disable=SC2154
# uses: capture sockets background exhibitor
# Reads ZooKeeper on every master and Exhibitor on this one. Parameters: masters (an array).

# shellcheck disable=SC2034 # read by background.sh
limit=8
make_work_folder

# Exhibitor asks under the name localhost (`Checker.java`), and kills a server that it cannot reach.
ask_as_exhibitor() {
  ask_zookeeper localhost 0 mntr | grep -aE '^zk_(server_state|synced_followers)\s'
}

# The kernel's table of addresses; reading it starts no process.
IFS= read -r -d '' addresses </proc/net/fib_trie
own=''
for master in "${masters[@]}"; do
  start "$master" ask_zookeeper "$master"
  [[ $addresses =~ "|-- $master"$'\n'\ +'/32 host LOCAL' ]] && own=$master
done
# Allow Exhibitor more time, because it asks all masters itself before it answers.
# shellcheck disable=SC2034
limit=15
if [[ -n $own ]]; then
  start exhibitor fetch exhibitor 12 "http://$own:8181/exhibitor/v1/cluster/status"
  limit=8 start own ask_as_exhibitor
fi
while next_ended; do :; done

# A server rewrites this file whenever it joins a leader, or becomes one (Learner.java, Leader.java).
epoch_file=/var/lib/dcos/exhibitor/zookeeper/snapshot/version-2/currentEpoch settled=false
printf -v now '%(%s)T' -1
if [[ -e $epoch_file ]] && joined=$(exec stat -c %Y "$epoch_file") && ((now - joined >= 30)); then
  settled=true
fi
static=false followers='' text=''
read_small "$work/own"
[[ $text == *zk_server_state* ]] && has_static_backend && static=true
[[ ! $text =~ zk_synced_followers.([0-9]{1,2})$'\n' ]] || followers=$((10#${BASH_REMATCH[1]}))
json observer address "$own" settled: $settled static: $static followers: "$followers"
for master in "${masters[@]}"; do
  if [[ ${outcome[$master]-} == 69 ]]; then
    tail_of "$work/$master.error"
    die "${REPLY:-cannot write to $TMPDIR}" 69
  fi
  # ZooKeeper's response is about 300 bytes; a much longer one is from another service.
  REPLY='""'
  exceeds "$work/$master" 4096 || json_file "$work/$master" 4096
  text=$REPLY
  json_file "$work/$master.error" 300
  json zookeeper server "$master" status: "${outcome[$master]-124}" text: "$text" error: "$REPLY"
done
[[ -s $work/exhibitor.status ]] && json_fetched exhibitor exhibitor 65536
finish
