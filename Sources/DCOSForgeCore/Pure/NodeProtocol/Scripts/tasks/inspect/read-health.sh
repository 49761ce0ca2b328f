# shellcheck shell=bash disable=SC2154
# uses: capture background dcos active docker mesos kernel-clock sockets paths units disks filter
# uses: keys
# Reads the health of this node and its DC/OS components. Parameters: address, member (1 for masters
# and agents), zookeeper (1 to ask it), neighbours (1 to print them), limit (seconds for
# everything), runs_checks (1 to run DC/OS's own checks in any case), pings_peers (1 to do so), and
# the arrays peers (the other masters' addresses), targets (each ADDRESS/PORT to connect to), units
# (in addition to DC/OS's), timed_units (others whose age is printed), paths (what DC/OS writes to),
# resolvers (the name servers that DC/OS asks for other names), and the parallel arrays probe_names,
# probe_urls, probe_accepts (a media type, or empty) and probe_fields (`all`, `none`, `leader` for
# all of a probe that only the Mesos leader makes, or a regular expression for the names of the
# fields to keep). After hang_seconds without a response, a service counts as hung. The keys of
# `account` are printed unless it is empty.
#
# Everything runs in the background and into files, and starts as few programs as it can. This
# process prints each part as soon as it has ended, so that a slow one does not block the others. A
# part that times out is killed and has no record.

# print_outcome NAME [KEY VALUE]...: prints a command's result. The record is named after NAME, up
# to its first dot.
print_outcome() {
  local name=$1 bytes=1048576 text REPLY
  shift
  if exceeds "$work/$name" "$bytes"; then
    json "${name%%.*}" status: 63 text '' error "the output is larger than $bytes bytes" "$@"
    return
  fi
  json_file "$work/$name" "$bytes"
  text=$REPLY
  json_file "$work/$name.error" 300
  json "${name%%.*}" status: "${outcome[$name]}" text: "$text" error: "$REPLY" "$@"
}

# print_part NAME: prints a finished command's result, and starts any follow-up.
print_part() {
  local text index
  case $1 in
    probes)
      print_probes
      # If the shared curl failed, retry each remaining probe separately.
      for index in "${!probe_names[@]}"; do ask_alone "$index"; done
      ;;
    probes.*) print_probes ;;
    clock)
      IFS= read -r text <"$work/clock" && printf '%s\n' "$text"
      print_time
      ;;
    units)
      print_outcome units
      ((member && !runs_checks)) || return 0
      # Rerun DC/OS's checks if a unit has failed: that fails them, and their last result may be a
      # minute old.
      ! has_failed_run || start checks check_node
      ! checks_are_running || start previous-checks previous_checks
      ;;
    previous-checks)
      print_outcome "$1"
      [[ ${outcome[$1]} == 0 ]] || start checks check_node
      ;;
    zookeeper) print_outcome zookeeper server "$address" ;;
    name-server.*)
      [[ ${outcome[$1]} == 69 ]] || json name-server server "${1#*.}" status: "${outcome[$1]}"
      ;;
    paths)
      while IFS= read -r text; do printf '%s\n' "$text"; done <"$work/paths"
      json paths status: "${outcome[$1]}" text '' error ''
      ;;
    *) print_outcome "$1" ;;
  esac
}

# print_probes: prints the responses that have arrived since the last call.
print_probes() {
  local index name bytes status
  for index in "${!probe_names[@]}"; do
    name=${probe_names[index]} bytes=262144
    [[ -s $work/probe.$name.status ]] || continue
    case ${probe_fields[index]} in
      all) ;;
      none) bytes=0 ;;
      leader) bytes=4194304 ;;
      *) keep_fields "$work/probe.$name.body" "${probe_fields[index]}" ;;
    esac
    [[ $name != mesos-master ]] || ask_leader
    [[ $name != mesos-summary ]] || shorten_summary "$work/probe.$name.body"
    json_fetched probe "probe.$name" "$bytes" name "$name"
    read -r status <"$work/probe.$name.status"
    # Retry a timeout, except Exhibitor's, which is expected while a peer is down.
    [[ $status == 28 && $name != exhibitor ]] && ask_alone "$index" && continue
    { [[ $name == etcd ]] && retry_etcd "$index"; } || unset "probe_names[index]"
  done
}

# ask_alone INDEX: runs a probe in its own curl, at most once. The timeout is the remaining time,
# capped at what it takes to tell a busy service from a hung one. The last record wins.
ask_alone() {
  local name=${probe_names[$1]} left=$((limit - SECONDS - 1))
  local enough=$((limit / 3 > hang_seconds ? limit / 3 : hang_seconds))
  [[ -z ${alone[$1]-} ]] || return 1
  alone[$1]=1
  : >"$work/probe.$name.status"
  start "probes.$name" fetch "probe.$name" "$((left < 2 ? 2 : left < enough ? left : enough))" \
    "${probe_urls[$1]}" -L --max-redirs 3 -H "Accept: ${probe_accepts[$1]:-*/*}"
}

