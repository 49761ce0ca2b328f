# shellcheck shell=bash
# uses: dcos docker survey packages site checks proxy fixes yum docker-lock
# Checks, fixes and rechecks each prerequisite. Prints one JSON line per item.
# shellcheck disable=SC2154

spoilt=''

# ensure ITEM CHECK FIX [ARGUMENT]: checks one item, fixes it where needed, prints the result.
ensure() {
  local state before seen cause=''
  "$2" "${4-}"
  case $? in
    0)
      state=satisfied
      before=${installed_now[$1]-}
      [[ -z $before ]] || state=fixed seen+=" (was: $before)"
      ;;
    2) state=noted ;;
    *)
      if [[ -z $3 ]]; then
        state=failed
      elif [[ -n $spoilt ]]; then
        state=missing
      else
        before=$seen problem=''
        "$3" "${4-}"
        "$2" "${4-}"
        case $? in
          0) state=fixed seen+=" (was: $before)" ;;
          2) state=noted ;;
          *) state=failed seen+=${problem:+; $problem} ;;
        esac
      fi
      ;;
  esac
  json item item "$1" state $state detail "$seen" cause "$cause"
}

# untouched_by_dcos: whether DC/OS is absent, so disruptive fixes are safe. If not, sets `problem`.
untouched_by_dcos() {
  [[ $dcos_state == absent ]] && return 0
  problem="not changed because DC/OS is $dcos_state on this node"
  return 1
}

# set_line FILE NAME VALUE: replaces all assignments of NAME with NAME=VALUE; keeps other lines.
set_line() {
  local line text=''
  if [[ -r $1 ]]; then
    while IFS= read -r line || [[ -n $line ]]; do
      [[ $line == "$2="* ]] || text+=$line$'\n'
    done <"$1"
  fi
  replace_file "$1" "$text$2=$3"
}

fix_selinux() {
  if have setenforce && [[ $(getenforce) == Enforcing ]]; then
    quietly setenforce 0
  elif [[ -w /sys/fs/selinux/enforce ]]; then
    printf 0 >/sys/fs/selinux/enforce
  fi
  if [[ -e /etc/selinux/config ]]; then
    set_line /etc/selinux/config SELINUX permissive
  fi
}

fix_firewalld() {
  quietly systemctl stop firewalld.service
  quietly systemctl disable firewalld.service
  # Restart Docker, because stopping firewalld also removes Docker's iptables rules.
  if unit_runs docker.service && [[ $dcos_state == absent ]]; then
    quietly systemctl restart docker.service
  fi
  survey_units "${surveyed_units[@]}"
}

fix_proxy() {
  local unit drop_in drop_in_text
  note_stale || return
  [[ -z $proxy_text ]] || replace_file "$proxy_file" "$proxy_text" 600 || return
  for unit in docker.service "${proxy_clients[@]}"; do
    plan_drop_in "$unit"
    if [[ -n $drop_in_text ]]; then
      replace_file "$drop_in" "$drop_in_text" 644 || return
    elif [[ -e $drop_in ]]; then
      quietly rm -f "$drop_in" || return
    fi
  done
  [[ -n $proxy_text ]] || rm -f "$proxy_file"
  quietly systemctl daemon-reload
  reload_docker
}

fix_mesos_certificates() {
  local line block='' file hash place count=0
  remove_mesos_certificates || return
  [[ -n $certificates ]] || return 0
  while IFS= read -r line; do
    block+=$line$'\n'
    [[ $line == '-----END CERTIFICATE-----' ]] || continue
    if ! hash=$(openssl x509 -noout -subject_hash <<<"$block"); then
      problem="openssl failed on certificate $((count + 1))"
      return 1
    fi
    file=dcosforge-$count.crt place=0
    replace_file "$mesos_certificates/$file" "$block" || return
    while [[ -e $mesos_certificates/$hash.$place || -L $mesos_certificates/$hash.$place ]]; do
      place=$((place + 1))
    done
    quietly ln -s "$file" "$mesos_certificates/$hash.$place" || return
    block='' count=$((count + 1))
  done <<<"$certificates"
  replace_file "$mesos_certificates/dcosforge.txt" "$certificates"
}

