# shellcheck shell=bash disable=SC2034,SC2154
# The nginx container that serves genconf/serve.

# read_digests DIRECTORY: sets `digests` to the recorded checksums of DIRECTORY/genconf/serve. If
# none are recorded for this dcos_install.sh, fails and sets only that file's.
read_digests() {
  local own
  own=$(cd "$1/genconf/serve" && sha256sum dcos_install.sh) || own=''
  digests=''
  [[ ! -r $state_folder/digests ]] || digests=$(<"$state_folder/digests")
  [[ -n $own && $digests == *"$own"* ]] && return 0
  digests=$own
  return 1
}

# serving_fault DIRECTORY IMAGE ADDRESS:PORT: prints why the container does not serve
# DIRECTORY/genconf/serve correctly, or nothing if it does. Changes nothing.
#
# If the directory was deleted and recreated, the mount still shows the old one: compare inodes.
serving_fault() {
  local served=$1/genconf/serve image=$2 at=$3
  local running image_id source published policy pid format
  format='{{.State.Running}} {{.Image}} '
  format+='{{with index .HostConfig.PortBindings "80/tcp"}}'
  format+='{{with index . 0}}{{.HostIp}}:{{.HostPort}}{{end}}{{else}}-{{end}} '
  format+='{{.HostConfig.RestartPolicy.Name}} {{.State.Pid}} '
  format+='{{range .Mounts}}'
  format+='{{if eq .Destination "/usr/share/nginx/html"}}{{.Source}}{{end}}'
  format+='{{end}}'
  read -r running image_id published policy pid source < <(
    docker inspect --type container -f "$format" dcosforge-serve 2>/dev/null
  )
  if [[ -z ${running:-} ]]; then
    echo 'the container does not exist'
  elif [[ $running != true ]]; then
    echo 'the container is not running'
  elif [[ $image_id != "$(docker inspect --type image -f '{{.Id}}' "$image" 2>/dev/null)" ]]; then
    echo 'the container uses a different image'
  elif [[ $published != "$at" ]]; then
    # Without an address, Docker publishes the port on all addresses.
    [[ $published != :* ]] || published="all addresses, port ${published#:}"
    echo "the container is published at $published"
  elif [[ $policy != always ]]; then
    echo 'the container restart policy is not always'
  elif [[ $source != "$served" ]]; then
    echo "the container serves $source"
  elif [[ $(stat -Lc %d:%i "$served") != \
    $(stat -Lc %d:%i "/proc/$pid/root/usr/share/nginx/html" 2>/dev/null) ]]; then
    echo 'the served directory was replaced after the container started'
  fi
}
