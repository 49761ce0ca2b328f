# shellcheck shell=bash disable=SC2154,SC2317
# uses: capture dcos detached installer served stage
# Installs DC/OS on this node, or resumes doing so. Parameters: role, url, installer (the SHA-256 of
# dcos_install.sh), digests (see served.sh), inputs (what DC/OS was generated from, to record),
# attributes, region, zone, stages (1 to use the staged packages).

make_work_folder
unit=dcosforge-install
# The verified copy of the served files. It stays until setup has finished, which resumes at boot.
repository=$installer_folder/repository

# Runs in its own systemd unit (detached.sh). The preflight has passed in an earlier step; here it
# would reject staged packages, or the files of an interrupted installation.
install_dcos() {
  if ((uses_stage)); then
    mv -T "$stage_folder" /opt/mesosphere || return 1
  elif ((resumes)) && [[ ! -e /opt/mesosphere/active/dcos-config ]]; then
    # dcos-download is skipped once active/ exists, however little of the archive was unpacked.
    systemctl stop dcos-setup.service dcos-download.service 2>/dev/null
    rm -rf --one-file-system /opt/mesosphere/* || return 1
  fi
  cd "$repository" || return 1
  bash dcos_install.sh --disable-preflight "$role" && rm -f /opt/mesosphere/.dcosforge-stage
}

# choose_stage: sets uses_stage. A stage that is incomplete or of another release is discarded.
choose_stage() {
  uses_stage=0
  [[ -e $stage_folder ]] && lock_stage || return 0
  if ((stages && !resumes)) && plan_stage && is_staged; then
    uses_stage=1
  else
    discard_stage
  fi
}

# fill_repository: downloads what the stage lacks, and writes a dcos_install.sh that installs from
# those files. DC/OS verifies no download, but accepts a file:// URL, as its SSH installer uses one.
fill_repository() {
  local path name paths=() script=$repository/dcos_install.sh
  while read -r _ path; do
    name=${path##*/}
    [[ $path != dcos_install.sh ]] || continue
    ((uses_stage)) && [[ $path == bootstrap/* || -d $stage_folder/packages/${name%.tar.xz} ]] ||
      paths+=("$path")
  done <<<"$digests"
  mirror "$repository" ${paths[@]+"${paths[@]}"}
  sed -E -e "\#setup-flags/repository-url#,+2 s#[a-z]+://[^'[:space:]]+#file://$repository#" \
    -e "s#[a-z]+://[^[:space:]]+(/bootstrap/[0-9a-f]+\.bootstrap\.tar\.xz)#file://$repository\1#" \
    "$installer_folder/dcos_install.sh" >"$script" || die "cannot write $script"
  [[ $(grep -cF "file://$repository" "$script") == 2 ]] ||
    die 'dcos_install.sh has an unknown format, so its downloads cannot be verified'
}

# In all releases, the agent units read this file. The last assignment of a variable wins.
set_attributes() {
  mkdir -p /var/lib/dcos &&
    printf "\nMESOS_ATTRIBUTES='%s'\n" "$attributes" >>/var/lib/dcos/mesos-slave-common
}

# Sets the region and zone in a systemd drop-in, because before DC/OS 1.13 the Mesos master's unit
# reads no environment file that survives an upgrade.
set_fault_domain() {
  local folder=/etc/systemd/system/dcos-mesos-${role/_/-}.service.d domain
  printf -v domain '{"fault_domain":{"region":{"name":"%s"},"zone":{"name":"%s"}}}' \
    "$region" "$zone"
  mkdir -p "$folder" &&
    printf "[Service]\nEnvironment='MESOS_DOMAIN=%s'\n" "$domain" >"$folder/fault-domain.conf"
}

# report STATE STATUS: prints the result, with the journal after a failure, and exits.
report() {
  local log
  look_at_dcos
  # From here on, /var/lib/dcos holds more than the files of user scripts.
  [[ $dcos_state == absent ]] || rm -f "$state_folder/was-empty"
  # Clean up here, because setup may have finished by itself after a reboot.
  [[ $dcos_state != installed ]] || rm -rf /opt/mesosphere/.dcosforge-stage "$repository"
  [[ $1 != installed && $1 != joined ]] || record_configuration
  json_file "$state_folder/$unit.log" 16384
  log=$REPLY
  : >"$work/journal"
  if [[ $1 == failed || $1 == torn ]]; then
    journalctl -q --no-pager -o cat -n 40 -u dcos-download -u dcos-setup \
      >"$work/journal" 2>/dev/null
  fi
  json_file "$work/journal" 16384
  json install-result state "$1" status: "$2" dcos "$dcos_state" roles "$dcos_roles" \
    detail "$dcos_detail" log: "$log" journal: "$REPLY"
  finish
  exit 0
}

# Never interrupt a running installation: wait for our unit or, after a reboot, for dcos-setup.
mkdir -p "$state_folder" || die "cannot create $state_folder"
join_detached "$role $url"
status=$REPLY
# While dcos-download runs, dcos-setup is only queued, which reads as inactive.
if ((!joined)) && { unit_runs dcos-setup.service || unit_runs dcos-download.service; }; then
  joined=1
  status=0
  systemctl start dcos-setup.service >"$state_folder/$unit.log" 2>&1 || status=$?
fi
look_at_dcos
resumes=0
case $dcos_state in
  installed)
    [[ $dcos_roles == "$role" ]] || report other-role ''
    ((joined)) && report joined "$status"
    before=$inputs
    { before=$(<"$state_folder/installed"); } 2>/dev/null
    [[ $before == "$inputs" ]] || report outdated ''
    : >>"$state_folder/$unit.log"
    report unchanged ''
    ;;
  broken) report broken '' ;;
  installing)
    [[ $dcos_roles == "$role" || -z $dcos_roles ]] || report other-role ''
    resumes=1
    ;;
esac

if ((!joined)); then
  if ! fetch_installer; then
    finish
    exit 0
  fi
  choose_stage
  fill_repository
  # Record the inputs before installing, so that a later run can compare them with its own.
  if ((!resumes)); then
    keep_file installed "$inputs"
    [[ $role == master ]] || keep_file attributes-applied "$attributes"
    [[ -z $attributes ]] || set_attributes || die 'could not write the Mesos attributes'
    [[ -z $region ]] || set_fault_domain || die 'could not write the Mesos fault domain'
  fi
  run_detached "$role $url" install_dcos role resumes uses_stage stage_folder repository \
    install_dcos
  status=$REPLY
  look_at_dcos
  [[ $status == 0 && $dcos_state == installed ]] && report installed 0
fi
[[ -z $status ]] && report torn ''
report failed "$status"
