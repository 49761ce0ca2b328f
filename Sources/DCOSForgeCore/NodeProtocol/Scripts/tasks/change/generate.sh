# shellcheck shell=bash disable=SC2154,SC2317
# Runs dcos_generate_config.sh. Given: folder, sha256, inputs (what it is generated from, a line
# each), releases (those of nodes that will be upgraded; none for a new cluster).

make_work_folder
unit=dcosforge-generate

# In the unit. The record of success is written last, and only together with what it speaks of.
generate() {
  cd "$folder" || return 1
  rm -f "$state_folder/generated" "$state_folder/upgrade-scripts"
  if ((${#releases[@]})); then
    generate_upgrades || return
  else
    rm -rf genconf/serve
    bash dcos_generate_config.sh || return
  fi
  [[ -s genconf/serve/dcos_install.sh && -s genconf/serve/bootstrap.latest ]] || return 0
  printf '%s\n' "$inputs" >"$state_folder/generated.new"
  mv -f "$state_folder/generated.new" "$state_folder/generated"
}

# A script for each release. What nodes run now stays served beside what they will run.
generate_upgrades() {
  local release path sum
  for release in "${releases[@]}"; do
    bash dcos_generate_config.sh --generate-node-upgrade-script "$release" |
      tee "$state_folder/upgrade-url" || return
    path=$(grep -o 'Node upgrade script URL: [^[:cntrl:][:space:]]*' "$state_folder/upgrade-url")
    path=/upgrade/${path##*/upgrade/}
    # Without it the exit status may be 0 all the same.
    [[ $path != /upgrade/ && -s genconf/serve$path ]] || return 1
    sum=$(sha256sum <"genconf/serve$path")
    printf '%s %s %s\n' "$release" "$path" "${sum%% *}" >>"$state_folder/upgrade-scripts"
  done
}

# is_current: whether genconf/serve comes from these very inputs, with a script for each release.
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
  local installer=false release path sum target
  [[ -s $folder/genconf/serve/dcos_install.sh ]] && installer=true
  if ((${#releases[@]})) && is_current; then
    while read -r release path sum; do
      target=$(sed -n 's/^echo "Upgrading DC.OS .* -> \([0-9.]*\).*/\1/p' \
        "$folder/genconf/serve$path")
      json upgrade-script release "$release" target "$target" path "$path" sum "$sum"
    done <"$state_folder/upgrade-scripts"
  fi
  json_file "$state_folder/$unit.log"
  json generation state "$1" status: "$2" installer: "$installer" log: "$REPLY"
  finish
  exit 0
}

[[ -d $folder ]] || die "directory $folder does not exist"
# What runs already is never torn; what it leaves counts when it is for these very inputs.
join_detached "$inputs"
status=$REPLY
if ((!joined)); then
  if is_current; then
    mkdir -p "$state_folder" && : >>"$state_folder/$unit.log"
    report current ''
  fi
  printf '%s  %s\n' "$sha256" "$folder/dcos_generate_config.sh" | sha256sum -c --status ||
    report corrupt ''
  run_detached "$inputs" generate folder inputs releases generate generate_upgrades
  status=$REPLY
fi
if [[ -z $status ]]; then
  report torn ''
elif [[ $status == 0 ]] && is_current; then
  ((joined)) && report joined 0
  report generated 0
fi
report failed "$status"
