# shellcheck shell=bash disable=SC2034,SC2154
# Downloads and verifies the files that the bootstrap node serves over plain HTTP. Parameters: url,
# digests (the files' checksums as sha256sum prints them, which dcosforge has read over SSH).

# The status of fetch_verified for a file that differs from its checksum.
altered=65

# download PATH...: fetches paths below `url`, with extra options from `curl_options`. The URL may
# hold a password, so it stays out of the arguments, which every user can read.
download() {
  local path text='' base=${url//\\/\\\\}
  for path; do text+="url = \"${base//\"/\\\"}/$path\""$'\n'; done
  # Give up below 10 kB/s: dcos-download's limit is 100 kB/s, but here up to eight workers share it.
  # shellcheck disable=SC2086 # single words
  curl -q -fsS --noproxy '*' --connect-timeout 20 -Y 10000 -y 60 ${curl_options-} -K - <<<"$text"
}

# is_intact PATH FILE: whether the file has the checksum of the served PATH.
is_intact() {
  local sum
  sum=$(sha256sum <"$2") && [[ $'\n'$digests$'\n' == *$'\n'"${sum%% *}  $1"$'\n'* ]]
}

# fetch_verified PATH FILE: downloads a served file, which gets its name only once it is verified.
fetch_verified() {
  local part=$2.$BASHPID status=0
  [[ -f $2 ]] && is_intact "$1" "$2" && return 0
  curl_options="--retry 3 --create-dirs -o $part" download "$1" || status=1
  # curl creates no file for an empty response.
  if ((status == 0)) && ! { [[ -f $part ]] && is_intact "$1" "$part"; }; then
    echo "$1: checksum mismatch" >&2
    status=$altered
  fi
  ((status == 0)) && mv -f "$part" "$2" && return 0
  rm -f "$part" "$2"
  return $((status ? status : 1))
}

# mirror DIRECTORY PATH...: copies served files to a directory that only root can access, for use as
# a file:// repository. If one fails, reports it and exits.
mirror() {
  local folder=$1 path status
  shift
  { mkdir -p "$folder" && chmod 700 "$folder"; } || die "cannot create $folder"
  for path; do
    fetch_verified "$path" "$folder/$path" 2>"$work/errors" && continue
    status=$?
    tail_of "$work/errors" 300
    if ((status == altered)); then status=true; else status=false; fi
    json failed-download path "$path" isAltered: $status error "$REPLY"
    finish
    exit 0
  done
}

# read_ids TEXT: sets `ids` to the package IDs in a JSON list.
read_ids() {
  local id pattern='^[a-zA-Z0-9@_+][a-zA-Z0-9@._+-]*--[a-zA-Z0-9@_+:.]+$'
  read -r -d '' -a ids <<<"${1//[][\",]/ }"
  ((${#ids[@]})) || return
  for id in "${ids[@]}"; do [[ $id =~ $pattern ]] || return; done
}

# list_served: sets served_paths to every file that an installation from `url` can download, as in
# gen/dcos-services.yaml and pkgpanda/actions.py of dcos/dcos.
list_served() {
  local list id ids text curl_options='--max-filesize 65536'
  list=$(download cluster-package-list.latest) && id=$(download bootstrap.latest) &&
    [[ $list =~ ^[0-9a-f]+$ && $id =~ ^[0-9a-f]+$ ]] || return
  list=package_lists/$list.package_list.json
  text=$(download "$list") && read_ids "$text" || return
  served_paths=(dcos_install.sh "$list" "bootstrap/$id".{active.json,bootstrap.tar.xz})
  for id in "${ids[@]}"; do served_paths+=("packages/${id%%--*}/$id.tar.xz"); done
}
