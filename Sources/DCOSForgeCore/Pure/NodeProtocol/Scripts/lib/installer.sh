# shellcheck shell=bash disable=SC2154
# Downloads dcos_install.sh, which this node runs as root. Parameters: url, installer (its SHA-256,
# as read from the bootstrap node over SSH).

# Only root has access, so the script cannot change after it is verified.
installer_folder=$state_folder/installer

# fetch_installer: downloads dcos_install.sh into installer_folder and prints the result. On a
# SHA-256 mismatch, deletes the file and fails.
fetch_installer() {
  local file=$installer_folder/dcos_install.sh sum=''
  { mkdir -p "$installer_folder" && chmod 700 "$installer_folder" && rm -f "$file"; } ||
    die "cannot create $installer_folder"
  fetch installer 60 "$url/dcos_install.sh" -f
  # curl creates no file for an empty response.
  if [[ $(<"$work/installer.status") == 0 && -e $work/installer.body ]]; then
    mv -f "$work/installer.body" "$file" || die "could not write $file"
    sum=$(sha256sum <"$file")
    sum=${sum%% *}
    [[ $sum == "$installer" ]] || rm -f "$file"
  fi
  json_fetched installer installer 0 sum "$sum"
  [[ $sum == "$installer" ]]
}
