# shellcheck shell=bash disable=SC1091,SC2034,SC2154,SC2317
# uses: capture dcos detached served exchange own-files
# Swaps this node's DC/OS packages, or finishes an interrupted swap. Parameters: those of
# exchange.sh, change (a name for the change), tasks (those on an agent), and part: begin (only
# marks the node as unfinished and saves its tasks), exchange, reported (the user has been shown
# what happened to the tasks), or end (the node has passed its checks).

make_work_folder
unit=dcosforge-upgrade

# Runs in the detached unit. Stops and starts all DC/OS units.
upgrade() {
  local name status=0
  # After a reboot, dcos-setup resumes the swap. Wait for it: two pkgpandas would corrupt the node.
  [[ $(systemctl is-active dcos-setup.service) != activating ]] ||
    systemctl start dcos-setup.service
  # An interruption between two renames leaves a path missing. pkgpanda only needs the old one back.
  for name in "${exchanged[@]}"; do
    [[ -e $name || ! -e $name.old ]] || mv "$name.old" "$name" || return
  done
  add_missing && keep_own_files || return
  (swap_packages) || status=$?
  return_own_files || return
  return "$status"
}

swap_packages() {
  if ((fits)) && [[ ! -e $mesosphere/install_progress ]]; then
    # DC/OS's upgrade instructions for agents begin by removing this library. The swap recreates its
    # directory.
    [[ -e /etc/mesosphere/roles/master ]] || rm -f "$mesosphere/lib/libltdl.so.7"
    # dcosforge runs its own checks; from 1.12 on, the script's checks are empty.
    bash "$upgrade_script" --skip-checks --verbose
  else
    set +u
    . "$mesosphere/environment.export" || return
    pkgpanda activate --no-block "${packages[@]}"
  fi
}

# note_unfinished: marks the file `installed`, which lists what DC/OS was installed from, so that it
# matches no configuration until the `end` part.
note_unfinished() {
  local before=''
  { before=$(<"$state_folder/installed"); } 2>/dev/null
  before=${before%$'\n'unfinished *}
  keep_file installed "$before"$'\n'"unfinished $change"
}

# revert_scripts: restores edited ip-detect scripts from the configuration package. pkgpanda never
# fetches a package again, so the edits would stay.
revert_scripts() {
  local name file expanded=$mesosphere/etc/expanded.config.json
  find_release
  for name in detect_ip{,_public,6}; do
    for file in "$mesosphere"/{active/dcos-config/bin,bin}/"$name"; do
      [[ ! -L $file && -e $expanded && $file -nt $expanded ]] || continue
      if [[ ! -d $work/config ]]; then
        fetch_verified "packages/dcos-config/$configuration.tar.xz" "$work/config.tar" &&
          mkdir "$work/config" && tar -xf "$work/config.tar" -C "$work/config" || return
      fi
      [[ -e $work/config/bin/$name ]] || continue
      cp -p "$file" "$state_folder/$name.edited" || return
      cp -p "$work/config/bin/$name" "$file.new" && sync && mv -f "$file.new" "$file" || return
    done
  done
}

# complete STATE STATUS: starts the units that a swap left stopped, and reports.
complete() {
  local is_reverted=1
  revert_scripts || is_reverted=0
  # The target itself may be active although its units were stopped.
  { systemctl daemon-reload && systemctl enable dcos.target &&
    systemctl start --no-block dcos.target; } >>"$state_folder/$unit.log" 2>&1
  ((is_reverted)) || die "cannot revert the edited detect scripts to those of $configuration"
  set_aside=$(list_set_aside | head -n 100)
  report_upgrade "$1" "$2"
}

case $part in
  begin)
    note_unfinished
    # Keep the task list from before the first attempt, also during a rollback.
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
  # Skip the swap only if no earlier one was cut short: after a power cut, new files may be empty,
  # and the units may have started without the operator's files.
  if is_active && [[ ! -d $waiting ]] &&
    [[ ! -e $state_folder/$unit.key || -e $state_folder/$unit.status ]]; then
    : >"$state_folder/$unit.log"
    complete current ''
  fi
  [[ $fits == 1 || -e $mesosphere/install_progress ]] || is_active ||
    report_upgrade other-release ''
  mirror_missing
  note_unfinished
  run_detached "$inputs" upgrade mesosphere exchanged fits upgrade_script packages upgrade \
    repository missing add_missing swap_packages "${own_files_code[@]}"
  status=$REPLY
fi
is_active && [[ ! -d $waiting ]] && complete upgraded "$status"
[[ -n $status ]] || report_upgrade torn ''
report_upgrade failed "$status"
