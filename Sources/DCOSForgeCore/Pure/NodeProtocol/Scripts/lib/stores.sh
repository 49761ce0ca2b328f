# shellcheck shell=bash
# Replaces the directory of a data store.

# replace_store DIRECTORY NEW SUFFIX: puts the directory NEW in DIRECTORY's place, and keeps the old
# files under a name with SUFFIX. May be repeated while NEW exists. Sets REPLY to where the old
# files are kept, if there were any.
replace_store() {
  REPLY=''
  if ! mountpoint -q "$1" 2>/dev/null; then
    [[ ! -e $1 ]] || { REPLY=$1.$3 && mv -T "$1" "$REPLY"; } || return
    mv -T "$2" "$1"
    return
  fi
  # A mount point cannot be renamed.
  REPLY=$(mktemp -d "$1/.$3.XXXXXX") &&
    find "$1" -mindepth 1 -maxdepth 1 ! -name '.replaced-*' ! -name lost+found \
      -exec mv -t "$REPLY" {} + &&
    cp -a "$2/." "$1/" && sync && rm -rf "$2.done" && mv -T "$2" "$2.done" && rm -rf "$2.done"
}
