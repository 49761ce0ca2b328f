# shellcheck shell=bash disable=SC2154
# uses: capture dcos installer
# Runs DC/OS's own preflight and checks what it misses. Parameters: role, url, installer,
# fails_with_network_manager (1 or 0).

make_work_folder

look_at_dcos
json installation state "$dcos_state" roles "$dcos_roles" detail "$dcos_detail"
if [[ $dcos_state != absent && $dcos_state != broken ]]; then
  finish
  exit 0
fi

if fetch_installer; then
  status=0
  # Avoid a terminal: there the script runs tput, which fails on an unknown TERM.
  (cd "$installer_folder" && exec timeout -k 5 180 bash dcos_install.sh --preflight-only "$role") \
    </dev/null >"$work/out" 2>"$work/err" || status=$?
  json_whole_file "$work/out" 1048576
  text=$REPLY
  json_file "$work/err" 8192
  json preflight status: "$status" text: "$text" error: "$REPLY"
fi

ss -lntup >"$work/sockets" 2>/dev/null || die 'cannot run ss; install iproute'
json_whole_file "$work/sockets" 1048576
json sockets text: "$REPLY"

# Leftovers of an earlier installation that the preflight does not check.
for path in /var/lib/dcos /var/lib/mesos; do
  holds_leftovers "$path" && json path path "$path" fault leftover
done
for path in /tmp /opt /var/lib; do
  [[ $(findmnt -n -o OPTIONS -T "$path" 2>/dev/null) =~ (^|,)noexec(,|$) ]] &&
    json path path "$path" fault noexec
done
if ((fails_with_network_manager)) && has_network_manager; then
  json path path NetworkManager.service fault network-manager
fi
finish
