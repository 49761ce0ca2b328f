# shellcheck shell=bash disable=SC2154,SC2317
# Runs DC/OS's own generator as the vendor's container does: in a private root that has
# /opt/mesosphere, /artifacts and /genconf. It needs root or user namespaces, but no Docker.
set -o errexit -o nounset -o pipefail

fail() {
  echo "${0##*/}: $*" >&2
  exit 1
}

# Writes the packages to artifacts/, and unpacks those of the bootstrap archive.
extract() {
  local mark id
  echo "Extracting the packages to $tree; this can take a few minutes" >&2
  rm -rf "$tree"
  mkdir -p "$tree"/{root,artifacts/{bootstrap,complete},mesosphere/{active,bin,etc,include,lib}}
  mark=$(LC_ALL=C grep -abm 1 '^#EOF#$' "$self")
  tail -c "+$((${mark%%:*} + 7))" "$self" | tar -x --no-same-owner -C "$tree/artifacts" ||
    fail "cannot extract the packages: this file is truncated, or the disk is full"
  (cd "$tree/artifacts" && sha256sum -c --quiet <<<"$payload  SHA256SUMS" &&
    sha256sum -c --quiet SHA256SUMS) >&2 || fail "checksum mismatch: this file is corrupt"
  for id in "${core[@]}"; do
    mkdir -p "$tree/mesosphere/packages/$id"
    tar -xp --no-same-owner -f "$tree/artifacts/packages/${id%%--*}/$id.tar.xz" \
      -C "$tree/mesosphere/packages/$id"
  done
}

json_list() {
  local list
  printf -v list '"%s", ' "$@"
  echo "[${list%, }]"
}

# Follows make_bootstrap_tarball in DC/OS's pkgpanda/build/__init__.py.
make_bootstrap() {
  local id directory home=/opt/mesosphere archive=/artifacts/bootstrap/$bootstrap_id
  for id in "${core[@]}"; do
    ln -s "$home/packages/$id" "$home/active/${id%%--*}"
    for directory in "$home/packages/$id"/{bin,etc,include,lib}; do
      [[ ! -d $directory ]] || cp -rsT "$directory" "$home/${directory##*/}"
    done
  done
  printf '%s\n' "${environment[@]}" >$home/environment
  printf 'export %s\n' "${environment[@]}" >$home/environment.export
  : >$home/bootstrap
  tar -c --owner=0 --group=0 --numeric-owner -C $home . | xz -1 -T0 >"$archive.bootstrap.tar.xz"
  json_list "${core[@]}" >"$archive.active.json"
  echo "{\"bootstrap\": \"$bootstrap_id\", \"packages\": $(json_list "${packages[@]}")}" \
    >/artifacts/complete/complete.latest.json
  sync
  : >/artifacts/extracted
}

# Runs in the private root. Follows gen/build_deploy/bash/installer_internal_wrapper.in.
generate() {
  [[ -e /artifacts/extracted ]] || make_bootstrap
  exec env -i "${environment[@]}" HOME=/root DCOS_IMAGE_COMMIT="$commit" \
    BOOTSTRAP_ID="$bootstrap_id" BOOTSTRAP_VARIANT= INSTALLER_ARGV0=dcos_generate_config.sh \
    /opt/mesosphere/bin/python3 /opt/mesosphere/bin/dcos_installer "$@"
}

# Runs in a new mount namespace, so that no mount outlives the generator.
enter() {
  local directory root=$tree/root
  mount --make-rprivate /
  mount -t tmpfs -o mode=755 dcos-genconf "$root"
  mkdir -p "$root"/{artifacts,genconf,opt/mesosphere,root,tmp}
  for directory in /bin /dev /etc /lib /lib64 /proc /sbin /usr; do
    [[ -d $directory ]] || continue
    mkdir "$root$directory"
    mount --rbind $directory "$root$directory"
  done
  mount --bind "$tree/artifacts" "$root/artifacts"
  mount --bind "$tree/mesosphere" "$root/opt/mesosphere"
  # In case the directory is mounted noexec. This may fail in a user namespace.
  mount -o remount,bind,exec "$root/opt/mesosphere" 2>/dev/null || true
  mount --rbind genconf "$root/genconf"
  exec chroot "$root" bash -c "$(call generate)" "$0" "$@"
}

# call FUNCTION: prints a script that runs the function in another shell.
call() {
  echo 'set -o errexit -o nounset -o pipefail'
  declare -p tree commit bootstrap_id packages core environment
  declare -f
  echo "$1 \"\$@\""
}

umask 022
PATH=$PATH:/usr/sbin:/sbin
for program in chroot flock mount sha256sum tar unshare xz; do
  command -v $program >/dev/null || fail "$program is not installed"
done
namespace=(unshare --mount)
((EUID == 0)) || namespace+=(--map-root-user)
"${namespace[@]}" true || fail "cannot create a mount namespace: run this script as root"

self=$(readlink -f "$0")
tree=${self%/*}
[[ -w $tree/ ]] || tree=$PWD
key=$(declare -p payload bootstrap_id packages core environment | sha256sum)
tree+=/dcos-genconf.${key:0:16}
exec 9<"$self"
flock 9
[[ -e $tree/artifacts/extracted ]] || extract
mkdir -p genconf/state
exec "${namespace[@]}" -- bash -c "$(call enter)" "$0" "$@"
