# shellcheck shell=bash disable=SC2154,SC2317
# uses: capture dcos detached proxy packages site fixes yum once
# Runs a script of the operator, unless it has succeeded on this node. Parameters: script (its
# text), is_imported (1 or 0), and the values of once.sh, packages.sh and site.sh.

folder=$state_folder/scripts
# shellcheck disable=SC2034 # read by once.sh
success_mark=$folder/$id.done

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

start_script() {
  look_at_dcos
  if [[ $dcos_state == absent ]] && ! holds_leftovers /var/lib/dcos; then
    keep_file was-empty /var/lib/dcos
  fi
  prepare_yum
  umask 077
  { mkdir -p "$folder" && printf '%s' "$script" >"$folder/current" &&
    chmod 700 "$folder/current"; } || die "cannot write to $folder"
  [[ -z $proxy_url ]] ||
    environment+=("http_proxy=$http_proxy" "https_proxy=$https_proxy" "no_proxy=$no_proxy")
  start_once "$folder/current"
}

run_once start_script