# remove_mesos_certificates: removes only dcosforge's. OpenSSL stops at the first missing number, so
# later links with the same hash are renumbered.
remove_mesos_certificates() {
  local link next
  rm -f "$mesos_certificates/dcosforge.txt"
  for link in "$mesos_certificates"/????????.[0-9]*; do
    while [[ $(readlink "$link") == dcosforge-*.crt ]]; do
      quietly rm "$link" || return
      next=$link
      while [[ -e ${link%.*}.$((${next##*.} + 1)) || -L ${link%.*}.$((${next##*.} + 1)) ]]; do
        quietly mv "${link%.*}.$((${next##*.} + 1))" "$next" || return
        next=${link%.*}.$((${next##*.} + 1))
      done
    done
  done
  rm -f "$mesos_certificates"/dcosforge-*.crt
}

fix_overlay() {
  quietly modprobe overlay && replace_file /etc/modules-load.d/dcosforge-overlay.conf overlay
}

# fix_docker_settings: merges two keys into daemon.json and keeps the others. Python is always
# available, because yum needs it.
fix_docker_settings() {
  local python merged
  untouched_by_dcos || return
  if [[ ! -s $daemon_file ]]; then
    merged='{
  "live-restore": false,
  "storage-driver": "overlay2"
}'
  else
    for python in python3 python2 python /usr/libexec/platform-python; do
      have "$python" && break
    done
    merged=$("$python" - "$daemon_file" 2>&1 <<'PYTHON'
import json, sys
with open(sys.argv[1]) as file:
    settings = json.load(file)
if not str(settings.get("storage-driver")).startswith("overlay"):
    settings["storage-driver"] = "overlay2"
settings["live-restore"] = False
print(json.dumps(settings, indent=2, sort_keys=True))
PYTHON
    ) || {
      problem="cannot read $daemon_file: ${merged##*$'\n'}"
      return 1
    }
    [[ -e $daemon_file.before-dcosforge ]] ||
      quietly cp -a "$daemon_file" "$daemon_file.before-dcosforge"
  fi
  replace_file "$daemon_file" "$merged" || return
  if unit_runs docker.service; then
    run_docker restart
  fi
}

# run_docker VERB: starts or restarts Docker, then surveys it again.
run_docker() {
  systemctl reset-failed docker.service 2>/dev/null
  if ! quietly systemctl "$1" docker.service; then
    problem=$(journalctl -u docker.service -n 4 --no-pager -o cat 2>/dev/null | tail -c 400)
  fi
  survey_units "${surveyed_units[@]}"
  survey_docker
}

fix_docker_service() {
  unit_starts docker.service || quietly systemctl enable docker.service
  if [[ -z $docker_fault ]]; then
    survey_units "${surveyed_units[@]}"
    return
  fi
  # Try `start` first: it kills nothing, and after a boot it waits for the start in progress.
  run_docker start
  if [[ -n $docker_fault && $dcos_state == absent ]]; then
    run_docker restart
  elif [[ -n $docker_fault && -z $problem ]]; then
    untouched_by_dcos
  fi
}

fix_bridge() {
  [[ -d /proc/sys/net/bridge ]] || quietly modprobe br_netfilter || return
  replace_file /etc/modules-load.d/dcosforge-bridge.conf br_netfilter
  replace_file /etc/sysctl.d/99-dcosforge.conf 'net.bridge.bridge-nf-call-iptables = 1
net.bridge.bridge-nf-call-ip6tables = 1'
  printf 1 >/proc/sys/net/bridge/bridge-nf-call-iptables
  printf 1 >/proc/sys/net/bridge/bridge-nf-call-ip6tables
}

fix_group() {
  quietly groupadd "$1"
}

fix_locale() {
  locale_works || quietly localedef -i en_US -f UTF-8 en_US.UTF-8 || return
  set_line /etc/locale.conf LANG en_US.utf8
  set_line /etc/environment LANG en_US.utf8
  set_line /etc/environment LC_ALL en_US.utf8
}

# fix_hostname: adds the node's name and first address to /etc/hosts.
fix_hostname() {
  local name address
  name=$(</proc/sys/kernel/hostname)
  address=$(ip -4 -o address show scope global 2>/dev/null | awk 'NR == 1 { print $4 }')
  if [[ -z $address ]]; then
    problem="this node has no address"
    return 1
  fi
  [[ $name != *.* ]] || name+=" ${name%%.*}"
  replace_file /etc/hosts "$(</etc/hosts)"$'\n'"${address%/*} $name"
}

# fix_port_53: stops the name servers that are known to start by themselves, and no other.
fix_port_53() {
  local pid unit
  for pid in ${port_53_pids[@]+"${port_53_pids[@]}"}; do
    unit=$(sed -n 's|^[^/]*/.*/\([^/]*\.service\).*|\1|p' "/proc/$pid/cgroup" 2>/dev/null |
      head -n 1)
    case $unit in
      dnsmasq.service | named.service | named-chroot.service | bind9.service | unbound.service)
        quietly systemctl stop "$unit" && quietly systemctl disable "$unit"
        ;;
      systemd-resolved.service)
        replace_file /etc/systemd/resolved.conf.d/dcosforge.conf $'[Resolve]\nDNSStubListener=no'
        quietly systemctl restart systemd-resolved.service
        if [[ $(readlink /etc/resolv.conf) == *stub-resolv.conf ]]; then
          quietly ln -sfn /run/systemd/resolve/resolv.conf /etc/resolv.conf
        fi
        ;;
      NetworkManager.service)
        replace_file /etc/NetworkManager/conf.d/90-dcosforge.conf $'[main]\ndns=default'
        quietly systemctl restart NetworkManager.service
        ;;
      *)
        problem="stop ${port_53_names[*]} (${unit:-process $pid}) manually: DC/OS needs the port"
        ;;
    esac
  done
}

main() {
  # yum's messages may quote a URL with its password.
  { mkdir -p "$log_folder" && chmod 700 "$log_folder"; } || die "cannot create $log_folder"
  # An earlier run that lost its connection may still be running.
  exec 9>"$state_folder/prepare.lock" || die "cannot write to $state_folder"
  flock -w "$lock_patience" 9 || die "another run is still preparing this node"
  survey
  # Fix nothing on a node that must be wiped.
  [[ $role == bootstrap ]] || check_leftovers || spoilt=yes
  items ensure
  finish
}

main
