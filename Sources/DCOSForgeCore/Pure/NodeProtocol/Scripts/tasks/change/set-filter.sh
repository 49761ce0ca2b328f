# shellcheck shell=bash disable=SC2154
# uses: dcos fixes filter clients load-filter
# Loads the packet filter, and has each boot load it before the network is up. Parameters: those of
# clients.sh and load-filter.sh, address, access (the line that filter_access prints), and
# is_recorded (0 to leave an open node that is in use open, and any other its saved filter).

firewalls='iptables.service ip6tables.service ipset.service netfilter-persistent.service'
firewalls+=' nftables.service ufw.service'

# Nothing requires the unit: systemd would then restart Docker with it.
filter_unit="[Unit]
Description=Packet filter of dcosforge
DefaultDependencies=no
After=local-fs.target $firewalls
Wants=network-pre.target
Before=network-pre.target network.target docker.service

[Service]
Type=oneshot
RemainAfterExit=yes
ExecStart=/bin/bash $filter_file load_at_boot"

# Rules that the site has saved include ours, and do not load without the sets that those name.
sets_unit="[Unit]
Description=Address sets for the packet filter of dcosforge
DefaultDependencies=no
After=local-fs.target
Before=$firewalls dcosforge-filter.service shutdown.target
Conflicts=shutdown.target

[Service]
ExecStartPre=/bin/bash $filter_file fill_sets
ExecStart=/bin/bash $filter_file follow_addresses
Restart=on-failure
RestartSec=30"

# Red Hat's ipset.service, which starts in between, destroys the sets that the site has not saved.
# An order after it would be a cycle on Debian, where one unit has both names.
iptables_drop_in="[Service]
ExecStartPre=-/bin/bash $filter_file fill_sets"

print_filter_script() {
  find_ssh_port
  # The node's own interface is filtered even if it is named like one of Docker's, such as br-ex.
  # shellcheck disable=SC2034 # read by load-filter.sh
  interface=$(ip -o -4 address show to "$address" | awk '$2 != "lo" { print $2; exit }')
  printf 'digest=%s\n# %s\n' "$filter_digest" "access $access"
  # bash writes a here-document to a file, and the system disk may be full.
  printf '%s\n' 'set -o pipefail' 'export LC_ALL=C TMPDIR=/run'
  declare -p filter_digest filter_record interface inner_interfaces ssh_port nodes iptables_rules \
    ip6tables_rules
  declare -f for_each_family family_rules live_rules fill_set fill_own fill_sets follow_addresses \
    load_family load_filter close_family load_at_boot
  # shellcheck disable=SC2016 # for the saved script
  echo '"${1:-load_filter}"'
}

# enable_unit NAME TEXT
enable_unit() {
  local file=/etc/systemd/system/$1 wants=${filter_link%/*}
  replace_file "$file" "$2"$'\n\n[Install]\nWantedBy=multi-user.target' && mkdir -p "$wants" &&
    ln -sfn "$file" "$wants/$1" && sync_file "$wants"
}

enable_sets() {
  local unit
  for unit in iptables ip6tables; do
    replace_file "/etc/systemd/system/$unit.service.d/dcosforge.conf" "$iptables_drop_in" || return
  done
  enable_unit dcosforge-sets.service "$sets_unit"
}

install_filter() {
  local text
  have ipset || die 'ipset is not installed'
  if $keeps_saved; then text=$(<"$filter_file"); else text=$(print_filter_script); fi
  # Loading comes first, so that no boot depends on rules that the node cannot load.
  bash -s <<<"$text" >&2 || die 'cannot load the packet filter'
  { enable_unit "${filter_link##*/}" "$filter_unit" && { $keeps_saved || enable_sets; } &&
    replace_file "$filter_file" "$text"; } ||
    die "cannot save the packet filter${problem:+: $problem}"
  $keeps_saved || systemctl start dcosforge-sets.service >&2 || die 'cannot start dcosforge-sets'
  # firewalld erases all rules when it starts, and D-Bus can start a unit that is only disabled.
  ! has_unit firewalld.service || unit_runs firewalld.service ||
    systemctl mask --no-reload firewalld.service >&2
}

mkdir -p "$state_folder"
exec 9>"$state_folder/filter.lock"
flock -w 60 9 || die 'another run is changing the packet filter'
look_at_dcos
changed=true keeps_saved=false
((is_recorded)) || [[ ! -s $filter_file ]] || keeps_saved=true
case $(filter_state) in
  "loaded $filter_digest") changed=false ;;
  loaded*) ! $keeps_saved || changed=false ;;
  # A blank node gets its filter after its prerequisites, which include ipset.
  absent) if is_in_use; then ((is_recorded)); else have ipset; fi || changed=false ;;
esac
! $changed || install_filter
print_filter isChanged: $changed
finish
