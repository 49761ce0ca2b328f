# shellcheck shell=bash disable=SC2154
# The site's proxy for what a script starts: yum, dnf and curl read these variables.
#
# Values from the caller: proxy_url (empty for none), proxy_exceptions.

if [[ -n $proxy_url ]]; then
  export http_proxy=$proxy_url https_proxy=$proxy_url no_proxy=$proxy_exceptions
fi
