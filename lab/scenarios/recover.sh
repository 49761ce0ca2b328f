# Recovers the installer of a cluster that has lost both it and its bootstrap machine.
#
# The cluster is installed by hand and has a spare machine. The last stage removes its VMs. The
# operator's files are in the lab's import/.
# shellcheck shell=bash source=lab/lib/scenario.sh
source "$LAB_SOURCE/lib/scenario.sh"
# shellcheck source=lab/lib/imported.sh
source "$LAB_SOURCE/lib/imported.sh"
# shellcheck source=lab/lib/by-hand.sh
source "$LAB_SOURCE/lib/by-hand.sh"
scenario size=tiny version=1.11.13 start=empty

secret=planted0secret0of0this0cluster
more_parameters="cluster_docker_credentials_enabled: 'true'
cluster_docker_credentials: {auths: {registry.example: {auth: $secret}}}"
installer=dcos_generate_config.sh
# An edit of this file disturbs nothing that runs, and would reach every new node.
template=/opt/mesosphere/active/dcos-image/libexec/dcos_install.sh.in
edit_mark='# edited by hand'

before_stage() { enter cluster; }

machine_runs() { virsh -q domstate "$network-$(node_name "$1")" >/dev/null 2>&1; }

# forget_recovery FILE: removes a recovered installer, and what an unfinished recovery of it left.
forget_recovery() { rm -rf "$1" "$1.dcosforge-partial"; }

# unpack_recovered FILE DIRECTORY: extracts its script, and each package into a directory.
unpack_recovered() {
  local mark archive
  mkdir "$2" || return
  mark=$(LC_ALL=C grep -abm 1 '^#EOF#$' "$1") || return
  head -c "${mark%%:*}" "$1" >"$2/script"
  tail -c "+$((${mark%%:*} + 7))" "$1" | tar -x -C "$2" || return
  env -C "$2" sha256sum -c SHA256SUMS || return
  for archive in "$2"/packages/*/*.tar.xz; do
    mkdir "${archive%.tar.xz}" && tar -xJf "$archive" -C "${archive%.tar.xz}" || return
    rm "$archive"
  done
}

# with_hand_edit ADDRESS COMMAND...: runs it with the template edited; restores content and mtime.
with_hand_edit() {
  local status=0 saved=/var/lib/template-aside
  over_ssh "$1" "{ [ -e $saved ] || cp -p $template $saved; } && echo '$edit_mark' >>$template" ||
    return
  "${@:2}" || status=$?
  over_ssh "$1" "cp -p $saved $template && rm $saved" || return
  return $status
}

restore_installer() { [ ! -e "$desk/unaltered" ] || mv "$desk/unaltered" "$installer"; }

# with_other_commit COMMAND...: runs it while the installer claims to be another build.
with_other_commit() {
  local status=0
  cp -p "$installer" "$desk/unaltered" || return
  LC_ALL=C sed -i "0,/^commit=/s/^commit=.*/commit=$(printf '%040d' 0)/" "$installer"
  if cmp -s "$installer" "$desk/unaltered"; then
    echo "$installer has no line commit="
    status=1
  else
    "$@" || status=$?
  fi
  restore_installer
  return $status
}

lacks_dcos() { over_ssh "$1" 'test ! -e /opt/mesosphere'; }

active_packages() { over_ssh "$1" 'readlink /opt/mesosphere/active/*'; }

have_same_packages() {
  active_packages "$1" >"$work/packages" && active_packages "$2" | diff "$work/packages" -
}

# sections FILE KEY...: those top-level keys of a cluster file.
sections() { awk -v keys=" ${*:2} " -F : '/^[a-z]/ { keep = index(keys, " " $1 " ") } keep' "$1"; }

stage_install() {
  install_by_hand
  expect 0 "the agent has the secret" \
    over_ssh "${agents[0]}" "grep -rl $secret /opt/mesosphere/packages/dcos-config--*"
  start_app
}

# The only installer is lost with the bootstrap machine's disk.
stage_import() {
  local address
  ! machine_runs "$bootstrap" || virsh -q destroy "$network-$(node_name "$bootstrap")"
  rm -f "$by_hand/$(node_name "$bootstrap")".{iso,qcow2}
  for address in "${members[@]}"; do over_ssh "$address" 'rm -rf /var/lib/dcosforge'; done
  enter_with_key cluster
  expect 0 "import" dcosforge import old-cluster -F "$ssh_config" --accept-host-keys
  printed recover-installer
  expect 0 "the file lists every node" lists_all_nodes
  set_key limits '{answer: 60s}'
}

stage_recover() {
  forget_recovery "$installer"
  expect 0 "an inventory of the nodes" take_inventory "$desk/before"
  expect 0 "recover-installer" dcosforge recover-installer
  cat "$work/out"
  nodes_are_unchanged
  [ ! -e "$installer.dcosforge-partial" ]
  expect 8 "an existing file is kept" dcosforge recover-installer
  expect 0 "it can be unpacked" unpack_recovered "$installer" "$work/recovered"
  expect 0 "it has the packages" ls "$work/recovered/packages"
  printed '^dcos-image$'
  printed '^mesos$'
  not_printed 'dcos-config|dcos-metadata'
  expect 1 "and not the secret" grep -rlF "$secret" "$work/recovered"
}

