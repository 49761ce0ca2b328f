# shellcheck shell=bash disable=SC2154,SC2016
# uses: sockets
# Collects everything on this node that may explain a fault; changes nothing, needs no temporary
# file. Parameters: role, address, the arrays units and journal_units, container (may be empty),
# seconds (for everything), limit (the bytes to keep of each command's output).

# json_text: escapes standard input for a JSON string, without the quotes.
json_text() {
  tr -d '\000-\010\013\014\016-\032\034\035\037\177' |
    sed -e 's/\\/\\\\/g' -e 's/"/\\"/g' -e 's/\t/\\t/g' -e 's/\r/\\r/g' -e 's/\x1b/\\u001b/g' \
      -e 's/\x1e/\\u001e/g' |
    awk 'BEGIN { ORS = "\\n" } 1'
}

# part NAME SECONDS COMMAND...: prints the end of a command's output, a record separator and its
# exit status. A command that hangs in the kernel cannot be killed, but its reader can.
part() {
  local name=$1 most=$2 left=$((seconds - SECONDS))
  shift 2
  if ((left <= 0)); then
    json part name "$name" text '' fault 'skipped: timeout reached'
    return
  fi
  ((most <= left)) || most=$left
  printf '{"record":"part","name":"%s","text":"' "$name"
  timeout -k 1 $((most + 2)) cat < <(
    timeout -k 1 "$most" "$@" </dev/null 2>&1
    printf '\036%s\n' $?
  ) | tail -c "$limit" | json_text
  printf '"}\n'
}

# asking NAME WORD: prints ZooKeeper's response to a four-letter command.
asking() {
  local script='exec 3<>"/dev/tcp/$1/2181" && printf %s "$2" >&3 && cat <&3'
  bash_has_sockets ||
    script=$(declare -f python_socket)'; printf %s "$2" | python_socket tcp "$1" 2181 4'
  part "zookeeper-$1" 4 bash -c "$script" "zookeeper $1" "$address" "$1"
}

SECONDS=0
properties=Id,LoadState,ActiveState,SubState,UnitFileState,Result,ExecMainStatus,NRestarts
properties+=,ActiveEnterTimestamp,InactiveEnterTimestamp
words=()
for unit in "${journal_units[@]}"; do
  words+=(-u "$unit")
done

part system 3 bash -c 'uname -a; cat /etc/os-release /proc/uptime /proc/loadavg; free -m'
# Filter with grep: with -p, systemd 219 stops at the first unit that lacks one of the properties.
part units 6 bash -o pipefail -c 'systemctl show -- "${@:2}" | grep -E "^($1)=|^\$"' \
  units "${properties//,/|}" "${units[@]}"
part failed-units 4 systemctl list-units --all --failed --full --no-legend --no-pager
part journal 12 journalctl -q --no-pager -o short-iso -n 1500 "${words[@]}"
part journal-warnings 8 journalctl -q --no-pager -o short-iso -n 400 -p warning
part kernel 4 dmesg
part installation 3 bash -O nullglob -c \
  'for f in /var/lib/dcosforge/*.log; do echo "== $f"; tail -c 60000 "$f"; done'
part cloud-init 4 bash -c 'cloud-init status --long; tail -c 60000 /var/log/cloud-init-output.log'
if [[ $role == master ]]; then
  for word in srvr mntr conf stat; do
    asking "$word"
  done
fi
if [[ $role != bootstrap ]]; then
  part dcos 4 bash -o pipefail -c \
    'ls /etc/mesosphere/roles; cd /opt/mesosphere && cat etc/dcos-version.json; ls -l active
    find -L etc -maxdepth 1 -type f -exec sha256sum {} + | sort -k 2'
  part ip-detect 10 env -i PATH=/usr/sbin:/usr/bin:/sbin:/bin bash /opt/mesosphere/bin/detect_ip
fi
part addresses 3 bash -c 'ip addr; ip route; cat /etc/resolv.conf /etc/hosts'
part sockets 4 ss -antup
part firewall 4 iptables-save
part processes 4 ps -eo pid,ppid,stat,etime,rss,args --sort=-rss
part clock 5 bash -c 'date -u +%FT%T.%NZ; chronyc -n tracking || ntpq -pn; timedatectl'
part disk 5 bash -c 'df -hT; df -i; cat /proc/mounts'
part docker-info 5 docker info
part docker-ps 5 docker ps -a --no-trunc
[[ -z $container ]] || part container 5 docker logs --timestamps --tail 1000 -- "$container"
# Last, as Exhibitor waits up to 10 s for a peer whose packets are dropped.
[[ $role != master ]] || part exhibitor 13 \
  curl -q -sS -m 12 --noproxy '*' "http://$address:8181/exhibitor/v1/cluster/status"
finish
