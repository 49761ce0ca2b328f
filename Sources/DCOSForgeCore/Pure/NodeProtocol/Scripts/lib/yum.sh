# shellcheck shell=bash disable=SC2034,SC2154
# The fixes for the checks of packages.sh: repositories, and one transaction for what is missing.

log_folder=$state_folder/log
yum_log=$log_folder/yum.log
transaction_done='' transaction_problem='' transaction_cause='' is_retry=0
# The earlier state of each item that the package transaction is meant to fix.
declare -A installed_now
# In seconds: how long to wait for another yum's lock, and the pauses between retries.
lock_patience=300
yum_pauses=(5 15)
# By default, yum 3 shuffles the URLs and wants SQLite metadata, for which the vault may answer 403
# (yum/yumRepo.py). dnf does neither.
yum3_options=(failovermethod=priority mddownloadpolicy=xml)

# https://download.docker.com/linux/centos/gpg, whose fingerprint is
# 060A 61C5 1B55 8A7F 742B 77AA C52F EB6B 621E 9F35. yum gives up at the first gpgkey URL that fails
# (getKeyForPackage), and a mirror must not supply the key that vouches for it.
docker_key_file=/etc/pki/rpm-gpg/RPM-GPG-KEY-dcosforge-docker
docker_key='-----BEGIN PGP PUBLIC KEY BLOCK-----

mQINBFit5IEBEADDt86QpYKz5flnCsOyZ/fk3WwBKxfDjwHf/GIflo+4GWAXS7wJ
1PSzPsvSDATV10J44i5WQzh99q+lZvFCVRFiNhRmlmcXG+rk1QmDh3fsCCj9Q/yP
w8jn3Hx0zDtz8PIB/18ReftYJzUo34COLiHn8WiY20uGCF2pjdPgfxE+K454c4G7
gKFqVUFYgPug2CS0quaBB5b0rpFUdzTeI5RCStd27nHCpuSDCvRYAfdv+4Y1yiVh
KKdoe3Smj+RnXeVMgDxtH9FJibZ3DK7WnMN2yeob6VqXox+FvKYJCCLkbQgQmE50
uVK0uN71A1mQDcTRKQ2q3fFGlMTqJbbzr3LwnCBE6hV0a36t+DABtZTmz5O69xdJ
WGdBeePCnWVqtDb/BdEYz7hPKskcZBarygCCe2Xi7sZieoFZuq6ltPoCsdfEdfbO
+VBVKJnExqNZCcFUTEnbH4CldWROOzMS8BGUlkGpa59Sl1t0QcmWlw1EbkeMQNrN
spdR8lobcdNS9bpAJQqSHRZh3cAM9mA3Yq/bssUS/P2quRXLjJ9mIv3dky9C3udM
+q2unvnbNpPtIUly76FJ3s8g8sHeOnmYcKqNGqHq2Q3kMdA2eIbI0MqfOIo2+Xk0
rNt3ctq3g+cQiorcN3rdHPsTRSAcp+NCz1QF9TwXYtH1XV24A6QMO0+CZwARAQAB
tCtEb2NrZXIgUmVsZWFzZSAoQ0UgcnBtKSA8ZG9ja2VyQGRvY2tlci5jb20+iQI3
BBMBCgAhBQJYrep4AhsvBQsJCAcDBRUKCQgLBRYCAwEAAh4BAheAAAoJEMUv62ti
Hp816C0P/iP+1uhSa6Qq3TIc5sIFE5JHxOO6y0R97cUdAmCbEqBiJHUPNQDQaaRG
VYBm0K013Q1gcJeUJvS32gthmIvhkstw7KTodwOM8Kl11CCqZ07NPFef1b2SaJ7l
TYpyUsT9+e343ph+O4C1oUQw6flaAJe+8ATCmI/4KxfhIjD2a/Q1voR5tUIxfexC
/LZTx05gyf2mAgEWlRm/cGTStNfqDN1uoKMlV+WFuB1j2oTUuO1/dr8mL+FgZAM3
ntWFo9gQCllNV9ahYOON2gkoZoNuPUnHsf4Bj6BQJnIXbAhMk9H2sZzwUi9bgObZ
XO8+OrP4D4B9kCAKqqaQqA+O46LzO2vhN74lm/Fy6PumHuviqDBdN+HgtRPMUuao
xnuVJSvBu9sPdgT/pR1N9u/KnfAnnLtR6g+fx4mWz+ts/riB/KRHzXd+44jGKZra
IhTMfniguMJNsyEOO0AN8Tqcl0eRBxcOArcri7xu8HFvvl+e+ILymu4buusbYEVL
GBkYP5YMmScfKn+jnDVN4mWoN1Bq2yMhMGx6PA3hOvzPNsUoYy2BwDxNZyflzuAi
g59mgJm2NXtzNbSRJbMamKpQ69mzLWGdFNsRd4aH7PT7uPAURaf7B5BVp3UyjERW
5alSGnBqsZmvlRnVH5BDUhYsWZMPRQS9rRr4iGW0l+TH+O2VJ8aQ
=0Zqq
-----END PGP PUBLIC KEY BLOCK-----'

