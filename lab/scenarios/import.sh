# Takes over a cluster that was installed by hand, and operates it.
#
# It has DC/OS's login enabled, and a spare machine. The operator's files are in the lab's import/.
# shellcheck shell=bash source=lab/lib/scenario.sh
source "$LAB_SOURCE/lib/scenario.sh"
# shellcheck source=lab/lib/imported.sh
source "$LAB_SOURCE/lib/imported.sh"
# shellcheck source=lab/lib/by-hand.sh
source "$LAB_SOURCE/lib/by-hand.sh"
scenario size=small version=1.11.13 start=empty

machines=("$bootstrap" "${members[@]}")
system='^(package |docker |/etc/)'

before_stage() { enter cluster; }

on_masters() {
  local master
  for master in "${masters[@]}"; do over_ssh "$master" "$1" || return; done
}

# unreachable_are ADDRESSES COMMAND...: runs it while direct SSH to those addresses is blocked.
unreachable_are() { with_rule "OUTPUT -d ${1// /,} -p tcp --dport 22 -j REJECT" "${@:2}"; }

# shellcheck disable=SC2016 # the inner shell expands it
with_agent() { ssh-agent bash -c 'ssh-add -q "$0" && "$@"' "$ssh_key" "$@"; }

names_all_masters() {
  local found
  found=$(over_ssh "${agents[0]}" 'getent ahostsv4 master.mesos' |
    cut -d ' ' -f 1 | sort -u | xargs)
  echo "$found"
  [ "$found" = "${masters[*]}" ]
}

# An installation by hand, and an app.
stage_install() {
  install_by_hand
  expect 0 "master.mesos names all masters" until_true 120 names_all_masters
  expect 22 "Admin Router demands a login" http "http://${masters[0]}/mesos/state-summary"
  printed 401
  start_app
}

# `import` refuses an unknown host key, then imports the cluster by a host alias of an ssh_config.
stage_import() {
  local address fingerprint
  for address in "${machines[@]}"; do over_ssh "$address" 'rm -rf /var/lib/dcosforge'; done
  begin_import
  expect 8 "an unknown host key is refused" dcosforge import old-cluster -F "$ssh_config"
  fingerprint=$(ssh-keygen -l -F "${masters[0]}" -f "$host_keys" | grep -o 'SHA256:[^ ]*')
  printed "${fingerprint//+/[+]}"
  [ -z "$(ls -A)" ]
  [ ! -s "$known_hosts" ]
  import_cluster dcosforge
  for address in "${members[@]}"; do ssh-keygen -F "$address" -f "$known_hosts" >/dev/null; done
  expect 0 "the parameters are the operator's" cat genconf/cluster.yaml
  printed '^"?oauth_enabled"?:'
  not_printed 'dcos_version|ip_detect_contents'
  expect 0 "validate" dcosforge validate
  expect 0 "the cluster has settled" dcosforge wait --for healthy --timeout 5m
  expect 0 "status" dcosforge status
  cat "$work/out"
}

# Imports through a jump host, with a key that is only in an ssh-agent.
stage_jump() {
  enter_empty jump
  trust "$bootstrap"
  expect 0 "import through a jump host, with an ssh-agent" unreachable_are "${members[*]}" \
    with_agent dcosforge import "root@${masters[-1]}" -J jump -F "$ssh_config" --accept-host-keys
  expect 0 "the file lists the same nodes" lists_all_nodes
  diff "$desk/cluster/genconf/ip-detect" genconf/ip-detect
  diff <(grep -v '^#' "$desk/cluster/genconf/cluster.yaml") <(grep -v '^#' genconf/cluster.yaml)
  set_key limits '{answer: 60s}'
  expect 0 "status the same way" unreachable_are "${members[*]}" with_agent dcosforge status
}

stage_unreachable() {
  enter_with_key unreachable
  expect 0 "import without one agent" unreachable_are "${agents[0]}" \
    dcosforge import old-cluster -F "$ssh_config" --accept-host-keys
  printed 'unreachable'
  expect 0 "it stays in the file" lists "${agents[0]}"
}

