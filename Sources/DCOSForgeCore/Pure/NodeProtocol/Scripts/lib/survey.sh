# shellcheck shell=bash
# shellcheck disable=SC2034 # read by checks.sh
# Queries units, packages and Docker once, for use by many checks.

declare -A unit_load unit_active unit_file rpm_version
docker_driver='' docker_live_restore='' docker_server='' docker_fault=''

# survey_units UNIT...: sets unit_load, unit_active and unit_file with one systemctl call. On an
# emulated node, systemd takes 1/8 s per unit, even for one that does not exist.
survey_units() {
  local unit line
  for unit in "$@"; do
    shift
    unit_load[$unit]=not-found unit_active[$unit]=inactive unit_file[$unit]=''
    ! has_unit "$unit" || set -- "$@" "$unit"
  done
  (($#)) || return 0
  # Older systemd prints one block per unit, in the order asked, separated by empty lines.
  unit=$1
  while IFS= read -r line; do
    case $line in
      LoadState=*) unit_load[$unit]=${line#*=} ;;
      ActiveState=*) unit_active[$unit]=${line#*=} ;;
      UnitFileState=*) unit_file[$unit]=${line#*=} ;;
      '')
        (($# > 1)) || break
        shift
        unit=$1
        ;;
    esac
  done < <(exec systemctl show -p LoadState -p ActiveState -p UnitFileState -- "$@" 2>/dev/null)
}

# unit_runs UNIT: whether a surveyed unit is active, starting, stopping or reloading.
unit_runs() {
  case ${unit_active[$1]-} in
    active | activating | deactivating | reloading) return 0 ;;
  esac
  return 1
}

# unit_starts UNIT: whether it starts at boot.
unit_starts() {
  [[ ${unit_file[$1]-} == enabled* ]]
}

# survey_packages NAME...: sets rpm_version (version-release) of those that are installed.
survey_packages() {
  local name version
  for name in "$@"; do
    unset "rpm_version[$name]"
  done
  while read -r name version; do
    [[ $version == *' is not installed' ]] || rpm_version[$name]=$version
  done < <(exec rpm -q --qf '%{NAME} %{VERSION}-%{RELEASE}\n' -- "$@" 2>/dev/null)
}

# survey_docker_socket: the fast path of survey_docker; fails on an incomplete response.
survey_docker_socket() {
  local answer key values=()
  answer=$(ask_docker /info 5 2>/dev/null) || return 1
  for key in Driver LiveRestoreEnabled ServerVersion; do
    [[ $answer =~ \"$key\":\"?([^\",}]+) ]] || return 1
    values+=("${BASH_REMATCH[1]}")
  done
  docker_driver=${values[0]} docker_live_restore=${values[1]} docker_server=${values[2]}
}

# survey_docker: queries the daemon if it is running. Uses the docker client before DC/OS is
# installed, to prove that it works, and when the fast path fails, to get the reason.
survey_docker() {
  local answer
  docker_driver='' docker_live_restore='' docker_server='' docker_fault=''
  if ! have docker; then
    docker_fault="no docker command"
  elif ! unit_runs docker.service; then
    docker_fault="docker.service is ${unit_active[docker.service]:-absent}"
  elif [[ ${dcos_state-} == installed ]] && survey_docker_socket; then
    return 0
  elif answer=$(timeout 60 docker info \
    --format '{{.Driver}} {{.LiveRestoreEnabled}} {{.ServerVersion}}' 2>&1); then
    # With the daemon down newer clients print empty fields and succeed.
    read -r docker_driver docker_live_restore docker_server <<<"${answer##*$'\n'}"
    [[ -n $docker_server ]] || docker_fault="docker info returned no server version: $answer"
  else
    docker_fault="docker info: ${answer:0:300}"
  fi
}
