# shellcheck shell=bash disable=SC2154
# Verifies how far DC/OS's start-up has come on this node. Each condition of StartupPrompt.swift is
# a function here, which fails if it cannot tell. Parameters: masters (an array).

forwarders=(198.51.100.1 198.51.100.2 198.51.100.3)
exhibitor=http://127.0.0.1:8181/exhibitor/v1/cluster

# look: reads each unit's ACTIVE/SUB into `states`, and forgets the answers of the previous look.
declare -A states=() answers=()
look() {
  local words
  states=() answers=() listeners='' summary=''
  while read -ra words; do
    ((${#words[@]} > 3)) || continue
    # A failed unit has a bullet before its name.
    [[ ${words[0]} == *.* ]] || words=("${words[@]:1}")
    states[${words[0]}]=${words[2]}/${words[3]-}
  done < <(exec systemctl list-units --all --full --no-legend --no-pager 'dcos-*' docker.service)
}

# holds FUNCTION[=ARGUMENT]...: whether all of these conditions do. Each is verified once per look.
holds() {
  local condition
  for condition; do
    if [[ -z ${answers[$condition]-} ]]; then
      "${condition%%=*}" "${condition#*=}" >/dev/null 2>&1
      answers[$condition]=$?
    fi
    [[ ${answers[$condition]} == 0 ]] || return 1
  done
}

get() { curl -q -fsS -m 2 --noproxy '*' -- "$1"; }

# get_json URL: sets REPLY to a small response, without its spaces.
get_json() { REPLY=$(get "$1") && ((${#REPLY} < 8192)) && REPLY=${REPLY// /}; }

# read_uptime: sets `uptime` in milliseconds.
read_uptime() {
  read -r uptime _ </proc/uptime
  uptime=$((10#${uptime/./} * 10))
}

# show UNIT PROPERTY,...: reads the properties into `shown`, and sets `uptime`.
declare -A shown=()
show() {
  local key value
  shown=()
  while IFS='=' read -r key value; do
    shown[$key]=$value
  done < <(exec systemctl show -p "$2" "$1")
  read_uptime
}

is_active() { [[ ${states[$1]-} == active/* ]]; }

is_socket() { [[ -S $1 ]]; }

# listens PORT: 0 if something does, 1 if nothing does, and 2 if that is unknown.
listens() {
  [[ -n $listeners ]] || listeners=$(exec ss -lnt) || return 2
  [[ $listeners == *":$1 "* ]]
}

# shellcheck disable=SC2016 # the inner shell expands them
accepts() { bash_has_sockets && timeout 1 bash -c ': <>"/dev/tcp/$0/$1"' "$1" "$2"; }

master_listens() {
  local master
  for master in "${masters[@]}"; do
    ! accepts "$master" "$1" || return 0
  done
  return 1
}

clock_is_synchronized() { [[ $(clock_brief=1 read_clock) == *'"synchronised":true'* ]]; }

zookeeper_is_down() {
  listens 2181
  (($? == 1))
}

zookeeper_serves() { [[ $(limit=2 ask_zookeeper "$1") == *$'\nMode: '* ]]; }

ensemble_is_static() { ((${#masters[@]} > 1)) && has_static_backend; }

# The first poll comes 30 s after Exhibitor has loaded, which takes longer than ZooKeeper needs to
# listen. In DC/OS 2.2 the unit is `start-post` until then.
exhibitor_is_latent() {
  local unit=dcos-exhibitor.service started
  case ${states[$unit]-} in active/running | activating/start-post) ;; *) return 1 ;; esac
  listens 8181 && get_json "$exhibitor/state" || return 1
  [[ $REPLY == *'"state":0'* && $REPLY == *'"restarts":true'* ]] || return 1
  show $unit ExecMainStartTimestampMonotonic
  started=${shown[ExecMainStartTimestampMonotonic]-}
  [[ $started =~ ^[1-9][0-9]*$ ]] && ((uptime - started / 1000 < 25000))
}

# ZooKeeper 3.4 writes its first snapshot only after 50,000 transactions.
has_data_or_peers_serve() {
  local data=/var/lib/dcos/exhibitor/zookeeper file master serving=0
  for file in "$data"/snapshot/version-2/snapshot.* "$data"/transactions/version-2/log.*; do
    [[ ! -e $file ]] || return 0
  done
  for master in "${masters[@]}"; do
    ! { accepts "$master" 2181 && zookeeper_serves "$master"; } || serving=$((serving + 1))
  done
  ((serving == ${#masters[@]} - 1))
}

# The rule of `wait` in dcos_internal_utils/exhibitor.py, up to DC/OS 2.1.0.
exhibitor_reports() {
  local serving leaders
  get_json "$exhibitor/status" || return 1
  serving=${REPLY//\"code\":3/@} leaders=${REPLY//\"isLeader\":true/@}
  serving=${serving//[!@]/} leaders=${leaders//[!@]/}
  ((${#serving} >= $1 && ${#leaders} == 1))
}

# The test of gen_resolvconf.py. The eighth byte of a response is its number of records.
forwarder_answers() {
  local address bytes
  bash_has_sockets || return 1
  for address in "${forwarders[@]}"; do
    bytes=$(
      exec 3<>"/dev/udp/$address/53" &&
        printf 'dc\1\0\0\1\0\0\0\0\0\0\5ready\7spartan\0\0\1\0\1' >&3 &&
        exec timeout 1 od -An -tu1 -N8 <&3
    ) && [[ $bytes =~ \ [1-9][0-9]*$ ]] || return 1
  done
}

bypasses_forwarder() {
  local text=''
  IFS= read -r -d '' text </etc/resolv.conf
  [[ $text != *'nameserver 198.51.100.'* ]]
}

resolves() { is_active dcos-net.service && ! bypasses_forwarder && timeout 1 getent ahostsv4 "$1"; }

read_summary() {
  [[ -n $summary ]] ||
    { holds resolves=leader.mesos && summary=$(get http://leader.mesos:5050/master/state-summary); }
}

# Mesos-DNS answers for an unknown name with one entry of empty strings.
marathon_lacks_name() {
  get_json http://127.0.0.1:8123/v1/hosts/marathon.mesos && [[ $REPLY != *'"ip":"'[0-9]* ]] &&
    read_summary && [[ $summary == *'"name":"marathon"'* ]]
}

no_task_runs() { read_summary && [[ ! $summary =~ \"TASK_(STARTING|RUNNING)\":[1-9] ]]; }
