# Sourced by every scenario: assertions, the workload, and helpers to reach and change the nodes.
# shellcheck shell=bash
# shellcheck disable=SC2034 # the variables are for the scenarios

# shellcheck source=lab/lib/common.sh
source "$LAB_SOURCE/lib/common.sh"
# shellcheck source=lab/lib/artifacts.sh
source "$LAB_SOURCE/lib/artifacts.sh"
# shellcheck source=lab/lib/expect.sh
source "$LAB_SOURCE/lib/expect.sh"
# shellcheck source=lab/lib/workload.sh
source "$LAB_SOURCE/lib/workload.sh"

# scenario KEY=VALUE...: declares the scenario's cluster. It does nothing here, because lab/run
# reads the call from the scenario's file.
scenario() { :; }

# These describe the cluster in lab/dcosforge.yaml.
state=$LAB_STATE/dcosforge/dcos-lab
pool='dcosforge-dcos-lab'
ssh_user=root ssh_key=$state/id_ed25519 host_keys=$state/known_hosts ssh_options=()
# The timeout for reading a node. Emulated nodes on a busy host need more than the default.
patience=(--node-timeout 60s)
# A scenario's edits are saved in the lab, so that a later run of single stages sees them.
own_file=$LAB_STATE/scenario.yaml own_genconf=$LAB_STATE/scenario-genconf
[ ! -e "$own_file" ] || export DCOSFORGE_CONFIG=$own_file
[ ! -e "$own_genconf" ] || export DCOSFORGE_LAB_GENCONF=$own_genconf

