# shellcheck shell=bash disable=SC2154,SC2317
# Installs DC/OS on this node, or goes on with it. Given: role, url, installer, inputs, attributes,
# region, zone, stages (1 or 0).

make_work_folder
unit=dcosforge-install

# In the unit. The preflight has passed in a step of its own; here it would refuse a stage, and what
# an interrupted installation has left.
install_dcos() {
  if ((uses_stage)); then
    mv -T "$stage_folder" /opt/mesosphere || return 1
  elif ((resumes)) && [[ ! -e /opt/mesosphere/active/dcos-config ]]; then
    # dcos-download is skipped once active/ exists, however little of the archive was unpacked.
    systemctl stop dcos-setup.service dcos-download.service 2>/dev/null
    rm -rf --one-file-system /opt/mesosphere/* || return 1
  fi
  cd "$installer_folder" || return 1
  bash dcos_install.sh --disable-preflight "$role" && rm -f /opt/mesosphere/.dcosforge-stage
}

# choose_stage: sets uses_stage. A stage that is incomplete or of another release is discarded.
choose_stage() {
  uses_stage=0
  [[ -e $stage_folder ]] && lock_stage || return 0
  if ((stages && !resumes)) && plan_stage "$installer_folder/dcos_install.sh" && is_staged; then
    uses_stage=1
  else
    discard_stage
  fi
}

# The units of agents read the file in all releases; the last line for a variable counts.
set_attributes() {
  mkdir -p /var/lib/dcos &&
    printf "\nMESOS_ATTRIBUTES='%s'\n" "$attributes" >>/var/lib/dcos/mesos-slave-common
}

# Before 1.13 the unit of masters reads no file that outlives an upgrade.
set_fault_domain() {
  local folder=/etc/systemd/system/dcos-mesos-${role/_/-}.service.d domain
  printf -v domain '{"fault_domain":{"region":{"name":"%s"},"zone":{"name":"%s"}}}' \
    "$region" "$zone"
  mkdir -p "$folder" &&
    printf "[Service]\nEnvironment='MESOS_DOMAIN=%s'\n" "$domain" >"$folder/fault-domain.conf"
}

# report STATE STATUS: prints the end; with the journal when it is not a good one.
report() {
  local log
  look_at_dcos
  # From here on /var/lib/dcos holds more than the scripts put there.
  [[ $dcos_state == absent ]] || rm -f "$state_folder/was-empty"
  # Set-up may have finished by itself, after a reboot.
  [[ $dcos_state != installed ]] || rm -f /opt/mesosphere/.dcosforge-stage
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

# What runs already is never torn: our unit, or, after a reboot, dcos-setup by itself.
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
  # What is begun is kept before it begins: a later run compares it with what it wants.
  if ((!resumes)); then
    keep_file installed "$inputs"
    [[ $role == master ]] || keep_file attributes-applied "$attributes"
    [[ -z $attributes ]] || set_attributes || die 'could not write the Mesos attributes'
    [[ -z $region ]] || set_fault_domain || die 'could not write the Mesos fault domain'
  fi
  run_detached "$role $url" install_dcos role resumes uses_stage stage_folder installer_folder \
    install_dcos
  status=$REPLY
  look_at_dcos
  [[ $status == 0 && $dcos_state == installed ]] && report installed 0
fi
[[ -z $status ]] && report torn ''
report failed "$status"
