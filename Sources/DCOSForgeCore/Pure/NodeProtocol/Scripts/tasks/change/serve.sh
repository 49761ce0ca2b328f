# shellcheck shell=bash disable=SC2154
# uses: capture dcos served serving
# Serves genconf/serve with nginx. Parameters: folder (which contains genconf), image (nginx's),
# archive (a file with that image, or empty to pull it), published (ADDRESS:PORT).

make_work_folder
served=$folder/genconf/serve

# answers: whether this node serves dcos_install.sh intact; sets REPLY to describe the response.
answers() {
  local tries code
  for ((tries = 0; tries < 20; tries++)); do
    fetch installer 5 "http://$published/dcos_install.sh"
    read -r code _ <"$work/installer.meta"
    REPLY="HTTP $((10#${code:-0})) $(cat "$work/installer.error")"
    if [[ $code == 200 ]]; then
      cmp -s "$work/installer.body" "$served/dcos_install.sh" && return 0
      REPLY='a dcos_install.sh that differs from the one in genconf/serve'
    fi
    # Retry only while there is no HTTP response at all.
    [[ $code == 000 ]] || return 1
    sleep 0.5
  done
  return 1
}

# withdraw: deletes the packages of earlier configurations, which may hold secrets. A node never
# fetches its own again, and going back to a configuration generates it anew.
withdraw() {
  local file
  for file in "$served"/packages/{*/*--setup_*,custom-check-bins/*}; do
    [[ " ${served_paths[*]} " == *" ${file#"$served"/} "* ]] || rm -f -- "$file" || return
  done
}

# record_digests: hashes the generated files once, so that nodes also refuse one that changes here.
record_digests() {
  url=file://$served list_served && withdraw || return
  digests=$(cd "$served" && xargs -n 8 -P 4 sha256sum <<<"${served_paths[*]}") || return
  mkdir -p "$state_folder" && keep_file digests "$digests"
}

report() {
  json serving state "$1" detail "$2" digests "${digests-}"
  finish
  exit 0
}

[[ -s $served/dcos_install.sh ]] || report nothing "$served/dcos_install.sh does not exist"
read_digests "$folder" || record_digests 2>"$work/errors" ||
  report incomplete "$(tail -n 3 "$work/errors")"
if ! docker inspect --type image "$image" >/dev/null 2>&1; then
  if [[ -n $archive ]]; then
    docker load -i "$archive" >"$work/docker" 2>&1 || report no-image "$(tail -n 3 "$work/docker")"
    docker inspect --type image "$image" >/dev/null 2>&1 ||
      report no-image "$archive does not contain image $image: $(tail -n 1 "$work/docker")"
  else
    docker pull "$image" >"$work/docker" 2>&1 || report no-image "$(tail -n 3 "$work/docker")"
  fi
fi
fault=$(serving_fault "$folder" "$image" "$published")
if [[ -z $fault ]] && answers; then
  report unchanged ''
fi
fault=${fault:-the container returned $REPLY}
docker rm -f dcosforge-serve >/dev/null 2>&1
docker run -d --name dcosforge-serve --restart=always -p "$published:80" \
  -v "$served:/usr/share/nginx/html:ro" "$image" >"$work/docker" 2>&1 ||
  report no-container "$(
    tail -n 3 "$work/docker"
    ss -lntp "sport = :${published##*:}" | tail -n +2
  )"
answers || report no-answer "$REPLY"
report started "$fault"