# ask_leader: starts the leader's probes, if this Mesos master is elected.
ask_leader() {
  local text='' left=$((limit - SECONDS > 1 ? limit - SECONDS : 1))
  read_small "$work/probe.mesos-master.body" && [[ $text =~ elected\"\ *:\ *1 ]] || return 0
  start probes.leader fetch_each "$((left < 10 ? left : 10))" "$left" "${leader_urls[@]}"
}

# retry_etcd INDEX: etcd also answers 503 when a single read took over a second (`checkHealth` in
# etcdhttp/metrics.go), as on a busy master. The last record wins.
retry_etcd() {
  local code
  read -r code _ <"$work/probe.etcd.meta"
  [[ $code == 503 && -z ${retried-} ]] || return 1
  retried=1 alone[$1]=1
  : >"$work/probe.etcd.status"
  start probes.etcd fetch probe.etcd 3 "${probe_urls[$1]}" --retry 2 --retry-delay 1
}

# keep_fields FILE PATTERN: reduces a flat JSON object of numbers to the fields whose names match.
keep_fields() {
  local fields
  [[ -s $1 ]] && fields=$(grep -aoE "\"($2)\" *:[^,}]*" -- "$1") &&
    printf '{%s}' "${fields//$'\n'/,}" >"$1"
}

# shorten_summary FILE: drops two thirds of a large state summary, which has 1 kB for each agent.
shorten_summary() {
  exceeds "$1" 1048576 || return 0
  sed -i -E 's/"((unreserved_|used_|offered_)?resources":\{[^}]*\}|TASK_[A-Z_]*":[0-9]*),//g
    s/"capabilities":\[[^]]*\],//g' "$1"
}

# start_probes: one curl sends all probes that need no header, because on a slow node starting curl
# costs more than a request. Mesos gets its own, since a busy leader would delay the others.
start_probes() {
  local index name seconds=$((limit < 6 ? 2 : limit / 3)) urls=()
  # The bootstrap node's only probe fetches the installer. A failure is a warning, so try once.
  ((member)) || seconds=5 alone[0]=1
  for index in "${!probe_names[@]}"; do
    name=${probe_names[index]}
    if [[ ${probe_fields[index]} == leader ]]; then
      alone[index]=1
      leader_urls+=("probe.$name" "${probe_urls[index]}")
    elif [[ -n ${probe_accepts[index]} || $name == mesos-master ]]; then
      ask_alone "$index"
    else
      urls+=("probe.$name" "${probe_urls[index]}")
    fi
  done
  start probes fetch_each "$seconds" "$limit" "${urls[@]}"
}

# print_time: prints the script's start time and the current time. The last record wins.
print_time() {
  local REPLY
  up_time
  json time began: "$began" ended: "$((began + REPLY - uptime))"
}

# up_time: sets REPLY to milliseconds since boot. Starts no process.
up_time() {
  read -r REPLY _ </proc/uptime
  REPLY=$((10#${REPLY/./} * 10))
}

# wall_time: sets REPLY to milliseconds since 1970. Starts no process where bash is 5 or newer.
wall_time() {
  if [[ -n ${EPOCHREALTIME-} ]]; then
    REPLY=${EPOCHREALTIME/[.,]/}
    REPLY=${REPLY:0:13}
  else
    REPLY=$(date +%s%3N)
  fi
}

# show_filter: prints the iptables rules for traffic between nodes; Calico adds thousands of others.
show_filter() {
  local rule
  # Before iptables 1.6, -w takes no number: status 2.
  iptables -w 2 -S >"$work/rules" || case $? in
    2) iptables -S >"$work/rules" || return ;;
    *) return ;;
  esac
  exceeds "$work/rules" 8192 && exec grep -E '^-(P|N DOCKER$|A (IN|OUT)PUT )' -- "$work/rules"
  while IFS= read -r rule; do printf '%s\n' "$rule"; done <"$work/rules"
}

show_routes() {
  printf 'route get %s\n' "${targets[@]%/*}" >"$work/lookups"
  exec ip -4 -o -force -batch "$work/lookups"
}

ping_docker() {
  ! have perl || ask_docker /_ping "$((limit > 2 ? limit - 1 : 2))"
  docker version --format '{{.Server.Version}}' >/dev/null && echo OK
}

# check_node: runs DC/OS's node-poststart checks. Releases before 1.12 use dcos-diagnostics.
check_node() {
  local bin=/opt/mesosphere/bin runner=dcos-check-runner
  [[ -e $bin/$runner ]] || runner=dcos-diagnostics
  exec "$bin/dcos-shell" "$runner" check node-poststart
}

# ask_name_servers: queries each server that the node or DC/OS uses, for a name that it can resolve
# locally. Starts no process where bash has sockets.
ask_name_servers() {
  local word server name label question socket
  while read -r word server _; do
    [[ $word != nameserver ]] || resolvers+=("$server")
  done </etc/resolv.conf
  for server in ${resolvers[@]+"${resolvers[@]}"}; do
    name=$HOSTNAME question=''
    [[ $server != 198.51.100.* ]] || name=ready.spartan
    for label in ${name//./ }; do
      printf -v label '\\%03o%s' "${#label}" "$label"
      question+=$label
    done
    if ! bash_has_sockets; then
      start "name-server.$server" ask_name_server "$server" "$question"
      continue
    fi
    name_servers[$server]=$never
    { exec {socket}<>"/dev/udp/$server/53" && dns_query "$question" >&"$socket"; } 2>/dev/null &&
      name_servers[$server]=$socket
  done
}

dns_query() { printf 'dc\1\0\0\1\0\0\0\0\0\0%b\0\0\1\0\1' "$1"; }

ask_name_server() { dns_query "$2" | python_socket udp "$1" 53 $((limit > 8 ? 5 : 2)); }

# print_name_servers [SECONDS]: prints the servers that have answered since the last call. With
# SECONDS, waits and prints all that remain; after one timeout, the others have had that time too.
print_name_servers() {
  local server status patience=${1:-1}
  for server in "${!name_servers[@]}"; do
    (($#)) || read -r -t 0 -u "${name_servers[$server]}" || continue
    status=0
    read_within "$patience" -n 1 -u "${name_servers[$server]}" 2>/dev/null || status=$?
    ((status <= 128)) || patience=0.01
    json name-server server "$server" status: "$status"
    unset "name_servers[$server]"
  done
}

make_work_folder
wall_time
began=$REPLY
up_time
uptime=$REPLY
dcos_state=absent dcos_roles='' dcos_detail='' release='' configuration=''
if ((member)); then
  look_at_dcos
  find_release
fi
json installation state "$dcos_state" roles "$dcos_roles" detail "$dcos_detail" \
  release "$release" configuration "$configuration"
if ((zookeeper)); then
  find_master_work_dir
  ! is_empty_replica "$REPLY/replicated_log" || json empty-replica
  print_restoring
fi
if [[ $dcos_state == installed ]] && ((${#targets[@]})); then
  # Report a timeout first; a later record overrides it. Probes get an extra second to disconnect.
  json paths status: 124 text '' error ''
  # shellcheck disable=SC2034 # read by paths.sh
  paths_limit=$limit
  limit=$((limit + 1)) start paths check_paths "${targets[@]}"
  start listeners ss -lnt
  start routes show_routes
fi
start_probes
start units show_units
start disk look_at_disks
start addresses ip -o -4 address show
((!neighbours)) || start neighbours ip -4 neighbour show nud reachable nud delay nud probe
start docker ping_docker
start filter show_filter
start packet-filter filter_state_and_access
if ((member)); then
  start dns getent ahostsv4 ready.spartan
  [[ ! -x /opt/mesosphere/bin/detect_ip ]] || start detect exec_detect_ip
  if ((runs_checks)); then
    # Report a timeout first, or hung checks would pass on their previous run. A later record wins.
    json checks status: 124 text '' error ''
    start checks check_node
  fi
  for peer in ${peers[@]+"${peers[@]}"}; do
    ((!pings_peers)) || start "echoes.$peer" ping -n -c 50 -i 0.02 -w 2 "$peer"
  done
  ((!zookeeper)) || start zookeeper ask_zookeeper "$address" "$hang_seconds"
fi
# shellcheck disable=SC2034 # read by kernel-clock.sh
clock_brief=1 clock_strict=1
start clock read_clock
declare -A name_servers=()
((!member)) || ask_name_servers
((runs_checks)) || print_drift
[[ -z $account ]] || print_keys
print_ages "$((uptime / 1000))" "${timed_units[@]}" "${units[@]}" "$wants"/*.service

while next_ended; do
  if [[ -n $REPLY ]]; then
    print_part "$REPLY"
  else
    print_probes
    print_name_servers
  fi
done
print_probes
print_name_servers "$((SECONDS < limit ? 2 : 0)).01"
print_programs
print_time
finish
