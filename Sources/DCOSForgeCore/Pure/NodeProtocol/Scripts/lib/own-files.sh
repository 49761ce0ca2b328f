# shellcheck shell=bash disable=SC2154
# Carries the operator's files across a swap of DC/OS's packages. Needs exchange.sh.
#
# pkgpanda builds the swapped directories anew from links into the packages, and deletes the unit
# file of everything in dcos.target.wants (Install.activate in dcos/dcos pkgpanda/__init__.py).
#
# Before each attempt, the files get hard links below ROOT/.dcosforge-kept/NUMBER: in own/, or in
# edited/ if they stand in for a file of DC/OS. Hard links keep every attribute and need no space,
# but cannot leave a file system, so there are two roots. Only files in own/ return.

unit_folder=/etc/systemd/system
kept=.dcosforge-kept
# While this directory exists, files wait for the end of a swap.
waiting=$mesosphere/$kept/waiting
# What run_detached must pass on.
# shellcheck disable=SC2034
own_files_code=(unit_folder kept waiting is_packaged is_edited sort_package_files sort_units
  link_into keep_below keep_own_files put_back return_own_files)

# is_packaged PATH: whether an active package provides this path below /opt/mesosphere.
is_packaged() {
  local file role top=${1%%/*}
  for file in "$mesosphere"/active/*/"$top/${1#*/}"; do
    [[ ! -e $file && ! -L $file ]] || return 0
  done
  for role in /etc/mesosphere/roles/*; do
    for file in "$mesosphere"/active/*/"${top}_${role##*/}/${1#*/}"; do
      [[ ! -e $file && ! -L $file ]] || return 0
    done
  done
  return 1
}

# is_edited PATH: whether it is newer than the last file that pkgpanda wrote.
is_edited() { [[ $1 -nt active.buildinfo.full.json && ! -d $1 && ! -e install_progress ]]; }

# sort_package_files: adds paths below the working directory, /opt/mesosphere, to `own` and
# `edited`. A directory in `own` stands for all of its content.
sort_package_files() {
  local type path target top found=() list=$waiting/list
  local -A shared=([bin]=1 [etc]=1 [include]=1 [lib]=1)
  for top in bin etc include lib; do
    # Python caches the compiled form of DC/OS's modules beside the links to them.
    [[ ! -d $top ]] || find "$top" -depth ! -path '*/__pycache__*' -printf '%y\0%p\0%l\0' || return
  done >"$list"
  while IFS= read -r -d '' type && IFS= read -r -d '' path && IFS= read -r -d '' target; do
    top=${path%%/*}
    if [[ $path == "$top" || $path == etc/dcos-service-configuration.json ]]; then
      continue
    elif [[ $target == *packages/*/"$path" || $target == *packages/*/"$top"_*/"${path#*/}" ]]; then
      # pkgpanda's link. An edit through it stays in the package, and ends when that is replaced.
      target=${target##*packages/}
      ! is_edited "$path" || [[ " ${packages[*]} " == *" ${target%%/*} "* ]] || edited+=("$path")
    elif [[ $type == d && -n ${shared[$path]-} ]]; then
      : # -depth has listed a file of DC/OS in it
    elif is_packaged "$path"; then
      shared[$path]=1
      [[ $type == d ]] || edited+=("$path")
    else
      found+=("$path")
      continue
    fi
    shared[${path%/*}]=1
  done <"$list"
  for path in ${found[@]+"${found[@]}"}; do
    [[ -z ${shared[${path%/*}]-} ]] || own+=("$path")
  done
  for path in environment environment.export; do
    ! is_edited "$path" || edited+=("$path")
  done
}

# sort_units: does the same for the working directory /etc/systemd/system, where DC/OS's units are
# copies. The packages include the new ones, whose units replace files of the same name.
sort_units() {
  local file name
  local -A kinds=()
  for file in "$mesosphere"/packages/*/dcos.target.wants*/*; do
    name=${file##*/}
    [[ -e $file && ${kinds[$name]-} != packaged ]] || continue
    kinds[$name]=packaged
    [[ ! -s $name ]] || cmp -s "$file" "$name" || kinds[$name]=edited
  done
  for name in "${!kinds[@]}"; do
    [[ ${kinds[$name]} != edited ]] || edited+=("$name")
  done
  for file in dcos.target.wants/*; do
    name=${file##*/}
    [[ -z ${kinds[$name]-} ]] || continue
    [[ ! -e $file && ! -L $file ]] || own+=("$file")
    [[ ! -e $name && ! -L $name ]] || own+=("$name")
  done
}

# link_into DIRECTORY PATH...: links the relative paths, with their parents, into DIRECTORY.
link_into() {
  (($# == 1)) || { mkdir -p "$1" && cp -al --parents -t "$1" -- "${@:2}"; }
}

# keep_below ROOT FUNCTION: links the files that FUNCTION finds. The directory of an earlier attempt
# is left alone, as it may have the only link to a file.
keep_below() (
  local own=() edited=() number=1
  cd "$1" && "$2" || exit
  while [[ -e $kept/$number ]]; do number=$((number + 1)); done
  link_into "$kept/$number/own" ${own[@]+"${own[@]}"} &&
    link_into "$kept/$number/edited" ${edited[@]+"${edited[@]}"}
)

# keep_own_files: prepares a swap, and puts a systemctl into PATH that returns the files first.
# pkgpanda starts the units right after the swap, and they read files such as
# etc/mesos-slave-common-extras. An agent that starts without its settings may lose its tasks.
keep_own_files() {
  mkdir -p "$waiting" && keep_below "$mesosphere" sort_package_files &&
    keep_below "$unit_folder" sort_units || return
  {
    printf '#!/bin/bash\nunset LD_LIBRARY_PATH\nPATH=%q\n' "$PATH"
    declare -p mesosphere unit_folder kept waiting
    declare -f put_back return_own_files
    # shellcheck disable=SC2016
    printf '[[ $1 == stop ]] || return_own_files\nexec systemctl "$@"\n'
  } >"$waiting/systemctl" && chmod 755 "$waiting/systemctl" && PATH=$waiting:$PATH
}

# put_back KEPT PLACE MOVES: drops KEPT if PLACE is still the same file. With MOVES, moves it to a
# free PLACE. Anything else stays.
put_back() {
  local entry
  if [[ ! -e $2 && ! -L $2 ]]; then
    ((!$3)) || mv -T -- "$1" "$2"
  elif [[ -d $1 && ! -L $1 ]]; then
    # A link to a directory leads into a package.
    [[ -d $2 && (! -L $2 || $2 == "$mesosphere") ]] || return 0
    for entry in "$1"/* "$1"/.[!.]* "$1"/..?*; do
      [[ ! -e $entry && ! -L $entry ]] || put_back "$entry" "$2/${entry##*/}" "$3" || return
    done
    rmdir --ignore-fail-on-non-empty -- "$1"
  elif [[ $(stat -c %d:%i -- "$1") == "$(stat -c %d:%i -- "$2")" ]]; then
    rm -f -- "$1"
  fi
}

# return_own_files: puts the files back, the latest first, unless a swap is unfinished.
return_own_files() {
  local root number folder
  [[ -d $waiting && ! -e $mesosphere/install_progress ]] || return 0
  for root in "$mesosphere" "$unit_folder"; do
    for number in $(cd "$root/$kept" 2>/dev/null && printf '%s\n' [0-9]* | sort -rn); do
      folder=$root/$kept/$number
      [[ ! -d $folder/own ]] || put_back "$folder/own" "$root" 1 || return
      [[ ! -d $folder/edited ]] || put_back "$folder/edited" "$root" 0 || return
      [[ ! -d $folder ]] || rmdir --ignore-fail-on-non-empty "$folder"
    done
  done
  rm -rf "$waiting"
  rmdir --ignore-fail-on-non-empty {"$mesosphere","$unit_folder"}/"$kept" 2>/dev/null
  return 0
}

# list_set_aside: prints the files that could not return.
list_set_aside() {
  [[ -d $waiting ]] || find {"$mesosphere","$unit_folder"}/"$kept" ! -type d 2>/dev/null | sort
}