# `recover-installer` meets a file that was edited by hand, first on the node that it reads and then
# on another. The second run also finds the leftovers of the first, which is refused.
stage_edit() {
  forget_recovery edited.sh
  expect 8 "an edit on the agent is refused" \
    with_hand_edit "${agents[0]}" dcosforge recover-installer edited.sh --node lxb001
  printed 'libexec/dcos_install\.sh\.in'
  [ ! -e edited.sh ]
  expect 0 "an edit on the master is only named" \
    with_hand_edit "${masters[0]}" dcosforge recover-installer edited.sh --node lxb001
  # Once the spare machine has joined, the agent's files may be compared with the spare's instead of
  # the master's, and the edit is then not seen.
  lists "$spare" || printed 'libexec/dcos_install\.sh\.in'
  expect 0 "the result can be unpacked" unpack_recovered edited.sh "$work/edited"
  expect 1 "it has neither edit" grep -rlF "$edit_mark" "$work/edited"
  forget_recovery edited.sh
}

stage_killed() {
  local recovery
  forget_recovery killed.sh
  dcosforge recover-installer killed.sh >"$work/killed" 2>&1 </dev/null &
  recovery=$!
  until [ -n "$(find killed.sh.dcosforge-partial -name '*.tar.xz' -size +0 2>/dev/null)" ] ||
    ! kill -0 "$recovery" 2>/dev/null; do sleep 0.05; done
  kill -KILL "$recovery" || tail -n 40 "$work/killed"
  expect 137 "recover-installer is killed after its first package" wait "$recovery"
  [ ! -e killed.sh ]
  expect 0 "the next one finishes" dcosforge recover-installer killed.sh
  cat "$work/out"
  [ ! -e killed.sh.dcosforge-partial ]
  expect 0 "its result can be unpacked" unpack_recovered killed.sh "$work/continued"
  expect 0 "so can the uninterrupted one's" unpack_recovered "$installer" "$work/whole"
  expect 0 "both have the same files" \
    diff -r --no-dereference "$work/whole/packages" "$work/continued/packages"
  forget_recovery killed.sh
}

# A blank machine with a new host key takes the old address, so that bootstrap_url stays.
stage_bootstrap() {
  if ! machine_runs "$bootstrap"; then
    make_host_key "$bootstrap"
    on_each "a new machine boots" boot_machine "$bootstrap"
  fi
  start_app
  use_lab_packages
  set_key time '{servers: [bootstrap]}'
  lists "$bootstrap" || use_lab_nginx
  add_node "$bootstrap" "role: bootstrap, address: $bootstrap"
  expect 0 "adopt" dcosforge adopt --yes
  expect 0 "up makes it the bootstrap node" dcosforge up
  tail -n 12 "$work/out"
  expect 0 "it serves the running packages" \
    http "http://$bootstrap:8080/cluster-package-info.json"
  printed "$(active_packages "${masters[0]}" | grep -o 'dcos-config--setup_.*' || echo nothing)"
  plan_is_empty
  expect 0 "the same task runs" until_true 120 is_same_task
}

stage_agent() {
  restore_installer
  start_app
  add_node "$spare" "role: agent, address: $spare"
  expect 0 "adopt takes the spare machine" dcosforge adopt --yes
  if lacks_dcos "$spare"; then
    expect 8 "an installer of another build is refused" with_other_commit dcosforge up
    printed 'does not reproduce'
    expect 0 "nothing is installed from it" lacks_dcos "$spare"
  fi
  expect 0 "up installs the agent from the recovered one" dcosforge up
  tail -n 12 "$work/out"
  expect 0 "Mesos lists it" resources "$spare" "agent['hostname']"
  printed "^$spare\$"
  expect 0 "it has the packages of the master" have_same_packages "${masters[0]}" "$spare"
  plan_is_empty
  expect 0 "the same task runs" until_true 120 is_same_task
}

stage_parameter() {
  # A new value each time, so that the stage can run again.
  local search=lab$EPOCHSECONDS.internal
  start_app
  sed -i '/^dns_search:/d' genconf/cluster.yaml
  echo "dns_search: $search" >>genconf/cluster.yaml
  expect 2 "plan shows the parameter" dcosforge plan
  printed "dns_search: .*$search"
  expect 0 "up applies it" dcosforge up
  tail -n 12 "$work/out"
  expect 0 "every node has it" dcosforge exec --role master --role agent -- \
    grep -qF "$search" /opt/mesosphere/etc/gate.env
  expect 0 "the same task runs" until_true 120 is_same_task
  plan_is_empty
}

# The copy has nothing but the recovered file: the original's VMs are removed, to save CPU time.
stage_practice() {
  local copy=practice/dcosforge.yaml subnet=10.201.1
  remove_machines
  [ ! -e "$copy" ] || expect 0 "the last copy is destroyed" dcosforge destroy -c "$copy" --yes
  rm -rf practice
  expect 0 "a practice copy" \
    dcosforge init --from dcosforge.yaml -c "$copy" --masters 1 --agents 1 --cidr "$subnet.0/24"
  [ ! -e "practice/$installer" ]
  {
    sections "$copy" version cluster network dcos | sed 's/^  mode: nat/  mode: isolated/'
    sections "$LAB_SOURCE/dcosforge.yaml" hypervisor image packages time limits sizes
    sections "$copy" nodes
  } >"$work/copy.yaml"
  cp "$work/copy.yaml" "$copy"
  (cd practice && use_lab_nginx)
  # The original's resolver was removed with its network.
  sed -i "s/\\b$gateway\\b/$subnet.1/" practice/genconf/cluster.yaml
  expect 0 "up ends with a healthy copy" dcosforge up -c "$copy"
  tail -n 12 "$work/out"
  expect 0 "its bootstrap node has the recovered file" \
    dcosforge exec -c "$copy" --role bootstrap -- \
    sha256sum "/root/dcos/${installer%.sh}.recovered.sh"
  printed "$(sha256sum <"$installer" | cut -c 1-64)"
  expect 0 "the copy is destroyed" dcosforge destroy -c "$copy" --yes
  rm -rf practice
}
