# shellcheck shell=bash disable=SC2154,SC2317
# Runs a script of the operator, unless it has succeeded on this node. Parameters: script (its
# text), digest, environment (NAME=VALUE), is_imported (1 or 0), and the values of packages.sh and
# site.sh.

unit=dcosforge-script
folder=$state_folder/scripts

# Runs in the detached unit, so that a lost connection neither interrupts nor repeats the script.
run_script() {
  local status=0
  umask 022
  # Any user could read the arguments of `env`.
  (cd /root && export "${environment[@]}" && exec "$folder/current") || status=$?
  rm -f "$folder/current"
  ((status != 0)) || : >"$folder/$digest.done"
  return $status
}

# Override the functions that need facts from survey.sh, which is not run here: a script may install
# any package, and Docker is not set up here.
needs_yum() { true; }
lacks_docker_repository() { false; }
run_docker() { quietly systemctl "$1" docker.service; }

# prepare_yum: sets up the repositories and the certificates that they may need. Leaves working
# nodes of an imported cluster unchanged.
prepare_yum() {
  if ((is_imported)) && { [[ $dcos_state == installed ]] ||
    { [[ $role == bootstrap ]] && unit_runs docker.service; }; }; then
    return
  fi
  # The repositories of a running node may be the operator's own.
  [[ $dcos_state != installed ]] || lacks_replacement() { false; }
  check_certificates || fix_certificates
  check_certificates || die "could not install the CA certificates: $problem"
  check_repositories || fix_repositories || die "could not write the repositories: $problem"
}

join_detached "$digest"
state=succeeded
if ((!joined)) && [[ -e $folder/$digest.done ]]; then
  state=current
elif ((!joined)); then
  mkdir -p "$state_folder" || die "cannot create $state_folder"
  look_at_dcos
  if [[ $dcos_state == absent ]] && ! holds_leftovers /var/lib/dcos; then
    keep_file was-empty /var/lib/dcos
  fi
  prepare_yum
  # The script, its environment and its output may hold secrets.
  umask 077
  # shellcheck disable=SC2034 # read by detached.sh
  is_secret=1
  { mkdir -p "$folder" && printf '%s' "$script" >"$folder/current" &&
    chmod 700 "$folder/current"; } || die "cannot write to $folder"
  [[ -z $proxy_url ]] ||
    environment+=("http_proxy=$http_proxy" "https_proxy=$https_proxy" "no_proxy=$no_proxy")
  run_detached "$digest" run_script folder digest environment is_secret run_script
fi
status=$REPLY
[[ -e $folder/$digest.done ]] || state=failed
json_file "$state_folder/$unit.log"
json script state $state status: "$status" output: "$REPLY"
finish
