# shellcheck shell=bash disable=SC2154,SC2317
# uses: capture dcos detached
# Runs dcos_generate_config.sh. Parameters: folder, installer (its file name there), sha256, inputs
# (one line per input), releases (of the nodes to upgrade; none for a new cluster), proof (empty, or
# a configuration ID, the directory that must reproduce it, and a subdirectory to create).

make_work_folder
unit=dcosforge-generate
unproved=86

# prove: checks that the installer reproduces the configuration ID in `proof`. On a mismatch, keeps
# the directory for the operator to compare. Runs in its own systemd unit (detached.sh).
prove() {
  local id
  ((${#proof[@]})) || return 0
  if [[ $(cat "$state_folder/proved" 2>/dev/null) != "$sha256" ]]; then
    mkdir -p "${proof[1]}/${proof[2]}" && chmod 700 "${proof[1]}" || return
    (cd "${proof[1]}" && rm -f genconf/cluster_packages.json && bash "$folder/$installer") || return
    id=$(grep -o -m 1 'dcos-config--setup_[0-9a-f]*' "${proof[1]}/genconf/cluster_packages.json")
    echo "generated: ${id%%$'\n'*}"
    [[ ${id%%$'\n'*} == "${proof[0]}" ]] || return "$unproved"
    echo "$sha256" >"$state_folder/proved"
  fi
  # Remove proof/ only if it is empty: on an imported cluster, it may be the operator's own.
  rm -rf proof/dcos-config--setup_*
  rmdir proof 2>/dev/null
  return 0
}

# Runs in the detached unit. Records success last, and only if the generated files exist.
generate() {
  cd "$folder" || return 1
  # A prepared layer includes staged packages, which the bootstrap node does not need.
  rm -rf --one-file-system /opt/.dcosforge-stage
  prove || return
  retire_checks || return
  rm -f "$state_folder"/{generated,upgrade-scripts,digests}
  if ((${#releases[@]})); then
    generate_upgrades || return
  else
    rm -rf genconf/serve
    bash "$installer" || return
  fi
  [[ -s genconf/serve/dcos_install.sh && -s genconf/serve/bootstrap.latest ]] || return 0
  printf '%s\n' "$inputs" >"$state_folder/generated.new"
  mv -f "$state_folder/generated.new" "$state_folder/generated"
}

# Moves away the check programs that `inputs` does not list (as a path and 16 digits): DC/OS ships
# everything in check_bins, and the directory's existence affects the configuration ID.
retire_checks() {
  local file
  for file in genconf/check_bins/*; do
    [[ -e $file && $'\n'$inputs$'\n' != *$'\n'"$file "????????????????$'\n'* ]] || continue
    mv --backup=numbered "$file" "genconf/check_bins.${file##*/}" || return
    rmdir genconf/check_bins 2>/dev/null
  done
  return 0
}

# Generates an upgrade script per release. serve.sh withdraws the old configuration.
generate_upgrades() {
  local release path sum
  for release in "${releases[@]}"; do
    bash "$installer" --generate-node-upgrade-script "$release" |
      tee "$state_folder/upgrade-url" || return
    path=$(grep -o 'Node upgrade script URL: [^[:cntrl:][:space:]]*' "$state_folder/upgrade-url")
    path=/upgrade/${path##*/upgrade/}
    # The generator may exit with 0 without writing the script.
    [[ $path != /upgrade/ && -s genconf/serve$path ]] || return 1
    sum=$(sha256sum <"genconf/serve$path")
    printf '%s %s %s\n' "$release" "$path" "${sum%% *}" >>"$state_folder/upgrade-scripts"
  done
}

# is_current: whether genconf/serve comes from these inputs, with a script for each release.
is_current() {
  local release scripts=''
  [[ $(cat "$state_folder/generated" 2>/dev/null) == "$inputs" ]] &&
    [[ -s $folder/genconf/serve/dcos_install.sh && -s $folder/genconf/serve/bootstrap.latest ]] ||
    return 1
  { scripts=$'\n'$(<"$state_folder/upgrade-scripts"); } 2>/dev/null
  for release in ${releases[@]+"${releases[@]}"}; do
    [[ $scripts == *$'\n'"$release "* ]] || return 1
  done
}

report() {
  local is_there=false release path sum target
  [[ -s $folder/genconf/serve/dcos_install.sh ]] && is_there=true
  if ((${#releases[@]})) && is_current; then
    while read -r release path sum; do
      target=$(sed -n 's/^echo "Upgrading DC.OS .* -> \([0-9.]*\).*/\1/p' \
        "$folder/genconf/serve$path")
      json upgrade-script release "$release" target "$target" path "$path" sum "$sum"
    done <"$state_folder/upgrade-scripts"
  fi
  json_file "$state_folder/$unit.log"
  json generation state "$1" status: "$2" installer: "$is_there" log: "$REPLY"
  finish
  exit 0
}

[[ -d $folder ]] || die "directory $folder does not exist"
# Wait for a running generator instead of interrupting it. Use its result if the inputs match.
join_detached "$inputs"
status=$REPLY
if ((!joined)); then
  if is_current; then
    mkdir -p "$state_folder" && : >>"$state_folder/$unit.log"
    report current ''
  fi
  printf '%s  %s\n' "$sha256" "$folder/$installer" | sha256sum -c --status ||
    report corrupt ''
  run_detached "$inputs" generate folder installer sha256 inputs releases proof unproved \
    generate generate_upgrades prove retire_checks
  status=$REPLY
fi
if [[ -z $status ]]; then
  report torn ''
elif [[ $status == "$unproved" ]] && ((${#proof[@]})); then
  report unproved ''
elif [[ $status == 0 ]] && is_current; then
  ((joined)) && report joined 0
  report generated 0
fi
report failed "$status"
