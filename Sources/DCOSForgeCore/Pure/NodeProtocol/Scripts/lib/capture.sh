# shellcheck shell=bash
# Captures command output and HTTP responses, and prints them as JSON.

# read_small FILE: sets `text` to the file's content; fails beyond 8 KiB or at a NUL. It uses `read
# -n`, because in bash 4.2 `read -N` would stop at the byte 0xFF.
read_small() { ! { IFS= read -r -d '' -n 8193 text <"$1"; } 2>/dev/null; }

# json_file FILE [BYTES]: sets REPLY to the end of a file as a JSON string with its quotes. A control
# character other than white space and escape becomes a question mark, and dcosforge replaces bytes
# that are not UTF-8. A small file starts no process.
json_file() {
  REPLY='""'
  [[ -s $1 ]] || return 0
  local text='' odd=$'[^\t\n\r\e -~\x80-\xff]' size=${2:-65536}
  if ! read_small "$1" || ((${#text} > size)); then
    json_large_file "$1" "$size"
    return
  fi
  text=${text//$odd/?}
  text=${text//\\/\\\\} text=${text//\"/\\\"} text=${text//$'\n'/\\n}
  text=${text//$'\t'/\\t} text=${text//$'\r'/\\r} text=${text//$'\e'/\\u001b}
  REPLY=\"$text\"
}

# json_large_file FILE BYTES: json_file with external programs, because bash's own substitution
# would take quadratic time on a large file.
json_large_file() {
  REPLY=$(
    tail -c "$2" -- "$1" |
      tr -c '\11\12\15\33\40-\176\200-\377' '?' |
      sed -e 's/\\/\\\\/g' -e 's/"/\\"/g' -e 's/\t/\\t/g' -e 's/\r/\\r/g' -e 's/\x1b/\\u001b/g' |
      awk 'BEGIN { ORS = "\\n" } 1'
  )
  REPLY=\"$REPLY\"
}

# exceeds FILE BYTES: whether the file is larger. json_file must not truncate output that will be
# parsed. A small file starts no process.
exceeds() {
  local text=''
  if read_small "$1"; then ((${#text} > $2)); else (($(stat -L -c %s -- "$1") > $2)); fi
}

# json_whole_file FILE BYTES: like json_file, but exits instead of truncating the file.
json_whole_file() {
  ! exceeds "$1" "$2" || die "$1 is larger than $2 bytes"
  json_file "$1" "$2"
}

# make_work_folder: sets `work` to a temporary directory that is removed on exit.
make_work_folder() {
  work=$(mktemp -d) || die 'cannot write to /run or /tmp'
  # A canceled script gets SIGPIPE, then SIGHUP and SIGTERM, which would kill rm.
  trap 'trap "" HUP TERM; rm -rf -- "$work"' EXIT
  echo >"$work/.room" || die 'cannot write to /run or /tmp'
}

# fetch NAME SECONDS URL [OPTION]...: requests a URL with curl; saves the result in $work/NAME.*.
fetch() {
  local name=$1 seconds=$2 url=$3 status=0 target=(-- "$3")
  shift 3
  # Keep credentials out of the arguments, which every user can read.
  if [[ $url == *@* ]]; then
    url=${url//\\/\\\\} target=(-K "$work/$name.url")
    printf 'url = "%s"\n' "${url//\"/\\\"}" >"$work/$name.url"
  fi
  curl -q -sS -m "$seconds" --noproxy '*' -o "$work/$name.body" \
    -w '%{http_code} %{time_total} %{url_effective}' "$@" "${target[@]}" \
    >"$work/$name.meta" 2>"$work/$name.error" || status=$?
  printf '%s\n' "$status" >"$work/$name.status"
}

# fetch_each SECONDS TOTAL NAME URL [NAME URL]...: requests the URLs in turn with one curl, to save
# startup time; the timeouts are SECONDS each and TOTAL overall. Saves each result as `fetch` does,
# as soon as it arrives (curl would buffer until it exits), and nothing for URLs it never got to.
#
# Before 7.66, curl prints a URL's error after its -w line; later versions print it before. A first
# URL that fails at once reveals the order without running `curl --version`.
fetch_each() {
  local seconds=$1 total=$2 words=(-o /dev/null none://none) names=(order) next=0
  local line order='' meta='' status=0 error=''
  shift 2
  for (( ; $#; )); do
    words+=(-o "$work/$1.body" "$2") names+=("$1")
    shift 2
  done
  while read -r line; do
    case $line in
      'curl: ('*)
        error=$line status=${line#'curl: ('} status=${status%%)*}
        [[ ${order:=error-first} == error-first ]] || keep_next
        ;;
      [0-9][0-9][0-9]\ *)
        keep_next
        meta=$line
        [[ ${order:=error-last} == error-last ]] || keep_next
        ;;
    esac
  done < <(exec timeout -k 1 "$total" stdbuf -oL \
    curl -q -sSN --stderr - -L --max-redirs 3 -m "$seconds" --noproxy '*' \
    -w '\n%{http_code} %{time_total} %{url_effective}\n' "${words[@]}")
  keep_next
  have curl && return
  for (( ; next < ${#names[@]}; next++)); do
    keep "${names[next]}" 127 'curl is not installed' ''
  done
}

# keep_next: saves the result of fetch_each's current URL, if curl has printed its --write-out line.
keep_next() {
  [[ -n $meta ]] || return 0
  keep "${names[next++]}" "$status" "$error" "$meta"
  meta='' error='' status=0
}

# keep NAME STATUS ERROR META: saves one URL's result. The status file marks it as complete.
keep() {
  printf %s "$3" >"$work/$1.error"
  printf '%s\n' "$4" >"$work/$1.meta"
  printf '%s\n' "$2" >"$work/$1.status"
}

# json_fetched RECORD NAME BYTES [KEY VALUE]...: prints a `fetch` result as a record for Swift's
# HTTPResult, without the body if BYTES is 0. A larger body yields status 63, as in curl.
json_fetched() {
  local record=$1 name=$2 limit=$3 code=0 seconds=0 url='' status='' text='""' REPLY
  shift 3
  read -r status <"$work/$name.status"
  read -r code seconds url <"$work/$name.meta"
  [[ ! $url =~ ^([^/]*//)[^/]*@(.*) ]] || url=${BASH_REMATCH[1]}${BASH_REMATCH[2]}
  if ((limit)) && exceeds "$work/$name.body" "$limit"; then
    status=63
    printf 'the response is larger than %s bytes' "$limit" >"$work/$name.error"
  elif ((limit)); then
    json_file "$work/$name.body" "$limit"
    text=$REPLY
  fi
  json_file "$work/$name.error" 300
  json "$record" status: "${status:-1}" http: "$((10#${code:-0}))" url "$url" \
    seconds: "${seconds:-0}" text: "$text" error: "$REPLY" "$@"
}
