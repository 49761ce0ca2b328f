# shellcheck shell=bash disable=SC2034,SC2154
# The fixes for the checks of packages.sh: repositories, and one transaction for what is missing.

log_folder=$state_folder/log
yum_log=$log_folder/yum.log
transaction_done='' transaction_problem='' transaction_cause=''
# What each item was that the one transaction of packages was to put right.
declare -A installed_now
# How long another yum may hold the lock, and the pauses between tries of our own, in seconds.
lock_patience=300
yum_pauses=(5 15)

fix_repositories() {
  local index file retired
  for file in "$repository_folder"/dcosforge-*.repo; do
    [[ -e $file && " ${repository_files[*]-} " != *" ${file##*/} "* ]] && quietly rm -f "$file"
  done
  for ((index = 0; index < ${#repository_files[@]}; index++)); do
    replace_file "$repository_folder/${repository_files[index]}" "${repository_texts[index]}" ||
      return
  done
  switch_repositories || return
  find_retired
  for file in ${retired[@]+"${retired[@]}"}; do
    quietly sed -E -i.before-dcosforge -e 's|^mirrorlist=https?://mirrorlist\.centos\.org/|#&|' \
      -e 's|^#? *(baseurl=https?://)mirror(\.centos\.org/)|\1vault\2|' "$file" || return
  done
  ! lacks_docker_repository ||
    replace_file "$repository_folder/docker-ce.repo" "$(docker_repository)"
}

# switch_repositories: disables the image's own or enables them again, and overwrites no file.
switch_repositories() {
  local file
  if lacks_replacement; then
    for file in "$repository_folder"/*.repo; do
      [[ -e $file && ${file##*/} != dcosforge-* ]] || continue
      quietly mv --backup=numbered "$file" "$file$disabled_ending" || return
    done
    replace_file "$replaced_mark" "packages.replace renamed *.repo to *.repo$disabled_ending"
  elif keeps_replacement; then
    quietly rm -f "$replaced_mark" || return
    for file in "$repository_folder"/*"$disabled_ending"; do
      [[ -e $file && ! -e ${file%"$disabled_ending"} ]] || continue
      quietly mv "$file" "${file%"$disabled_ending"}" || return
    done
  fi
}

# docker_repository: prints Docker's own. That of el8 begins at 19.03.13; an older version comes
# from el7's, whose containerd.io dnf's module filter would hide (docker/for-linux issue 873).
docker_repository() {
  local release=$el_release
  printf '%s\n' 19.03.13 "$docker_version" | sort -C -V || release=7
  cat <<END
[docker-ce-stable]
name=Docker CE Stable - \$basearch
baseurl=https://download.docker.com/linux/centos/$release/\$basearch/stable
enabled=1
gpgcheck=1
gpgkey=https://download.docker.com/linux/centos/gpg
END
  ((el_release == 7)) || echo module_hotfixes=1
}

# run_yum ARGUMENT...: runs yum once nobody else does; REPLY gets the end of its output. It is cut
# off from this script's signals and channels, because a torn transaction is worse than a late
# answer.
run_yum() {
  local options=(-y --setopt=exit_on_lock=1) status deadline=$((SECONDS + lock_patience))
  if ((replaces_repositories)); then
    options+=('--disablerepo=*' '--enablerepo=dcosforge-*')
  fi
  printf '+ yum %s %s\n' "${options[*]}" "$*" >&2
  while :; do
    (
      trap '' HUP INT TERM PIPE
      exec setsid yum "${options[@]}" "$@"
    ) </dev/null >"$yum_log" 2>&1 9>&-
    status=$?
    # Another one holds the lock: dnf ends with 200 then, yum 3 with 1.
    ((status == 1)) && grep -q '^Existing lock ' "$yum_log" || ((status == 200)) || break
    ((SECONDS < deadline)) || break
    sleep 5
  done
  cat "$yum_log" >&2
  tail_of "$yum_log" 600
  return $status
}

# fix_packages: one transaction for all that is missing, tried again when mirrors fail.
fix_packages() {
  local try
  if [[ -z $transaction_done ]]; then
    transaction_done=yes
    for ((try = 0; try <= ${#yum_pauses[@]}; try++)); do
      if ((try > 0)); then
        sleep "${yum_pauses[try - 1]}"
        run_yum clean expire-cache
      fi
      transaction
      plan_transaction
      ((${#wanted[@]} + ${#older[@]} > 0)) || break
    done
  fi
  problem=$transaction_problem cause=$transaction_cause
}

# plan_transaction: sets wanted to the packages to install, older to those to put back.
plan_transaction() {
  local each
  wanted=() older=()
  for each in "${packages[@]}"; do
    check_package "$each" && continue
    wanted+=("${each%%:*}")
    installed_now[package:${each%%:*}]=$seen
  done
  check_docker && return
  : "${installed_now[docker]:=$seen}"
  plan_docker
}

# plan_docker: the pinned Docker, unless DC/OS runs on the one that is there.
plan_docker() {
  local name present newest
  present=${rpm_version[${docker_packages[0]}]-}
  if [[ -n $present ]] && ! untouched_by_dcos; then
    transaction_problem=$problem
    return
  fi
  newest=$(printf '%s\n' "${present%-*}" "$docker_version" | sort -V | tail -n 1)
  for name in "${docker_packages[@]}"; do
    if [[ -n $present && $newest != "$docker_version" ]]; then
      older+=("$name-$docker_version")
    else
      wanted+=("$name-$docker_version")
    fi
  done
}

# transaction: installs what is missing, if anything is.
transaction() {
  plan_transaction
  ((${#wanted[@]} + ${#older[@]} > 0)) || return 0
  transaction_problem='' transaction_cause=''
  if ((${#older[@]} > 0)) && ! run_yum downgrade "${older[@]}"; then
    transaction_problem="yum failed: $REPLY" transaction_cause=yum
  fi
  if ((${#wanted[@]} > 0)) && ! run_yum install "${wanted[@]}"; then
    transaction_problem="yum failed: $REPLY" transaction_cause=yum
  fi
  survey
}
