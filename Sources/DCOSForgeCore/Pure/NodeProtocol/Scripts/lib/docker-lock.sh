# shellcheck shell=bash disable=SC2034,SC2154
# Hides Docker's packages from yum with `exclude` in its main settings, which covers every
# repository. CentOS 7's image lacks the versionlock plugin, and a mirror need not have it.

# yum 3 and dnf each have their own file, and a node may have both programs.
yum_settings=(/etc/yum.conf /etc/yum/yum.conf /etc/dnf/dnf.conf)

# lacks_lock FILE: whether the file exists and does not exclude Docker. If so, sets `locked` to its
# text with the exclusions added. Of several `exclude` lines, yum reads the last.
lacks_lock() {
  local lines=() index section='' place=-1 key='' value='' name absent=''
  [[ -e $1 ]] || return 1
  mapfile -t lines <"$1"
  for ((index = 0; index < ${#lines[@]}; index++)); do
    [[ ${lines[index]} != '['* ]] || section=${lines[index]%%]*}]
    [[ $section == '[main]' ]] || continue
    if [[ ${lines[index]} =~ ^(exclude[[:space:]]*[=:][[:space:]]*)(.*) ]]; then
      place=$index key=${BASH_REMATCH[1]} value=${BASH_REMATCH[2]}
    elif ((place < 0)); then
      place=$index
    fi
  done
  for name in "${docker_packages[0]}*" containerd.io; do
    [[ " ${value//[,[:space:]]/ } " == *" $name "* ]] || absent+=" $name"
  done
  [[ -n $absent ]] || return 1
  if ((place < 0)); then place=${#lines[@]} lines+=('[main]'); fi
  lines[place]=${key:-${lines[place]}$'\n'exclude=}${absent# }${value:+ $value}
  printf -v locked '%s\n' "${lines[@]}"
}

check_docker_lock() {
  local file locked found=()
  seen="Docker is not from the package ${docker_packages[0]}"
  if [[ -z ${rpm_version[${docker_packages[0]}]-} ]] && have docker; then return 2; fi
  for file in "${yum_settings[@]}"; do
    seen="$file lets yum replace Docker"
    ! lacks_lock "$file" || return 1
    [[ ! -e $file ]] || found+=("$file")
  done
  seen="yum has no settings file"
  ((${#found[@]})) || return 2
  seen="excluded in ${found[*]}"
}

fix_docker_lock() {
  local file locked
  for file in "${yum_settings[@]}"; do
    ! lacks_lock "$file" || replace_file "$file" "${locked%$'\n'}" || return
  done
}

# has_lock: whether any of yum's settings exclude Docker.
has_lock() {
  local file locked
  for file in "${yum_settings[@]}"; do
    [[ ! -e $file ]] || lacks_lock "$file" || return 0
  done
  return 1
}
