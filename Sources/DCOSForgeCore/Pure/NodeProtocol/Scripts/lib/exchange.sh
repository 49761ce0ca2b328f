# shellcheck shell=bash disable=SC1091,SC2034,SC2154
# Changing DC/OS where it runs. Given: url, inputs, and alike in length releases, paths and sums:
# for nodes of each release the place of their dcos_node_upgrade.sh below the URL, and its SHA-256.

mesosphere=/opt/mesosphere
upgrade_script=$state_folder/upgrade/dcos_node_upgrade.sh
# What DC/OS's package manager exchanges, each by way of NAME.new and NAME.old.
exchanged=("$mesosphere"/{active,bin,etc,include,lib,environment,environment.export} \
  "$mesosphere/active.buildinfo.full.json" /etc/systemd/system/dcos.target.wants)
# What an agent noted of its tasks, as JSON.
noted='""'

# fetch_upgrade: brings the script for this node's release and sets `packages` to what it makes
# active. `fits` is 0 when there is none for the release: all name the same packages. Fails, and
# prints what came, unless the script has its SHA-256.
fetch_upgrade() {
  local index place=0 sum='' word words folder=${upgrade_script%/*}
  find_release
  fits=0 packages=()
  for index in "${!releases[@]}"; do
    [[ ${releases[index]} != "$release" ]] || place=$index fits=1
  done
  # Others may neither look into it nor write there, so what was checked is what runs.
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

# is_active: whether exactly these packages run here, and no exchange was cut off. Starts no
# process.
is_active() {
  local id
  [[ ! -e $mesosphere/install_progress ]] || return 1
  for id in "${packages[@]}"; do
    [[ -d $mesosphere/packages/$id &&
      $mesosphere/active/${id%%--*} -ef $mesosphere/packages/$id ]] || return 1
  done
}

# report_upgrade STATE STATUS: prints the end.
report_upgrade() {
  find_release
  json_file "$state_folder/$unit.log" 16384
  json upgrade state "$1" status: "$2" release "$release" log: "$REPLY" \
    noted: "$noted"
  finish
  exit 0
}
