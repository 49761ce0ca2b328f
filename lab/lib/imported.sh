# Helpers that import a running cluster and compare its nodes before and after. Sourced after
# scenario.sh.
# shellcheck shell=bash disable=SC2154 # the variables of scenario.sh

desk=$LAB_STATE/import
members=("${masters[@]}" "${agents[@]}")
machines=("${members[@]}")
unset SSH_AUTH_SOCK

# enter NAME: changes to an operator's working directory, which has its own state directory.
enter() {
  mkdir -p "$desk/$1"
  cd "$desk/$1" || exit
  unset DCOSFORGE_CONFIG
  export DCOSFORGE_STATE_DIR=$desk/$1.state
  ssh_config=$desk/$1.ssh_config known_hosts=$desk/$1.known_hosts
}

# enter_empty NAME [SSH OPTION...]: like enter, but starts empty, with no known host keys.
enter_empty() {
  cd "$LAB_STATE" || exit
  rm -rf "${desk:?}/$1" "$desk/$1.state"
  enter "$1"
  : >"$known_hosts"
  printf '%s\n' 'Host old-cluster' "  HostName ${masters[0]}" 'Host jump' "  HostName $bootstrap" \
    'Host *' "  User $ssh_user" "  UserKnownHostsFile $known_hosts" \
    '  GlobalKnownHostsFile /dev/null' "${@:2}" >"$ssh_config"
}

enter_with_key() { enter_empty "$1" "  IdentityFile $ssh_key" '  IdentitiesOnly yes'; }

# set_key KEY VALUE: replaces a top-level key of the cluster file; `nodes` stays the last.
set_key() {
  awk -v key="$1:" -v value="$2" '/^[a-z]/ { drop = $1 == key }
    /^nodes:/ { print key, value }
    !drop' dcosforge.yaml >"$work/file"
  cat "$work/file" >dcosforge.yaml
}

# trust ADDRESS: adds its host key to known_hosts, as if the operator had logged in before.
trust() { ssh-keygen -F "$1" -f "$host_keys" | grep -v '^#' >>"$known_hosts"; }

# add_node ADDRESS FIELDS: adds the node to the cluster file unless it is there, and trusts its host
# key. FIELDS is YAML, such as "role: agent, address: 10.1.1.14".
add_node() {
  lists "$1" || echo "  - {names: $(node_name "$1"), $2}" >>dcosforge.yaml
  trust "$1"
}

lists() { grep -qE "^  - .*address: $1[,}]" dcosforge.yaml; }

use_lab_packages() {
  set_key packages '{repositories: [{id: lab, baseurl: "file:///srv/rpm", gpgcheck: false}],
    docker: {package: docker-ce, version: 20.10.24}}'
}

use_lab_nginx() {
  local nginx="nginx: {image: \"nginx:lab\", archive: \"$DCOSFORGE_LAB_NGINX\"}"
  sed -i -e "s|^dcos: *{|&$nginx, |;t" -e "s|^dcos:.*|&\\n  $nginx|" dcosforge.yaml
}

lists_all_nodes() {
  local address role
  cat dcosforge.yaml
  for address in "${members[@]}"; do
    role=agent
    [[ " ${masters[*]} " != *" $address "* ]] || role=master
    grep -qE "names: $(node_name "$address"), role: $role, address: ${address}[,}]" \
      dcosforge.yaml || return
  done
  grep -qE "address: ${agents[0]}, attributes: .*rack:r1" dcosforge.yaml
}

# A script that lists everything that dcosforge could leave or change on a node. It omits
# resolv.conf, which DC/OS rewrites.
# shellcheck disable=SC2016 # the node's shell expands it
inventory='set -e
  rpm -qa --qf "package %{NAME} %{VERSION} %{INSTALLTIME}\n"
  echo "docker $(cat /run/docker.pid)"
  systemctl list-units --all --plain --no-legend "dcosforge*" | cut -d " " -f 1 | sed "s/^/unit /"
  own=$(find /var/lib /run -maxdepth 1 -name "dcosforge*")
  find /etc /root /home /tmp /var/tmp $own -ignore_readdir_race ! -path "/etc/resolv.conf*" \
    \( -type d -printf "%p %m %u\n" -o -printf "%p %m %u %s %T@\n" \)'

# take_inventory DIRECTORY: writes one file per machine.
take_inventory() {
  local address pid pids=() status=0
  mkdir -p "$1"
  for address in "${machines[@]}"; do
    over_ssh "$address" "$inventory" >"$1/$address" &
    pids+=($!)
  done
  for pid in "${pids[@]}"; do wait "$pid" || status=$?; done
  return $status
}

# is_unchanged PATTERN ADDRESS...: the matching lines of the inventory are as before the import.
is_unchanged() {
  local address status=0
  take_inventory "$work/now" || return
  for address in "${@:2}"; do
    diff -U 0 --label "$address before" --label "$address now" \
      <(grep -E "$1" "$desk/before/$address" | sort) <(grep -E "$1" "$work/now/$address" | sort) ||
      status=1
  done
  return $status
}

# Retries for 20 s: a script of dcosforge may still be removing its temporary files from a node
# after its last output.
nodes_are_unchanged() {
  expect 0 "nothing has changed on the nodes" until_true 20 is_unchanged . "${machines[@]}"
}

begin_import() {
  expect 0 "an inventory of the nodes" take_inventory "$desk/before"
  enter_with_key cluster
}

# import_cluster EXECUTABLE: runs `import` with that dcosforge, and checks the files that it writes.
import_cluster() {
  expect 0 "import" "$1" import old-cluster -F "$ssh_config" --accept-host-keys
  printed 'mode 0600'
  not_printed 'unreachable'
  expect 0 "the file lists every node, and the attribute" lists_all_nodes
  [ "$(stat -c %a genconf/cluster.yaml)" = 600 ]
  cmp genconf/ip-detect "$LAB_PROJECT/genconf/ip-detect"
  set_key limits '{answer: 60s}'
}

# as_if_installed_by_hand FUNCTION: runs it while the nodes of the lab's own cluster lack
# dcosforge's records, as a manual installation leaves them.
as_if_installed_by_hand() {
  local address records=/var/lib/dcosforge aside=/var/lib/records-aside
  for address in "${members[@]}"; do
    over_ssh "$address" "[ -e $aside ] || mv $records $aside; rm -rf $records"
  done
  (
    begin_import
    "$1"
  )
  for address in "${members[@]}"; do
    over_ssh "$address" "rm -rf $records && mv $aside $records"
  done
}