# on NODE COMMAND...: runs it as root. A single argument is a shell command line.
on() {
  local words=("${@:2}")
  if [ "$ssh_user" != root ]; then
    (($# > 2)) || words=(bash -c "$2")
    words=(sudo -n "${words[@]}")
  fi
  dcosforge exec --node "$1" -- "${words[@]}"
}

# over_ssh ADDRESS SCRIPT: runs it as root with plain ssh, and passes standard input on.
over_ssh() {
  local line=$2
  [ "$ssh_user" = root ] || line="sudo -n bash -c ${line@Q}"
  timeout 20m ssh -F /dev/null -i "$ssh_key" -o IdentitiesOnly=yes -o BatchMode=yes \
    -o StrictHostKeyChecking=yes -o UserKnownHostsFile="$host_keys" "${ssh_options[@]}" \
    -o GlobalKnownHostsFile=/dev/null -o ConnectTimeout=60 "$ssh_user@$1" "$line"
}

ssh_to_all() {
  local address
  for address in "$bootstrap" "${masters[@]}" "${agents[@]}"; do
    [ "$(over_ssh "$address" hostname)" = "$(node_name "$address")" ] || return 1
  done
}

# etcdctl_on MASTER ARGUMENT...: runs etcdctl on that master, with etcd's v3 API.
etcdctl_on() { on "$1" /opt/mesosphere/bin/etcdctl --command-timeout=60s "${@:2}"; }

# nothing_of_dcos NODE: whether DC/OS is neither installed nor being installed on it.
nothing_of_dcos() {
  on "$1" 'test ! -e /opt/mesosphere && test ! -e /etc/mesosphere &&
    test ! -e /run/systemd/transient/dcosforge-install.service'
}

plan_is_empty() {
  expect 0 "plan has nothing to do" dcosforge plan
  printed 'No changes'
}

# DC/OS's own checks run once a minute, so rerun them instead of waiting out a stale result.
wait_until_healthy() {
  dcosforge exec --role master --role agent --timeout 60s -- \
    systemctl start --no-block dcos-checks-poststart.service >/dev/null 2>&1 || true
  expect 0 "the cluster is healthy" dcosforge wait --for healthy --timeout 15m "${patience[@]}"
}

boot_id() { on "$1" cat /proc/sys/kernel/random/boot_id 2>/dev/null; }

# has_rebooted NODE OLD-BOOT-ID: whether the node answers with another boot ID.
has_rebooted() {
  local now
  now=$(boot_id "$1") && [ "$now" != "$2" ]
}

reboot_node() { on "$1" systemctl --no-block reboot >/dev/null 2>&1 || true; }

is_shut_off() { [ "$(virsh -q domstate "dcos-lab-$1")" = 'shut off' ]; }
has_own_kernel() { on "$1" 'systemd-detect-virt --container | grep -x none' >/dev/null 2>&1; }

# emulate NODE...: gives these nodes a kernel of their own, by restarting each native one as an
# emulated VM. `lab/run --list` shows the stages that call this.
emulate() {
  local node
  "$LAB_SOURCE/lab" emulate "$@"
  for node; do
    if is_shut_off "$node" || has_own_kernel "$node"; then continue; fi
    virsh -q shutdown "dcos-lab-$node"
    expect 0 "$node shuts down" until_true 300 is_shut_off "$node"
    virsh -q start "dcos-lab-$node"
    expect 0 "it boots as an emulated node" until_true 600 on "$node" true
    expect 0 "with a kernel of its own" has_own_kernel "$node"
    wait_until_healthy
  done
}

# finished STEP: prints the nodes that finished the step, in order, from the last run's -o json.
finished() {
  grep '^{' "$work/out" | run_python 'import json, sys
events = map(json.loads, sys.stdin)
print(*(e["node"] for e in events
    if e["event"] == "step-finished" and e["step"] == sys.argv[1]))' "$1"
}

# diagnosed "COMPONENT on NODE" FAULT STATUS: repeats `diagnose` until one call names that cause and
# known fault, exits with STATUS and takes at most 30 s (LAB_DIAGNOSE_SECONDS). A fault takes time
# to show, and emulated VMs take time to settle.
diagnosed() {
  local began took status seen='' limit=${LAB_DIAGNOSE_SECONDS:-30} end=$((SECONDS + 360))
  while ((SECONDS < end)); do
    status=0 began=$SECONDS
    dcosforge diagnose --node-timeout "$((limit + 15))s" -o json >"$work/diagnosis" \
      2>"$work/error" || status=$?
    took=$((SECONDS - began))
    seen=$(json "[(cause := doc['status'].get('cause') or {}).get('component'), 'on',
      cause.get('node'), (doc.get('fault') or {}).get('id')]" <"$work/diagnosis")
    if [ "$seen $status" = "$1 $2 $3" ] && ((took <= limit)); then
      printf 'ok  %4d.0 s  %s: %s, exit %d\n' "$took" "$1" "$2" "$status"
      json "['      seen:', doc['status']['cause']['evidence']]" <"$work/diagnosis"
      json "['      fix: ', doc['fault']['fix']]" <"$work/diagnosis"
      return
    fi
    sleep 3
  done
  echo "FAIL  wanted $1 $2 exit $3 within $limit s, last seen $seen exit $status after $took s" >&2
  dcosforge status "${patience[@]}" >&2 || true
  return 1
}

# edit_cluster_file SED-ARGUMENT...: changes the scenario's copy of the lab's cluster file.
edit_cluster_file() {
  [ -e "$own_file" ] || cp "$DCOSFORGE_CONFIG" "$own_file"
  export DCOSFORGE_CONFIG=$own_file
  sed -i -E "$@" "$own_file"
}

# Switches the cluster from a libvirt network to the bridge br0, which the scenario creates.
use_bridge() {
  edit_cluster_file 's/^  name: dcosforge-lab$/  name: br0/; s/^  mode: isolated$/  mode: bridge/'
}

# add_bridge ADDRESS [COMMAND...]: creates br0. COMMAND is a prefix that enters other namespaces.
add_bridge() {
  "${@:2}" ip link add br0 type bridge
  "${@:2}" ip address add "$1/24" dev br0
  "${@:2}" ip link set br0 up
}

# set_resolvers ADDRESS...: changes the resolvers in DC/OS's configuration.
set_resolvers() {
  [ -e "$own_genconf" ] || cp -r "$DCOSFORGE_LAB_GENCONF" "$own_genconf"
  export DCOSFORGE_LAB_GENCONF=$own_genconf
  sed -i '/^resolvers:/,/^$/d' "$own_genconf/cluster.yaml"
  printf '%s\n' resolvers: "${@/#/- }" >>"$own_genconf/cluster.yaml"
}

# build_release VERSION: builds the stand-in for that DC/OS. Call this from a scenario's `prepare`.
build_release() { DCOSFORGE_LAB_VERSION=$1 "$LAB_SOURCE/lab" build; }

# use_release VERSION: switches the cluster file to that DC/OS version.
use_release() {
  export DCOSFORGE_LAB_VERSION=$1
  echo "$1" >"$LAB_STATE/version"
  artifacts_export
}

# start_sshd ADDRESS [COMMAND...]: starts a hypervisor's sshd. COMMAND is a prefix that enters other
# namespaces. sshd dies with the namespaces; its PID is in sshd/ADDRESS.pid.
start_sshd() {
  local keys=$LAB_STATE/sshd name
  mkdir -p "$keys" /run/sshd
  for name in host user; do
    [ -e "$keys/$name" ] || ssh-keygen -q -t ed25519 -N '' -f "$keys/$name"
  done
  "${@:2}" /usr/sbin/sshd -E "$keys/log" -f /dev/null -h "$keys/host" -o ListenAddress="$1" \
    -o AuthorizedKeysFile="$keys/user.pub" -o StrictModes=no -o PidFile="$keys/$1.pid" \
    -o SetEnv=SHLVL=2 # bash then skips the developer's .bashrc
  echo "$1 $(<"$keys/host.pub")" >>"$keys/known"
}

# sshd_uri ADDRESS: prints the libvirt URI that goes through the sshd of `start_sshd ADDRESS`.
sshd_uri() {
  echo "qemu+ssh://root@$1/system?keyfile=$LAB_STATE/sshd/user&known_hosts=$LAB_STATE/sshd/known"
}

# The names of all domains, networks and pools.
hypervisor_objects() {
  local list
  for list in list net-list pool-list; do virsh -q "$list" --all --name; done | sed '/^$/d'
}

# Adds a domain, a network, and a pool with a volume that dcosforge does not own and must not touch.
add_foreign_objects() {
  mkdir "$LAB_STATE/other-pool"
  head -c 65536 /dev/urandom >"$LAB_STATE/other-pool/other.img"
  virsh -q pool-define-as other-pool dir --target "$LAB_STATE/other-pool"
  virsh -q pool-start other-pool
  virsh -q net-define /dev/stdin <<<'<network><name>other-net</name>
    <bridge name="virbr-other"/></network>'
  virsh -q define /dev/stdin <<<'<domain type="qemu"><name>other-vm</name>
    <memory unit="MiB">16</memory><os><type arch="x86_64">hvm</type></os></domain>'
  foreign_objects >"$LAB_STATE/foreign"
}

foreign_objects() {
  hypervisor_objects | grep '^other-'
  virsh -q vol-list other-pool
  virsh dumpxml other-vm | sha256sum
  sha256sum <"$LAB_STATE/other-pool/other.img"
}

foreign_objects_are_unchanged() { diff "$LAB_STATE/foreign" <(foreign_objects); }

# Checks that `destroy` removes all of dcosforge's objects and no others.
destroy_beside_foreign_objects() {
  expect 8 "destroy asks" dcosforge destroy
  expect 0 "destroy" dcosforge destroy --yes
  printed '0 owned objects left'
  expect 0 "the foreign domain, network, pool and volume are as they were" \
    foreign_objects_are_unchanged
  expect 1 "nothing else is left" grep -v '^other-' <(hypervisor_objects)
}

# Moves the state directory to $state.lost, and checks that `adopt` recovers keys and generations.
lose_state_directory() {
  rm -rf "$state.lost"
  mv "$state" "$state.lost"
  expect 8 "with a lost state directory plan is refused" dcosforge plan
  printed 'dcosforge adopt --identity'
  expect 3 "adopt needs a key" dcosforge adopt
  expect 0 "adopt rebuilds it" dcosforge adopt --identity "$LAB_STATE/operator"
  expect 0 "the host keys are the old ones" cmp "$state/known_hosts" "$state.lost/known_hosts"
  plan_is_empty
}

# follow STATUS [OPTION...]: runs the first dcosforge command that the last output advises, with the
# options added, and expects that exit status.
follow() {
  local advice
  tail -n 8 "$work/out"
  read -ra advice < <(grep -E '→|next:|^ +or ' "$work/out" | grep -oE 'dcosforge [^;`(]+')
  expect "$1" "as advised: ${advice[*]} ${*:2}" "${advice[@]}" "${@:2}"
}