stage_read() {
  rm -rf exported evidence.tar.gz report.html
  expect 0 "diagnose" dcosforge diagnose
  expect 0 "logs" dcosforge logs --component mesos-master -n 3
  printed lxzk01
  expect 0 "the archive of evidence" dcosforge logs --bundle evidence.tar.gz
  expect 0 "nodes" dcosforge nodes
  printed 'master \(leader\)'
  expect 0 "services" dcosforge services
  printed marathon
  expect 0 "endpoints" dcosforge endpoints
  not_printed ' no: '
  expect 0 "report" dcosforge report report.html
  grep -q lxb001 report.html
  expect 0 "exec" dcosforge exec --all -- hostname
  printed '^lxb001.* lxb001'
  expect 0 "ssh" dcosforge ssh lxzk01 -- hostname
  printed '^lxzk01'
  expect 0 "export" dcosforge export exported
  expect 8 "plan is refused before adopt" dcosforge plan
  expect 8 "adopt asks" dcosforge adopt
  printed /var/lib/dcosforge/
}

stage_unchanged() { nodes_are_unchanged; }

stage_adopt() {
  expect 0 "adopt" dcosforge adopt --yes
  plan_is_empty
  expect 0 "Docker, the packages and /etc are untouched" is_unchanged "$system" "${machines[@]}"
}

# The spare machine joins.
stage_agent() {
  start_app
  use_lab_packages
  set_key time "{servers: [$bootstrap]}"
  add_node "$spare" "role: agent, address: $spare, attributes: [\"rack:r2\"]"
  expect 0 "adopt takes the spare machine" dcosforge adopt --yes
  expect 0 "up installs it from the old bootstrap machine" dcosforge up
  tail -n 12 "$work/out"
  expect 0 "Mesos has both racks" mesos_state "f\"{agent['hostname']}={agent['attributes']}\"
    for agent in doc['slaves'] if agent['active']"
  printed "${agents[0]}=[^=]*'rack': 'r1'"
  printed "$spare=[^=]*'rack': 'r2'"
  plan_is_empty
  expect 0 "the other machines are untouched" is_unchanged "$system" "${machines[@]}"
  expect 0 "the same task runs" until_true 120 is_same_task
}

stage_backup() {
  local servers
  start_app
  servers=$(on_masters 'cat /var/lib/dcos/exhibitor/zk.pid')
  rm -f backup.tar.gz
  expect 0 "backup" dcosforge backup backup.tar.gz
  mkdir "$work/backup"
  tar -xzf backup.tar.gz -C "$work/backup"
  expect 0 "its manifest is JSON" python3 -m json.tool "$work/backup/MANIFEST.json"
  expect 0 "its checksums are right" env -C "$work/backup" sha256sum -c SHA256SUMS
  head -c $(($(stat -c %s backup.tar.gz) / 2)) backup.tar.gz >"$work/torn.tar.gz"
  expect 3 "a torn archive is refused" dcosforge restore "$work/torn.tar.gz" --yes
  expect 8 "restore asks" dcosforge restore backup.tar.gz
  expect 0 "no ZooKeeper was stopped" \
    test "$(on_masters 'cat /var/lib/dcos/exhibitor/zk.pid')" = "$servers"
  expect 0 "the same task runs" until_true 120 is_same_task
}

# A removed app comes back, although the first restore is killed.
stage_restore() {
  local restore
  start_app
  remove_app
  : >"$desk/killed"
  dcosforge restore backup.tar.gz --yes -v >"$desk/killed" 2>&1 </dev/null &
  restore=$!
  until grep -qE 'replace-data .*(started|done)' "$desk/killed" ||
    ! kill -0 "$restore" 2>/dev/null; do sleep 0.2; done
  kill -KILL "$restore" || tail -n 40 "$desk/killed"
  expect 137 "restore is killed while it replaces the data" wait "$restore"
  expect 0 "the next one finishes" dcosforge restore backup.tar.gz --yes
  tail -n 12 "$work/out"
  # Search the killed restore's output too: only that one could ask Marathon what would change.
  cat "$desk/killed" >>"$work/out"
  printed "app /$app: restored"
  app_runs
  expect 0 "the replaced data are kept" \
    on_masters 'ls -d /var/lib/dcos/exhibitor/zookeeper/*/version-2.replaced-*'
  expect 0 "status" dcosforge status
}

