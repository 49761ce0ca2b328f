# shellcheck shell=bash disable=SC2034,SC2154
# Checks the site's CA certificates and Docker's proxy. The fixes remove any that are not
# configured.
#
# Parameters: certificates (PEM, or empty), proxy_url, proxy_exceptions.

proxy_file=/etc/systemd/system/docker.service.d/dcosforge-proxy.conf
certificate_file=/etc/pki/ca-trust/source/anchors/dcosforge.crt trust_update=update-ca-trust
if ! have $trust_update && have update-ca-certificates; then
  certificate_file=/usr/local/share/ca-certificates/dcosforge.crt
  trust_update=update-ca-certificates
fi
proxy_text=''
# Double each % of the URL, because in a unit file it begins a specifier.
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

check_certificates() { file_is "$certificate_file" "$certificates"; }

check_proxy() { file_is "$proxy_file" "$proxy_text"; }

# Mesos pulls images with DC/OS's curl, which trusts its own bundle and the hashed names in this
# directory (dcos/dcos packages/curl/build). dcosforge.txt, written last, records what is installed.
mesos_certificates=/var/lib/dcos/pki/tls/certs

check_mesos_certificates() {
  file_is "$mesos_certificates/dcosforge.txt" "$certificates" || return
  [[ -z $certificates ]] || seen=$mesos_certificates
}
