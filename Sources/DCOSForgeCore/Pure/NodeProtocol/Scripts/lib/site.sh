# shellcheck shell=bash disable=SC2034,SC2154
# Checks the site's CA certificates and proxy. The fixes remove any that are not configured.
#
# Parameters: certificates (PEM, or empty), proxy_url, proxy_exceptions, proxy_for_dcos (1 if
# DC/OS's services need the password in proxy_url).

# The URL may hold a password. Any user can read a unit's Environment= with `systemctl show`, and
# DC/OS's own etc/proxy.env, which these units read before this file.
proxy_file=/etc/dcosforge-proxy.env
proxy_clients=(dcos-{mesos-slave,mesos-slave-public,cosmos,oauth,bouncer,rexray}.service)
# For each unit that must restart, the process that still has the old settings.
stale_folder=/run/dcosforge-stale
certificate_file=/etc/pki/ca-trust/source/anchors/dcosforge.crt trust_update=update-ca-trust
if ! have $trust_update && have update-ca-certificates; then
  certificate_file=/usr/local/share/ca-certificates/dcosforge.crt
  trust_update=update-ca-certificates
fi
proxy_text=''
[[ -z $proxy_url ]] || printf -v proxy_text '%s="%s"\n' HTTP_PROXY "$proxy_url" \
  HTTPS_PROXY "$proxy_url" NO_PROXY "$proxy_exceptions" http_proxy "$proxy_url" \
  https_proxy "$proxy_url"
proxy_text=${proxy_text%$'\n'}

# file_is FILE TEXT: whether it has the text; for an empty text, whether it is absent.
file_is() {
  if [[ -z $2 ]]; then
    seen="none is configured"
    [[ ! -e $1 ]] && return 0
  else
    seen=$1
    [[ -r $1 && $(<"$1") == "$2" ]] && return 0
  fi
  seen="$1 does not match the configuration"
  return 1
}

check_certificates() { file_is "$certificate_file" "$certificates"; }

# plan_drop_in UNIT: sets drop_in to its path, and drop_in_text to its text or to nothing.
plan_drop_in() {
  drop_in=/etc/systemd/system/$1.d/dcosforge-proxy.conf drop_in_text=''
  [[ -z $proxy_url || $1 != docker.service && $proxy_for_dcos != 1 ]] ||
    drop_in_text=$'[Service]\nEnvironmentFile='$proxy_file
}

check_proxy() {
  local unit drop_in drop_in_text
  for unit in docker.service "${proxy_clients[@]}"; do
    plan_drop_in "$unit"
    file_is "$drop_in" "$drop_in_text" || return
  done
  file_is "$proxy_file" "$proxy_text"
}

# has_proxy PID: whether the process was started with the configured proxy.
has_proxy() {
  local entry count=0
  while IFS= read -r -d '' entry; do
    [[ $entry != "HTTPS_PROXY=$proxy_url" && $entry != "NO_PROXY=$proxy_exceptions" ]] ||
      count=$((count + 1))
  done <"/proc/$1/environ"
  ((count == 2))
}

# is_stale UNIT: whether it runs with another proxy than the configured one or, for Docker, other CA
# certificates. It reads both only when it starts. Sets `pid` to its main process.
is_stale() {
  local seen drop_in drop_in_text is_due=0 is_compared=0 noted=''
  plan_drop_in "$1"
  if [[ -z $drop_in_text ]]; then
    [[ ! -e $drop_in ]] || is_due=1
  elif [[ $1 == docker.service ]]; then
    is_compared=1
  else
    # Other programs may overwrite their environment, so the files must tell.
    [[ -e $drop_in ]] && file_is "$proxy_file" "$proxy_text" || is_due=1
  fi
  [[ $1 != docker.service ]] || check_certificates || is_due=1
  { read -r noted <"$stale_folder/$1"; } 2>/dev/null
  { ((is_due || is_compared)) || [[ -n $noted ]]; } && has_unit "$1" || return 1
  pid=$(systemctl show -p MainPID "$1" 2>/dev/null)
  pid=${pid#MainPID=}
  [[ $pid =~ ^[1-9][0-9]*$ ]] || return 1
  ((is_due)) || [[ $pid == "$noted" ]] || { ((is_compared)) && ! has_proxy "$pid"; }
}

# Mesos pulls images with DC/OS's curl, which trusts its own bundle and the hashed names in this
# directory (dcos/dcos packages/curl/build). dcosforge.txt, written last, records what is installed.
mesos_certificates=/var/lib/dcos/pki/tls/certs

check_mesos_certificates() {
  file_is "$mesos_certificates/dcosforge.txt" "$certificates" || return
  [[ -z $certificates ]] || seen=$mesos_certificates
}
