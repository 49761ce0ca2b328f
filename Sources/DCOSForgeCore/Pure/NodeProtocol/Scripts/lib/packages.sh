# shellcheck shell=bash disable=SC2034,SC2154
# The checks of repositories, packages and Docker's version; yum.sh has their fixes.
#
# Parameters: packages (name:command), docker_packages, docker_version, the same with el8_ before
# them, repository_files, repository_texts, replaces_repositories (1 or 0).

repository_folder=/etc/yum.repos.d
# yum reads only *.repo. The marker file records that the image's repositories were disabled, so
# that any the operator adds later stay enabled.
disabled_ending=.disabled-by-dcosforge replaced_mark=$repository_folder/dcosforge-replaced
# CentOS switched these hosts off in July 2024.
retired_mirror='(mirrorlist|baseurl)=https?://mirror(list)?\.centos\.org/'
# A repository of CentOS 7's last release in the vault, CentOS's archive server. The pattern's
# fourth group is the path below the release.
vault_entry='baseurl=(https?://vault\.centos\.org/(centos/)?([$]releasever|7|7\.9\.2009)/([^ ,]*))'

# choose_docker: on Enterprise Linux 8 and 9, selects the el8 Docker unless the default one is
# installed.
choose_docker() {
  local line
  el_release=7
  [[ -r /etc/os-release ]] || return 0
  while read -r line; do
    [[ ! $line =~ ^VERSION_ID=\"?([89])([.\"]|$) ]] || el_release=${BASH_REMATCH[1]}
  done </etc/os-release
  if ((el_release > 7)) && ! version_matches "${rpm_version[${docker_packages[0]}]-}"; then
    docker_version=$el8_docker_version docker_packages=("${el8_docker_packages[@]}")
  fi
}

# needs_yum: whether a package is missing.
needs_yum() {
  local each seen
  for each in "${packages[@]}"; do
    check_package "$each" || return 0
  done
  ! check_docker
}

# find_retired: sets `retired` to the repository files that name CentOS's switched-off mirrors,
# which makes yum fail, or that have vault.centos.org as their only source.
find_retired() {
  local file
  retired=()
  ((!replaces_repositories)) && needs_yum || return 0
  for file in "$repository_folder"/*.repo; do
    [[ -r $file && ${file##*/} != dcosforge-* ]] || continue
    [[ ! $'\n'$(<"$file") =~ $'\n'$retired_mirror ]] && ! depends_on_vault "$file" ||
      retired+=("$file")
  done
}

# depends_on_vault FILE: whether vault.centos.org is the repository file's only source. Ignores the
# operator's own files.
depends_on_vault() {
  [[ $1 == */CentOS-Base.repo || -e $1.before-dcosforge ]] &&
    [[ $'\n'$(<"$1") =~ $'\n'$vault_entry && $(<"$1") != *mddownloadpolicy* ]]
}

# lacks_replacement: whether the image's repositories still need to be disabled.
lacks_replacement() {
  ((replaces_repositories)) && [[ ! -e $replaced_mark ]] && needs_yum
}

# keeps_replacement: whether the image's repositories still need to be re-enabled.
keeps_replacement() {
  local file
  ((!replaces_repositories)) || return 1
  for file in "$repository_folder"/*"$disabled_ending"; do
    [[ ! -e $file || -e ${file%"$disabled_ending"} ]] || return 0
  done
  [[ -e $replaced_mark ]]
}

# has_single_docker_source: whether docker-ce.repo is exactly what dcosforge up to 0.2.0 writes.
has_single_docker_source() {
  local file=$repository_folder/docker-ce.repo pattern='^\[docker-ce-stable]
name=Docker CE Stable - [$]basearch
baseurl=https://download.docker.com/linux/centos/[789]/[$]basearch/stable
enabled=1
gpgcheck=1
gpgkey=https://download.docker.com/linux/centos/gpg(.module_hotfixes=1)?$'
  [[ -r $file && $(<"$file") =~ $pattern ]]
}

# lacks_docker_repository: whether to write Docker's repository file. A new one is added only if
# Docker is missing and no repository is configured.
lacks_docker_repository() {
  local file seen
  needs_yum && has_single_docker_source && return
  ((${#repository_files[@]} == 0)) && ! check_docker || return 1
  for file in "$repository_folder"/*.repo; do
    [[ -r $file ]] || continue
    [[ ${file##*/} != docker-ce.repo && $(<"$file") != *download.docker.com* ]] || return 1
  done
}

# has_secret TEXT: whether a URL in a repository file may hold a password or a token.
has_secret() { [[ $1 == *[@?]* ]]; }

check_repositories() {
  local index file retired
  for file in "$repository_folder"/dcosforge-*.repo; do
    [[ -e $file && " ${repository_files[*]-} " != *" ${file##*/} "* ]] || continue
    seen="${file##*/} is no longer configured"
    return 1
  done
  for ((index = 0; index < ${#repository_files[@]}; index++)); do
    file=$repository_folder/${repository_files[index]}
    if [[ ! -r $file || $(<"$file") != "${repository_texts[index]}" ]]; then
      seen="${file##*/} does not match the configuration"
      return 1
    fi
    if has_secret "${repository_texts[index]}" && [[ $(stat -Lc %a "$file") != ?00 ]]; then
      seen="other users can read the password in ${file##*/}"
      return 1
    fi
  done
  if lacks_replacement || keeps_replacement; then
    seen="the image's repositories do not match packages.replace"
    return 1
  fi
  find_retired
  if ((${#retired[@]})); then
    seen="${retired[0]##*/} points to the retired CentOS mirrors, or only to the vault"
    return 1
  fi
  if lacks_docker_repository; then
    seen="no repository for ${docker_packages[0]}, or one without a mirror"
    return 1
  fi
  seen=${repository_files[*]-"image defaults"}
}

check_package() {
  local name=${1%%:*} command=${1#*:}
  if hash "$command" 2>/dev/null; then
    seen=${BASH_CMDS[$command]-$command}
  elif [[ -n ${rpm_version[$name]-} ]]; then
    seen=${rpm_version[$name]}
  else
    seen="not installed"
    return 1
  fi
}

# version_matches HAVE: whether a package's version-release is the pinned one.
version_matches() {
  case $1 in
    "$docker_version" | "$docker_version"-*) return 0 ;;
  esac
  return 1
}

check_docker() {
  local name=${docker_packages[0]}
  if [[ -z ${rpm_version[$name]-} ]]; then
    seen="not installed"
    have docker || return 1
    seen=$(docker --version 2>&1)
    [[ $seen == "Docker version ${docker_version/.ce/-ce}"[,+]* ]] && return 0
    seen+=", not from the package $name"
    return 1
  fi
  for name in "${docker_packages[@]}"; do
    seen="$name ${rpm_version[$name]-is not installed}"
    version_matches "${rpm_version[$name]-}" || return 1
  done
  seen="${docker_packages[0]} ${rpm_version[${docker_packages[0]}]}"
}