fix_repositories() {
  local index file retired mode
  [[ ${repository_texts[*]-} != *"$docker_key_file"* ]] ||
    replace_file "$docker_key_file" "$docker_key" || return
  for file in "$repository_folder"/dcosforge-*.repo; do
    [[ -e $file && " ${repository_files[*]-} " != *" ${file##*/} "* ]] && quietly rm -f "$file"
  done
  for ((index = 0; index < ${#repository_files[@]}; index++)); do
    file=$repository_folder/${repository_files[index]} mode=644
    ! has_secret "${repository_texts[index]}" || mode=600
    replace_file "$file" "${repository_texts[index]}" $mode || return
  done
  switch_repositories || return
  find_retired
  for file in ${retired[@]+"${retired[@]}"}; do
    use_archives "$file" || return
  done
  lacks_docker_repository || return 0
  replace_file "$docker_key_file" "$docker_key" &&
    replace_file "$repository_folder/docker-ce.repo" "$(docker_repository)"
}

# use_archives FILE: points a repository file at CentOS's archive server, vault.centos.org. It puts
# yum3_options before baseurl, whose value may continue on the next line.
use_archives() {
  local options
  printf -v options '%s\\n' "${yum3_options[@]}"
  [[ -e $1.before-dcosforge ]] || quietly cp -p "$1" "$1.before-dcosforge" || return
  quietly sed -E -i -e 's|^mirrorlist=https?://mirrorlist\.centos\.org/|#&|' \
    -e 's|^#? *(baseurl=https?://)mirror(\.centos\.org/)|\1vault\2|' \
    -e "s#^$vault_entry#${options}baseurl=\1#" "$1"
}

# list_second_servers 0|1: removes or adds fallback mirrors in the files that this script wrote. yum
# spreads downloads over all listed servers (urlgrabber/grabber.py), so a slow one would set the
# pace. Only signed packages may come from them. Docker's is one that its install.sh offers.
list_second_servers() {
  local file edits vault=https://archive.kernel.org/centos-vault/7.9.2009
  local docker=https://mirrors.aliyun.com/docker-ce
  for file in "$repository_folder"/*.repo; do
    [[ -r $file && ${file##*/} != dcosforge-* ]] || continue
    [[ -e $file.before-dcosforge || $(<"$file") == *"$docker_key_file"* ]] || continue
    edits=(-e "s#^(baseurl=[^ ]+) ($vault|$docker)/[^ ]*#\1#")
    if (($1)) && ! grep -Eiq '^gpgcheck *= *(0|no|false|off)' "$file"; then
      edits+=(-e "s#^$vault_entry#baseurl=\1 $vault/\4#")
      edits+=(-e "s#^baseurl=https://download.docker.com/([^ ]*)#& $docker/\1#")
    fi
    quietly sed -E -i "${edits[@]}" "$file"
  done
}

# switch_repositories: disables or re-enables the image's repositories. Overwrites no file.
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

# docker_repository: prints Docker's repository file. The el8 repository begins at 19.03.13; older
# versions come from el7, whose containerd.io dnf's module filter would hide (docker/for-linux issue
# 873).
docker_repository() {
  local release=$el_release path
  printf '%s\n' 19.03.13 "$docker_version" | sort -C -V || release=7
  path=linux/centos/$release/\$basearch/stable
  cat <<END
[docker-ce-stable]
name=Docker CE Stable - \$basearch
baseurl=https://download.docker.com/$path
enabled=1
gpgcheck=1
gpgkey=file://$docker_key_file
END
  if ((el_release == 7)); then printf '%s\n' "${yum3_options[@]}"; else echo module_hotfixes=1; fi
}

