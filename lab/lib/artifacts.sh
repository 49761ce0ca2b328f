# Builds and caches the lab's artifacts: guest image, nginx archive, stand-in release. Sourced by
# `lab`.
# shellcheck shell=bash

# Each artifact is a cache directory named after the hash of its recipe. It is built under a
# temporary name, so a directory with the final name is complete.
base_folder() {
  local image=$LAB_SOURCE/image
  printf '%s/base-%s\n' "$LAB_CACHE" "$(hash_files "$image"/{base,download,jars,lib.sh,packages})"
}
# guest_hash [DIRECTORY]: hashes the files that build the regular guest image, and with them the
# DIRECTORY of a variant such as image/stock.
guest_hash() {
  local part parts=()
  for part in "$LAB_SOURCE"/image/*; do [ -e "$part/build" ] || parts+=("$part"); done
  hash_files "${parts[@]}" "$@"
}
image_folder() { printf '%s/image-%s\n' "$LAB_CACHE" "$(guest_hash)"; }
stock_image_folder() {
  printf '%s/image-stock-%s\n' "$LAB_CACHE" "$(guest_hash "$LAB_SOURCE/image/stock")"
}
kvm_host_folder() {
  printf '%s/image-kvm-host-%s\n' "$LAB_CACHE" "$(hash_files "$LAB_SOURCE"/image/{kvm-host,lib.sh})"
}
emulator_folder() {
  printf '%s/emulator-%s-%s\n' "$LAB_CACHE" "$(os_release VERSION_CODENAME)" \
    "$(hash_files "$LAB_SOURCE/emulator")"
}
release_version() {
  local kept=1.11.13
  [ ! -e "$LAB_STATE/version" ] || kept=$(<"$LAB_STATE/version")
  printf '%s\n' "${DCOSFORGE_LAB_VERSION:-$kept}"
}
release_variant() {
  local kept=small
  [ ! -e "$LAB_STATE/release" ] || kept=$(<"$LAB_STATE/release")
  printf '%s\n' "${DCOSFORGE_LAB_RELEASE:-$kept}"
}
release_folder() {
  printf '%s/release-%s-%s-%s\n' "$LAB_CACHE" "$(release_variant)" "$(release_version)" \
    "$(hash_files "$LAB_SOURCE/release")"
}

# Prints the path of the lab's cluster file, or of an edited copy. The large cluster may overcommit
# memory, because native nodes use only a part of theirs.
release_cluster_file() {
  local file=$LAB_SOURCE/dcosforge.yaml copy=$LAB_STATE/edited.yaml partial edits=()
  [ "${DCOSFORGE_LAB_SIZE:-}" != large ] || edits+=(-e '/^hypervisor:/a\  allow_overcommit: true')
  ! is_open || edits+=(-e '/^network:/a\  allow: [10.1.1.1]')
  if ((${#edits[@]})); then
    partial=$copy.$BASHPID
    sed "${edits[@]}" "$file" >"$partial"
    mv -f "$partial" "$copy"
    file=$copy
  fi
  printf '%s\n' "$file"
}

artifacts_export() {
  local image release
  image=$(image_folder)
  export DCOSFORGE_LAB_IMAGE=$image/guest.qcow2
  export DCOSFORGE_LAB_KERNEL=$image/kernel
  export DCOSFORGE_LAB_INITRD=$image/initrd
  export DCOSFORGE_LAB_NGINX=$image/nginx-lab.tar
  [ -z "${DCOSFORGE_LAB_STOCK:-}" ] || DCOSFORGE_LAB_IMAGE=$(stock_image_folder)/guest.qcow2
  [ -d "$LAB_SOURCE/release" ] || return 0
  release=$(release_folder)
  DCOSFORGE_LAB_VERSION=$(release_version)
  export DCOSFORGE_LAB_VERSION
  export DCOSFORGE_LAB_INSTALLER=$release/dcos_generate_config.sh
}

# artifact_build DIRECTORY BUILDER [ARGUMENT]: runs `BUILDER NEW-DIRECTORY [ARGUMENT]`, then renames
# the result to DIRECTORY.
artifact_build() {
  local folder=$1 builder=$2 started=$SECONDS new
  [ -d "$folder" ] && return 0
  new=$(mktemp -d "$LAB_CACHE/new.XXXXXX")
  chmod 755 "$new"
  say "building ${folder##*/} (will be cached; log: $LAB_CACHE/${folder##*/}.log)"
  if ! "$builder" "$new" "${@:3}" >"$LAB_CACHE/${folder##*/}.log" 2>&1; then
    tail -n 20 "$LAB_CACHE/${folder##*/}.log" >&2
    rm -rf --one-file-system "$new"
    die "building ${folder##*/} failed; full log: $LAB_CACHE/${folder##*/}.log"
  fi
  mv -T "$new" "$folder"
  say "built ${folder##*/} in $((SECONDS - started)) s"
}

# Builds the stand-in release from Debian 12's packages: the guests run that, whatever the host is.
artifact_release() {
  [ "$(release_variant)" != realistic ] || set -- "$@" --realistic
  "$LAB_SOURCE/lib/with-apt" bookworm "$LAB_SOURCE/release/build" "$@"
}

# Several labs may share the cache. The holder of its lock may remove interrupted builds.
artifacts_build() {
  local base image
  # Skip the lock if nothing is missing: another lab may hold it for minutes.
  [[ -n ${DCOSFORGE_LAB_STOCK:-} || ! -d $(image_folder) || ! -d $(emulator_folder) ||
    ! -d $(release_folder) ]] || return 0
  mkdir -p "$LAB_CACHE"
  exec 8>"$LAB_CACHE/lock"
  flock 8
  find "$LAB_CACHE" -mindepth 1 -maxdepth 1 -name 'new.??????' \
    -exec rm -rf --one-file-system {} +
  base=$(base_folder)
  image=$(image_folder)
  if [ ! -d "$image" ]; then
    artifact_build "$base" "$LAB_SOURCE/image/base"
    artifact_build "$image" "$LAB_SOURCE/image/build" "$base"
  fi
  if [ -n "${DCOSFORGE_LAB_STOCK:-}" ] && [ ! -d "$(stock_image_folder)" ]; then
    artifact_build "$base" "$LAB_SOURCE/image/base"
    artifact_build "$(stock_image_folder)" "$LAB_SOURCE/image/stock/build" "$base"
  fi
  artifact_build "$(emulator_folder)" "$LAB_SOURCE/emulator"
  [ ! -d "$LAB_SOURCE/release" ] ||
    artifact_build "$(release_folder)" artifact_release "--version=$(release_version)"
  exec 8>&-
}

artifacts_status() {
  artifacts_export
  local name
  for name in IMAGE KERNEL INITRD NGINX INSTALLER; do
    local variable=DCOSFORGE_LAB_$name state=missing
    [ -e "${!variable:-/nonexistent}" ] && state=present
    printf '%-11s %s (%s)\n' "${name,,}" "${!variable:-}" "$state"
  done
}

artifacts_clean() {
  [ -d "$LAB_CACHE" ] || return 0
  find "$LAB_CACHE" -mindepth 1 -maxdepth 1 \
    \( -name 'base-*' -o -name 'image-*' -o -name 'release-*' -o -name 'emulator-*' \
    -o -name 'clients-*' -o -name 'mesos-*' -o -name 'lint-*' -o -name 'executable-*' \
    -o -name 'new.??????' -o -name lock \) \
    -exec rm -rf --one-file-system {} +
  rmdir --ignore-fail-on-non-empty "$LAB_CACHE"
}
