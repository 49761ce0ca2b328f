# shellcheck shell=bash disable=SC2034,SC2154
# How far DC/OS is installed on this node.

# unit_runs UNIT: whether the unit is active or on its way there or back.
unit_runs() {
  case $(systemctl is-active "$1" 2>/dev/null) in
    active | activating | deactivating | reloading) true ;;
    *) false ;;
  esac
}

# is_skipped UNIT: whether a false condition kept it from starting, as DC/OS 2.1.3 does to etcd
# without Calico. ConditionResult is also "no" before the first start, but then has no timestamp.
is_skipped() {
  # A reimage holds the agent back with a condition of our own.
  [[ $1 != dcos-mesos-slave* ]] || return 1
  local shown
  shown=$(systemctl show -p ActiveState -p ConditionResult -p ConditionTimestampMonotonic "$1")
  [[ $shown == *ActiveState=inactive* && $shown == *ConditionResult=no* &&
    $shown == *ConditionTimestampMonotonic=[1-9]* ]]
}

# keep_file NAME TEXT: writes a file of the state folder. A power cut leaves the old or the new one.
keep_file() {
  { printf '%s\n' "$2" | dd of="$state_folder/$1.new" conv=fsync status=none &&
    mv -f "$state_folder/$1.new" "$state_folder/$1"; } || die "cannot write to $state_folder"
}

# look_at_dcos: sets dcos_state to absent, installing, installed or broken, dcos_roles to the role
# files separated by blanks, dcos_detail to what speaks for the state. Changes nothing.
#
# The bootstrap archive holds active/ and the marker /opt/mesosphere/bootstrap, in any order. Set-up
# adds active/dcos-config and removes the marker last. Once dcos-setup is enabled, an installation
# that was torn or failed can go on; before that, and with nothing of DC/OS on the disk, it can
# begin again. A stage brings its manifest to /opt/mesosphere in the same rename, so that an
# installation can go on from then on.
look_at_dcos() {
  local file
  dcos_roles='' dcos_detail='' dcos_state=absent
  for file in /etc/mesosphere/roles/*; do
    # Cloud templates and operators add roles of their own, such as aws_master.
    [[ -f $file && ${file##*/} =~ ^(master|slave|slave_public)$ ]] &&
      dcos_roles+="${dcos_roles:+ }${file##*/}"
  done
  if [[ -e /opt/mesosphere/active/dcos-config && ! -e /opt/mesosphere/bootstrap ]]; then
    dcos_state=installed dcos_detail='setup has finished'
  elif [[ -e /opt/mesosphere/install_progress && ! -e /opt/mesosphere/bootstrap ]]; then
    dcos_state=installed dcos_detail='an upgrade was interrupted and can be resumed'
  elif unit_runs dcosforge-install.service || unit_runs dcos-setup.service; then
    dcos_state=installing dcos_detail='the installation is running'
  elif [[ -e /etc/systemd/system/multi-user.target.wants/dcos-setup.service ||
    -e /opt/mesosphere/.dcosforge-stage ]]; then
    dcos_state=installing dcos_detail='the installation was interrupted and can be resumed'
  else
    for file in /opt/mesosphere /etc/systemd/system/dcos.target.wants \
      /etc/systemd/system/dcos.target; do
      [[ -d $file && -n $(ls -A "$file" 2>/dev/null) ]] || continue
      dcos_state=broken
      dcos_detail+="${dcos_detail:+, }$file"
    done
    [[ $dcos_state == absent ]] || dcos_detail="left over: $dcos_detail"
  fi
}

# find_release: sets `release` to the DC/OS that is active on this node, and `configuration` to the
# id of its configuration. Starts no process.
find_release() {
  local pattern='"version"[[:space:]]*:[[:space:]]*"([^"]*)"' text='' here=$PWD
  release='' configuration=''
  { IFS= read -r -d '' text </opt/mesosphere/etc/dcos-version.json; } 2>/dev/null
  [[ ! $text =~ $pattern ]] || release=${BASH_REMATCH[1]}
  if cd -P /opt/mesosphere/active/dcos-config 2>/dev/null; then
    configuration=${PWD##*/}
    cd "$here" || die "cannot return to $here"
  fi
}

# has_network_manager: whether dcos-net-setup.py would configure NetworkManager, by its own test.
# A drop-in that empties ExecStartPre decides for itself what runs.
has_network_manager() {
  [[ $(uname -r) == *el* ]] && has_unit NetworkManager.service &&
    ! grep -qsx 'ExecStartPre=' /etc/systemd/system/dcos-net.service.d/*.conf
}

# record_configuration: notes which configuration the record `installed` speaks of.
record_configuration() {
  find_release
  keep_file configuration "$configuration"
}

# exec_detect_ip [COMMAND...]: becomes DC/OS's detect_ip, in the environment that its units have.
exec_detect_ip() {
  local line variables=(PATH=/opt/mesosphere/bin:/usr/bin:/bin:/sbin)
  while IFS= read -r line; do
    [[ ! $line =~ ^[A-Za-z_][A-Za-z0-9_]*= ]] || variables+=("$line")
  done 2>/dev/null </opt/mesosphere/environment
  cd / && exec "$@" env -i "${variables[@]}" /opt/mesosphere/bin/detect_ip
}

# holds_leftovers FOLDER: whether it has any entry but lost+found, empty data disks, settings that
# belong there before an installation, and what scripts have put into an empty /var/lib/dcos.
holds_leftovers() {
  local entry mounts=''
  # A reimaged node has brought its own state.
  [[ $1 != /var/lib/* || ! -e $state_folder/reimaged ]] || return 1
  if [[ $1 == /var/lib/dcos && -e $state_folder/was-empty ]]; then
    # A script may have mounted a disk with what only DC/OS writes.
    for entry in exhibitor mesos navstar cockroach etcd; do
      holds_leftovers "$1/$entry" && return 0
    done
    [[ -e $1/cluster-id ]]
    return
  fi
  { read -r mounts <"$state_folder/mounts"; } 2>/dev/null
  for entry in "$1"/* "$1"/.[!.]*; do
    case $entry in
      */lost+found | /var/lib/dcos/mesos-slave-common | /var/lib/dcos/pki) continue ;;
    esac
    [[ ${mounts// // }/ == *"$entry/"* ]] && ! holds_leftovers "$entry" && continue
    [[ -e $entry || -L $entry ]] && return 0
  done
  return 1
}
