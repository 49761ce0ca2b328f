# The commands that only look, and public clients of DC/OS, Mesos and ZooKeeper.
# shellcheck shell=bash source=lab/lib/scenario.sh
source "$LAB_SOURCE/lib/scenario.sh"
scenario size=small version=1.11.13 start=healthy leaves=healthy

prepare() { "$LAB_SOURCE/clients" --install; }

# busily COMMAND...: runs it beside a loop on each processor, which the nodes share with it.
busily() {
  local loops=() status=0 count
  count=$(nproc)
  while [ ${#loops[@]} -lt "$count" ]; do
    timeout 10m bash -c 'while :; do :; done' &
    loops+=($!)
  done
  "$@" || status=$?
  kill "${loops[@]}"
  wait "${loops[@]}" || true
  return $status
}

thrice() { "$@" && "$@" && "$@"; }

# Two readings of a watched status, ended by a signal.
watched() {
  local watch status=0
  dcosforge status --watch=1s -o json >"$work/watched" &
  watch=$!
  until_true 300 seen_healthy_twice || status=$?
  kill "$watch"
  wait "$watch" || true
  return $status
}

seen_healthy_twice() { [ "$(grep -c '"verdict":"healthy"' "$work/watched")" -ge 2 ]; }

stage_status() {
  expect 0 "status three times, beside a busy loop on each processor" busily thrice dcosforge status
  expect 0 "status is watched" watched
}

stage_commands() {
  expect 0 "nodes" dcosforge nodes
  printed 'master \(leader\)'
  expect 0 "the masters run Apache's build of Mesos" \
    on lxzk01 curl -sS "http://${masters[0]}:5050/version"
  printed '"git_tag":"1.5.3"'
  expect 0 "services" dcosforge services
  expect 0 "endpoints" dcosforge endpoints
  not_printed ' no: '
  expect 0 "logs" dcosforge logs --component mesos-master -n 3
  expect 0 "the archive of evidence" dcosforge logs --bundle "$work/evidence.tar.gz"
  expect 0 "a file to every master" dcosforge cp "$LAB_SOURCE/run" 'lxzk0[1-3]:/tmp/copied'
  expect 0 "and back" dcosforge cp lxzk02:/tmp/copied "$work/copied"
  cmp "$LAB_SOURCE/run" "$work/copied"
}

stage_clients() { "$LAB_SOURCE/clients"; }
