# shellcheck shell=bash disable=SC2154
# Inspects the files served by a bootstrap node that dcosforge does not manage. Parameters: url.

make_work_folder
find_release
fetch script 20 "$url/dcos_install.sh" -f
sum='' served=''
if [[ $(<"$work/script.status") == 0 && -s $work/script.body ]]; then
  sum=$(sha256sum <"$work/script.body")
  # The script names its package list, and the list names the configuration.
  fetch latest 10 "$url/cluster-package-list.latest" -f
  list=$(head -c 100 "$work/latest.body" 2>/dev/null | tr -cd '0-9a-f')
  if [[ -n $list ]] && grep -qF "$list" "$work/script.body"; then
    fetch list 10 "$url/package_lists/$list.package_list.json" -f
    served=$(grep -os -m 1 'dcos-config--setup_[0-9a-f]*' "$work/list.body")
  fi
fi
json_fetched installer script 0 sum "${sum%% *}"
json configuration served "${served:0:100}" active "$configuration"
finish
