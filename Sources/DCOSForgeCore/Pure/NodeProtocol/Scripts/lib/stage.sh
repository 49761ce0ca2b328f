# shellcheck shell=bash disable=SC2034,SC2154
# The stage: DC/OS's bootstrap archive and packages, unpacked beside /opt/mesosphere before the
# installation. Parameters: those of served.sh.
#
# dcos-download is skipped once /opt/mesosphere/active exists, and pkgpanda fetches only packages
# that have no directory. Neither notices missing files, so a stage counts only with its manifest,
# which is written last and lists the checksums of the archives.

stage_folder=/opt/.dcosforge-stage
# The manifest moves to /opt/mesosphere with the stage, where look_at_dcos finds it.
stage_manifest=$stage_folder/.dcosforge-stage

# lock_stage: waits for an earlier run that lost its connection and may still be unpacking.
lock_stage() {
  mkdir -p "$state_folder" && exec 9>"$state_folder/stage.lock" && flock -w 600 9
}

discard_stage() {
  rm -f "$stage_manifest" && rm -rf --one-file-system "$stage_folder"
}

# plan_stage: sets bootstrap_id, packages and manifest from `digests`. Fails, with the reason in
# REPLY, if staging is not possible.
plan_stage() {
  local sum path name
  # Renaming the stage to /opt/mesosphere would replace the operator's mount, link or permissions.
  REPLY='/opt/mesosphere already exists'
  [[ ! -e /opt/mesosphere && ! -L /opt/mesosphere ]] || return
  bootstrap_id='' packages=() manifest=''
  while read -r sum path; do
    name=${path##*/}
    case $path in
      bootstrap/*.bootstrap.tar.xz) bootstrap_id=${name%%.*} ;;
      # Do not stage the packages that hold the cluster's configuration and secrets.
      packages/*--setup* | packages/custom-check-bins/*) continue ;;
      packages/*) packages+=("${name%.tar.xz}") ;;
      *) continue ;;
    esac
    manifest+=$'\n'"$sum  $path"
  done <<<"$digests"
  manifest=${manifest:1} REPLY='no packages are served'
  [[ -n $bootstrap_id ]] && ((${#packages[@]}))
}

# is_staged: whether the stage is complete and matches plan_stage's manifest.
is_staged() {
  [[ -f $stage_manifest && $(<"$stage_manifest") == "$manifest" ]]
}
