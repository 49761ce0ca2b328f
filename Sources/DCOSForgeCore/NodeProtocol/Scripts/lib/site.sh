# shellcheck shell=bash disable=SC2034,SC2154
# The site's CA certificates and Docker's proxy: checks and fixes. What is no longer configured is
# removed.
#
# Values from the caller: certificates (PEM, or empty), proxy_url, proxy_exceptions.

proxy_file=/etc/systemd/system/docker.service.d/dcosforge-proxy.conf
certificate_file=/etc/pki/ca-trust/source/anchors/dcosforge.crt trust_update=update-ca-trust
if ! have $trust_update && have update-ca-certificates; then
  certificate_file=/usr/local/share/ca-certificates/dcosforge.crt
  trust_update=update-ca-certificates
fi
proxy_text=''
# In a unit file, % begins a specifier.
[[ -z $proxy_url ]] || proxy_text="[Service]
Environment=\"HTTP_PROXY=${proxy_url//%/%%}\" \"HTTPS_PROXY=${proxy_url//%/%%}\"
Environment=\"NO_PROXY=$proxy_exceptions\""

# file_is FILE TEXT: whether it has the text; for an empty text, whether it is absent.
file_is() {
  if [[ -z $2 ]]; then
    seen="none is configured"
    [[ ! -e $1 ]] && return 0
  else
    seen="$1, which Docker reads when it starts"
    [[ -r $1 && $(<"$1") == "$2" ]] && return 0
  fi
  seen="$1 does not match the configuration"
  return 1
}

# reload_docker: it reads both at its start only, and a restart would end DC/OS's tasks.
reload_docker() {
  if unit_runs docker.service && [[ $dcos_state == absent ]]; then
    run_docker restart
  fi
}

check_certificates() { file_is "$certificate_file" "$certificates"; }

fix_certificates() {
  rm -f "$certificate_file"
  [[ -z $certificates ]] || replace_file "$certificate_file" "$certificates" || return
  # Without the file, the next run tries again.
  quietly $trust_update || rm -f "$certificate_file"
  reload_docker
}

check_proxy() { file_is "$proxy_file" "$proxy_text"; }

fix_proxy() {
  rm -f "$proxy_file"
  if [[ -n $proxy_text ]]; then
    # The URL may hold a password.
    mkdir -p "${proxy_file%/*}" && (umask 077 && printf '%s\n' "$proxy_text" >"$proxy_file")
  fi
  quietly systemctl daemon-reload
  reload_docker
}

# DC/OS's curl, by which Mesos pulls images, trusts its own bundle and the hashed names in this
# folder (dcos/dcos packages/curl/build). The whole text is written last, and says what is there.
mesos_certificates=/var/lib/dcos/pki/tls/certs

check_mesos_certificates() {
  file_is "$mesos_certificates/dcosforge.txt" "$certificates" || return
  [[ -z $certificates ]] || seen=$mesos_certificates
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

# remove_mesos_certificates: ours only. OpenSSL stops at the first number that is missing, so the
# later ones of the same hash move up.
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