# run_yum ARGUMENT...: runs yum once its lock is free; sets REPLY to the end of its output. yum is
# detached from this script's signals and descriptors, so that no transaction is interrupted.
run_yum() {
  local options=(-y --setopt=exit_on_lock=1) status deadline=$((SECONDS + lock_patience))
  if ((replaces_repositories)); then
    options+=('--disablerepo=*' '--enablerepo=dcosforge-*')
  fi
  # Retry with XML metadata everywhere: the operator's repositories may be on vault.centos.org too.
  ((!is_retry || el_release > 7)) || options+=(--setopt=mddownloadpolicy=xml)
  printf '+ yum %s %s\n' "${options[*]}" "$*" >&2
  while :; do
    (
      trap '' HUP INT TERM PIPE
      exec setsid yum "${options[@]}" "$@"
    ) </dev/null >"$yum_log" 2>&1 9>&-
    status=$?
    # If another process holds the lock, dnf exits with 200 and yum 3 with 1.
    ((status == 1)) && grep -q '^Existing lock ' "$yum_log" || ((status == 200)) || break
    ((SECONDS < deadline)) || break
    sleep 5
  done
  hide_download_urls
  cat "$yum_log" >&2
  tail_of "$yum_log" 600
  return $status
}

# yum 3 records each download's URL, with any password, in its database and in an attribute of the
# cached file (urlgrabber's grabber.py). dnf logs it. Every account could read these.
hide_download_urls() {
  local file private=()
  for file in /var/lib/yum/yumdb /var/cache/yum/*/*/dcosforge-* \
    /var/log/dnf.librepo.log; do
    [[ ! -e $file ]] || private+=("$file")
  done
  ((${#private[@]} == 0)) || chmod go= -- "${private[@]}"
}

# fix_packages: installs all missing packages in one transaction; retries if mirrors fail.
fix_packages() {
  local try
  if [[ -z $transaction_done ]]; then
    transaction_done=yes
    for ((try = 0; try <= ${#yum_pauses[@]}; try++)); do
      if ((try > 0)); then
        sleep "${yum_pauses[try - 1]}"
        run_yum clean expire-cache
        is_retry=1
      fi
      list_second_servers "$is_retry"
      transaction
      plan_transaction
      ((${#wanted[@]} + ${#older[@]} > 0)) || break
    done
  fi
  problem=$transaction_problem cause=$transaction_cause
}

# docker_is_in_use: whether the node has both Docker and DC/OS, whose tasks a change would kill.
docker_is_in_use() {
  { [[ -n ${rpm_version[${docker_packages[0]}]-} ]] || have docker; } && ! untouched_by_dcos
}

fix_docker() {
  if docker_is_in_use; then
    problem="the cluster file wants ${docker_packages[*]/%/-$docker_version}; $problem" cause=in-use
  else
    fix_packages
  fi
}

# plan_transaction: sets wanted to the packages to install, older to those to downgrade, and unlock
# to the options that yum needs for them.
plan_transaction() {
  local each
  wanted=() older=() unlock=()
  for each in "${packages[@]}"; do
    check_package "$each" && continue
    wanted+=("${each%%:*}")
    installed_now[package:${each%%:*}]=$seen
  done
  check_docker && return
  : "${installed_now[docker]:=$seen}"
  plan_docker
}

# plan_docker: adds the pinned Docker to the plan, unless DC/OS is using the installed one.
plan_docker() {
  local name present newest
  ! docker_is_in_use || return 0
  # This also lifts the operator's own exclusions, so it is done only where Docker needs it.
  ! has_lock || unlock=(--disableexcludes=main)
  present=${rpm_version[${docker_packages[0]}]-}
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
  if ((${#older[@]} > 0)) && ! run_yum ${unlock[@]+"${unlock[@]}"} downgrade "${older[@]}"; then
    transaction_problem="yum failed: $REPLY" transaction_cause=yum
  fi
  if ((${#wanted[@]} > 0)) && ! run_yum ${unlock[@]+"${unlock[@]}"} install "${wanted[@]}"; then
    transaction_problem="yum failed: $REPLY" transaction_cause=yum
  fi
  survey
}
