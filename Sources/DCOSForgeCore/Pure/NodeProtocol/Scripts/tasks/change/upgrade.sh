# shellcheck shell=bash disable=SC1091,SC2034,SC2154,SC2317
# Exchanges the packages of DC/OS on this node, or ends an exchange that was cut off. Given: what
# exchange.sh names, change (a name for it), tasks (what runs on an agent), and part: begin (only
# notes that the node is unfinished, and its tasks), exchange, reported (somebody was shown what
# became of its tasks), or end (the node has proved itself).

make_work_folder
unit=dcosforge-upgrade

# In the unit. All units of DC/OS stop and start meanwhile.
upgrade() {
  local name
  # After a reboot in the middle DC/OS goes on by itself; two package managers would tear it.
  [[ $(systemctl is-active dcos-setup.service) != activating ]] ||
    systemctl start dcos-setup.service
  # Between two renames a name is gone; what is there again is enough for the package manager.
  for name in "${exchanged[@]}"; do
    [[ -e $name || ! -e $name.old ]] || mv "$name.old" "$name" || return
  done
  if ((fits)) && [[ ! -e $mesosphere/install_progress ]]; then
    # DC/OS's instructions for agents begin with this; the exchange makes the folder again.
    [[ -e /etc/mesosphere/roles/master ]] || rm -f "$mesosphere/lib/libltdl.so.7"
    # Its checks are ours to make: from 1.12 on they are empty.
    bash "$upgrade_script" --skip-checks --verbose
  else
    set +u
    . "$mesosphere/environment.export" || return
    pkgpanda activate --no-block "${packages[@]}"
  fi
}

# note_unfinished: until the end the node counts as changed otherwise than anything.
note_unfinished() {
  local before=''
  { before=$(<"$state_folder/installed"); } 2>/dev/null
  before=${before%$'\n'unfinished *}
  keep_file installed "$before"$'\n'"unfinished $change"
}

# revert_scripts: pkgpanda never fetches a package again, so an edited detect script would stay.
revert_scripts() {
  local name file expanded=$mesosphere/etc/expanded.config.json
  find_release
  for name in detect_ip{,_public,6}; do
    for file in "$mesosphere"/{active/dcos-config/bin,bin}/"$name"; do
      [[ ! -L $file && -e $expanded && $file -nt $expanded ]] || continue
      if [[ ! -d $work/config ]]; then
        fetch config 60 "$url/packages/dcos-config/$configuration.tar.xz" -f
        mkdir "$work/config" && tar -xf "$work/config.body" -C "$work/config" || return
      fi
      [[ -e $work/config/bin/$name ]] || continue
      cp -p "$file" "$state_folder/$name.edited" || return
      cp -p "$work/config/bin/$name" "$file.new" && sync && mv -f "$file.new" "$file" || return
    done
  done
}

# complete STATE STATUS: starts what an exchange left down.
complete() {
  local is_reverted=1
  revert_scripts || is_reverted=0
  # The target itself may be active although its units were stopped.
  { systemctl daemon-reload && systemctl enable dcos.target &&
    systemctl start --no-block dcos.target; } >>"$state_folder/$unit.log" 2>&1
  ((is_reverted)) || die "cannot revert the edited detect scripts to those of $configuration"
  report_upgrade "$1" "$2"
}

case $part in
  begin)
    note_unfinished
    # What ran before the first attempt counts, also on the way back.
    [[ -z $tasks || -s $state_folder/tasks ]] || keep_file tasks "$tasks"
    json_whole_file "$state_folder/tasks" 1048576
    noted=$REPLY
    report_upgrade current ''
    ;;
  reported)
    rm -f "$state_folder/tasks"
    report_upgrade current ''
    ;;
  end)
    rm -f "$state_folder/tasks"
    record_configuration
    keep_file installed "$inputs"
    report_upgrade current ''
    ;;
esac
join_detached "$inputs"
status=$REPLY
if ! fetch_upgrade; then
  finish
  exit 0
fi
if ((!joined)); then
  # After a power cut in the middle the new files may be empty.
  if is_active && [[ ! -e $state_folder/$unit.key || -e $state_folder/$unit.status ]]; then
    : >"$state_folder/$unit.log"
    complete current ''
  fi
  [[ $fits == 1 || -e $mesosphere/install_progress ]] || is_active ||
    report_upgrade other-release ''
  note_unfinished
  run_detached "$inputs" upgrade mesosphere exchanged fits upgrade_script packages upgrade
  status=$REPLY
fi
is_active && complete upgraded "$status"
[[ -n $status ]] || report_upgrade torn ''
report_upgrade failed "$status"
