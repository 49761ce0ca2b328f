# shellcheck shell=bash disable=SC1091,SC2034,SC2154
# Shared code for upgrading DC/OS in place. Parameters: url (the bootstrap URL), inputs (the target
# version, installer and configuration), and the parallel arrays releases, paths and sums: for each
# installed release, its dcos_node_upgrade.sh (below url) and SHA-256. Also those of served.sh.

mesosphere=/opt/mesosphere
upgrade_script=$state_folder/upgrade/dcos_node_upgrade.sh
repository=$state_folder/upgrade/repository
# The paths that pkgpanda swaps, each through NAME.new and NAME.old.
exchanged=("$mesosphere"/{active,bin,etc,include,lib,environment,environment.export} \
  "$mesosphere/active.buildinfo.full.json" /etc/systemd/system/dcos.target.wants)
# The task list saved on an agent, as JSON.
noted='""'
# The operator's files that gave way to DC/OS's, one per line.
set_aside=''

# fetch_upgrade: downloads the upgrade script for this node's release and sets `packages` to those
# it activates. If no script is for this release, sets `fits` to 0 and reads the first script, as
# all list the same packages. On a SHA-256 mismatch, prints the download's result and fails.
fetch_upgrade() {
  local index place=0 sum='' word words folder=${upgrade_script%/*}
  find_release
  fits=0 packages=()
  for index in "${!releases[@]}"; do
    [[ ${releases[index]} != "$release" ]] || place=$index fits=1
  done
  # Only root has access, so the script cannot change after it is verified.
  { mkdir -p "$folder" && chmod 700 "$folder" && rm -f "$upgrade_script"; } ||
    die "cannot create $folder"
  fetch upgrade 60 "$url${paths[place]}" -f
  if [[ $(<"$work/upgrade.status") == 0 && -e $work/upgrade.body ]]; then
    sum=$(sha256sum <"$work/upgrade.body")
    sum=${sum%% *}
  fi
  if [[ $sum != "${sums[place]}" ]]; then
    json_fetched installer upgrade 0 sum "$sum"
    return 1
  fi
  mv -f "$work/upgrade.body" "$upgrade_script" || die "could not write $upgrade_script"
  while read -ra words || ((${#words[@]})); do
    [[ "${words-} ${words[1]-}" == 'pkgpanda activate' ]] || continue
    for word in "${words[@]:2}"; do
      [[ $word == [!-]*--* ]] && packages+=("$word")
    done
  done <"$upgrade_script"
  ((${#packages[@]})) || die "$url${paths[place]} lists no packages"
}

# mirror_missing: sets `missing` to the packages that the node lacks, and downloads them.
mirror_missing() {
  local id
  missing=()
  for id in "${packages[@]}"; do
    [[ ! -d $mesosphere/packages/$id ]] || continue
    missing+=("$id")
    mirror "$repository" "packages/${id%%--*}/$id.tar.xz"
  done
}

# add_missing: has pkgpanda unpack the verified downloads. dcos_node_upgrade.sh, which verifies
# nothing, then has nothing left to fetch. Runs in a systemd unit (detached.sh).
add_missing() (
  set +u
  ((${#missing[@]})) || exit 0
  . "$mesosphere/environment.export" &&
    pkgpanda fetch --repository-url="file://$repository" "${missing[@]}" && rm -rf "$repository"
)

# is_active: whether these packages are active and no swap was interrupted. Starts no process.
is_active() {
  local id
  [[ ! -e $mesosphere/install_progress ]] || return 1
  for id in "${packages[@]}"; do
    [[ -d $mesosphere/packages/$id &&
      $mesosphere/active/${id%%--*} -ef $mesosphere/packages/$id ]] || return 1
  done
}

# report_upgrade STATE STATUS: prints the result and exits.
report_upgrade() {
  find_release
  json_file "$state_folder/$unit.log" 16384
  json upgrade state "$1" status: "$2" release "$release" log: "$REPLY" \
    noted: "$noted" setAside "$set_aside"
  finish
  exit 0
}
