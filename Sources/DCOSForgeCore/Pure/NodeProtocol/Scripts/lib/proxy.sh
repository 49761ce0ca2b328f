# shellcheck shell=bash disable=SC2154
# Exports the site's proxy settings for yum, dnf and curl.
#
# Parameters: proxy_url (empty for none), proxy_exceptions.

if [[ -n $proxy_url ]]; then
  export http_proxy=$proxy_url https_proxy=$proxy_url no_proxy=$proxy_exceptions
fi
