# shellcheck shell=bash disable=SC2034,SC2154
# The stage: DC/OS's bootstrap archive and packages, unpacked beside /opt/mesosphere before the
# installation. Parameters: url.
#
# dcos-download is skipped once /opt/mesosphere/active exists, and pkgpanda fetches only packages
# that have no directory. Neither notices missing files, so a stage counts only with its manifest,
# which is written last and lists the bootstrap ID and the package IDs.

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

# download PATH...: fetches paths below `url`, with extra options from `curl_options`. The URL may
# hold a password, so it stays out of the arguments, which every user can read.
download() {
  local path text='' base=${url//\\/\\\\}
  for path; do text+="url = \"${base//\"/\\\"}/$path\""$'\n'; done
  # Give up below 10 kB/s: dcos-download's limit is 100 kB/s, but here up to eight workers share it.
  # shellcheck disable=SC2086 # single words
  curl -q -fsS --noproxy '*' --connect-timeout 20 -Y 10000 -y 60 ${curl_options-} -K - <<<"$text"
}

# read_ids PATH: sets `ids` to the package IDs in a served JSON list.
read_ids() {
  local text id pattern='^[a-zA-Z0-9@_+][a-zA-Z0-9@._+-]*--[a-zA-Z0-9@_+:.]+$'
  text=$(curl_options='--max-filesize 65536' download "$1") || return
  read -r -d '' -a ids <<<"${text//[][\",]/ }"
  ((${#ids[@]})) || return
  for id in "${ids[@]}"; do [[ $id =~ $pattern ]] || return; done
}

# plan_stage INSTALLER: sets bootstrap_id, packages and manifest from a dcos_install.sh. Fails, with
# the reason in REPLY, if staging is not possible.
plan_stage() {
  local text id ids
  local archive='/bootstrap/([0-9a-f]{40})\.bootstrap\.tar\.xz'
  local list=$'setup-flags/cluster-package-list["\'<[:space:]]+([0-9a-f]{40})'
  # Renaming the stage to /opt/mesosphere would replace the operator's mount, link or permissions.
  REPLY='/opt/mesosphere already exists'
  [[ ! -e /opt/mesosphere && ! -L /opt/mesosphere ]] || return
  REPLY='dcos_install.sh has an unknown format'
  text=$(<"$1")
  [[ $text == *'ConditionPathExists=!/opt/mesosphere/active/'* && $text =~ $archive ]] || return
  bootstrap_id=${BASH_REMATCH[1]}
  [[ $text =~ $list ]] || return
  REPLY='the package list is missing or has an unknown format'
  read_ids "package_lists/${BASH_REMATCH[1]}.package_list.json" || return
  packages=() manifest=$bootstrap_id
  for id in "${ids[@]}"; do
    # Do not stage the packages that hold the cluster's configuration and secrets.
    [[ $id != *--setup* && $id != custom-check-bins--* ]] || continue
    packages+=("$id") manifest+=$'\n'$id
  done
  ((${#packages[@]}))
}

# is_staged: whether the stage is complete and matches plan_stage's manifest.
is_staged() {
  [[ -f $stage_manifest && $(<"$stage_manifest") == "$manifest" ]]
}