stage_export() {
  start_app
  rm -rf exported
  expect 0 "export" dcosforge export exported
  remove_app
  expect 0 "Marathon accepts the exported file" \
    marathon apps -H 'Content-Type: application/json' --data-binary "@exported/apps/$app.json"
  app_runs
}

stage_practice() {
  rm -rf practice
  expect 0 "a practice copy" dcosforge init --from dcosforge.yaml -c practice/dcosforge.yaml
  expect 0 "it is valid" dcosforge validate -c practice/dcosforge.yaml
}

# upgrade_by_hand ADDRESS URL: downloads DC/OS's upgrade script from the URL, and runs it there.
upgrade_by_hand() {
  as_root "$1" "curl -fsS -o /root/upgrade.sh $2
    bash /root/upgrade.sh --skip-checks
    rm /root/upgrade.sh"
}

# A parameter is changed by hand with DC/OS's own upgrade script.
stage_drift() {
  local address url search=hand$EPOCHSECONDS.internal nodes=("${members[@]}")
  ! lists "$spare" || nodes+=("$spare")
  expect 0 "the old bootstrap machine generates an upgrade" over_ssh "$bootstrap" "
    sed -i '/^dns_search:/d' genconf/config.yaml
    echo 'dns_search: $search' >>genconf/config.yaml
    bash dcos_generate_config.sh --generate-node-upgrade-script $DCOSFORGE_LAB_VERSION"
  url=$(grep -o 'http://[^ ]*/dcos_node_upgrade.sh' "$work/out")
  for address in "${nodes[@]}"; do
    expect 0 "$address runs it" upgrade_by_hand "$address" "$url"
  done
  wait_until_healthy
  expect 8 "plan names the drift" dcosforge plan
  cat "$work/out"
  printed "dns_search: .* → $search on lxzk01"
  expect 8 "up changes nothing" dcosforge up --yes
  expect 0 "every node keeps the parameter" dcosforge exec --all -- \
    grep -qF "$search" /opt/mesosphere/etc/gate.env
  expect 0 "status names it too" until_true 120 dcosforge status
  printed "dns_search: .* → $search"
  expect 8 "import shows it" dcosforge import "${masters[1]}"
  printed "dns_search: .* → $search"
  cp dcosforge.yaml "$work/before.yaml"
  expect 0 "import takes it" dcosforge import "${masters[1]}" --force
  expect 0 "and keeps the operator's edits" cmp dcosforge.yaml "$work/before.yaml"
  plan_is_empty
  expect 0 "adopt updates the records" dcosforge adopt --yes
  plan_is_empty
  not_printed 'outside dcosforge'
}

# A parameter changes through the old bootstrap machine; the task keeps running.
stage_parameter() {
  # A new value each time, so that the stage can run again.
  local search=lab$EPOCHSECONDS.internal
  start_app
  sed -i '/^dns_search:/d' genconf/cluster.yaml
  echo "dns_search: $search" >>genconf/cluster.yaml
  if ! lists "$bootstrap"; then
    expect 8 "without a bootstrap node the change is refused" dcosforge up
    printed bootstrap
    expect 0 "the old nginx is removed" \
      over_ssh "$bootstrap" 'docker ps -q --filter ancestor=nginx:lab | xargs -r docker rm -f'
    cp "$DCOSFORGE_LAB_INSTALLER" dcos_generate_config.sh
    use_lab_nginx
    add_node "$bootstrap" "role: bootstrap, address: $bootstrap"
  fi
  expect 0 "adopt takes the old bootstrap machine" dcosforge adopt --yes
  expect 2 "plan shows the parameter" dcosforge plan
  printed "dns_search: .*$search"
  expect 0 "up applies it" dcosforge up
  tail -n 12 "$work/out"
  expect 0 "every node has it" dcosforge exec --role master --role agent -- \
    grep -qF "$search" /opt/mesosphere/etc/gate.env
  expect 0 "the same task runs" until_true 120 is_same_task
  expect 0 "on the same Docker" is_unchanged '^docker ' "${members[@]}"
  plan_is_empty
}
