# shellcheck shell=bash disable=SC2154
# Reads DC/OS's packages. Writes nothing, not even a temporary file. Parameters: part (build, files
# or archive), id (the package's), excludes (the paths to leave out of its archive).

home=/opt/mesosphere

# Prints the version and the package list. The list comes from package_ids, whose order is part of
# the configuration ID.
print_build() {
  local exchanging=false
  [[ ! -e $home/install_progress ]] || exchanging=true
  json build isExchanging: $exchanging about "$(head -c 4096 $home/etc/dcos-version.json)" \
    packages "$(grep -m 1 -E '^ *"package_ids":' $home/etc/expanded.config.json | head -c 65536)"
  finish
}

# Lists a package's files, their checksums, and whether each was written on this node. tar restored
# each file's mtime from the build, which wrote pkginfo.json first. So a file was written here if it
# is a day newer than pkginfo.json's mtime, or newer than pkginfo.json's ctime. Only the ctime test
# applies to a symlink, which has the release's date even in an older package
# (make_bootstrap_tarball in pkgpanda/build). An unreadable file has no checksum.
print_files() {
  local entries sums built unpacked
  if [[ -f pkginfo.json ]]; then
    built=$(($(stat -c %Y pkginfo.json) + 86400)) unpacked=$(($(stat -c %Z pkginfo.json) + 1))
    entries=$(find . -mindepth 1 \( -type f -o -type d -o -type l \) \
      \( \( -newermt "@$unpacked" -o ! -type l -newermt "@$built" \) -printf 1 -o -printf 0 \) \
      -printf ' %y %m %s\0%P\0%l\0' | base64 -w 0) || die "cannot list $PWD"
    sums=$(find . -type f -print0 | xargs -0 -r sha256sum | base64 -w 0)
    json package info: "\"$(base64 -w 0 pkginfo.json)\"" entries: "\"$entries\"" sums: "\"$sums\""
  fi
  finish
}

print_archive() {
  local name options=()
  for name in ${excludes[@]+"${excludes[@]}"}; do options+=("--exclude=./$name"); done
  unset TAR_OPTIONS
  tar -c -f - -b 128 --owner=0 --group=0 --numeric-owner --anchored --no-wildcards \
    ${options[@]+"${options[@]}"} .
}

# Give the cluster's tasks priority. The idle I/O class would starve on a busy disk.
renice -n 19 -p $$ >/dev/null 2>&1
ionice -c 2 -n 7 -p $$ >/dev/null 2>&1
case $part in
  build) print_build ;;
  files) if cd "$home/packages/$id" 2>/dev/null; then print_files; else finish; fi ;;
  archive) cd "$home/packages/$id" && print_archive ;;
esac
