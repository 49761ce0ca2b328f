# shellcheck shell=bash disable=SC2154
# uses: capture dcos served
# Inspects the files served by a bootstrap node that dcosforge does not manage. Parameters: url.

make_work_folder
find_release
fetch script 20 "$url/dcos_install.sh" -f
sum='' served='' digests=''
if [[ $(<"$work/script.status") == 0 && -s $work/script.body ]]; then
  sum=$(sha256sum <"$work/script.body")
  # The script names its package list, and the list names the configuration.
  if list_served && [[ ${served_paths[1]} =~ /([0-9a-f]+) ]] &&
    grep -qF "${BASH_REMATCH[1]}" "$work/script.body" &&
    [[ ${served_paths[*]} =~ dcos-config--setup_[0-9a-f]* ]]; then
    served=${BASH_REMATCH[0]}
  fi
fi
if [[ -n $served && $served == "$configuration" ]]; then
  for path in "${served_paths[@]}"; do
    digest=$(download "$path" | sha256sum) || die "cannot download $path"
    digests+="${digest%% *}  $path"$'\n'
  done
fi
json_fetched installer script 0 sum "${sum%% *}"
json configuration served "${served:0:100}" active "$configuration" digests "$digests"
finish
