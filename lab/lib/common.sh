# Paths, messages and small tools shared by the lab's scripts. Sourced, never run.
# shellcheck shell=bash

LAB_SOURCE=$(cd "$(dirname "${BASH_SOURCE[0]}")/.." && pwd)
LAB_PROJECT=$(dirname "$LAB_SOURCE")
LAB_STATE=$(realpath -m "${DCOSFORGE_LAB:-$LAB_PROJECT/.lab}")
export DCOSFORGE_LAB=$LAB_STATE
LAB_CACHE=${DCOSFORGE_LAB_CACHE:-${XDG_CACHE_HOME:-$HOME/.cache}/dcosforge-lab}
# shellcheck disable=SC2034 # for those that source this
LAB_MARKER=$LAB_STATE/.dcosforge-lab

say() { printf 'lab: %s\n' "$*" >&2; }
die() {
  printf 'lab: error: %s\n' "$*" >&2
  exit 1
}

# Whether $LAB_STATE is empty or has the lab's marker file. It must be, because `down` deletes it.
state_is_ours() {
  [ -e "$LAB_MARKER" ] || [ -z "$(find "$LAB_STATE" -mindepth 1 ! -name lock -print -quit)" ]
}

# Reruns the script with sudo unless it is root: namespaces, mounts and device files need that. The
# lab's and the cache's paths are passed on, so that they remain the caller's and not root's.
require_root() {
  [ "$(id -u)" -eq 0 ] && return 0
  command -v sudo >/dev/null || die "must run as root, and sudo is not installed"
  exec sudo --preserve-env env DCOSFORGE_LAB="$LAB_STATE" DCOSFORGE_LAB_CACHE="$LAB_CACHE" \
    PATH="$PATH:/usr/sbin:/sbin" "$(readlink -f "$0")" "$@"
}

# write_cluster_directory DIRECTORY: writes the lab's cluster as ordinary files, with the values of
# the variables filled in. An existing directory has the user's edits, so it is left alone.
write_cluster_directory() {
  [ ! -e "$1" ] || return 0
  local partial
  partial=$(mktemp -d "$1.XXXXXX")
  chmod 755 "$partial"
  cp -r "$DCOSFORGE_LAB_GENCONF" "$partial/genconf"
  {
    echo "# The sizes suit the lab. A node of real DC/OS needs 8 GiB of memory or more."
    perl -ne 'next if /^#|^  genconf:/;
      s/\$\{env:(\w+)(?::-([^}]*))?\}/$ENV{$1} || $2 || die "$1 is not set"/ge;
      s/"(\w+)\[1-1\]"/${1}1/;
      print' "$DCOSFORGE_CONFIG"
  } >"$partial/dcosforge.yaml"
  mv -T "$partial" "$1"
}

# Whether the lab's own address may reach every port of the nodes.
is_open() { [ "${DCOSFORGE_LAB_OPEN:-$(cat "$LAB_STATE/open" 2>/dev/null)}" = 1 ]; }

# os_release KEY: a value of os-release(5).
os_release() { sed -n "s/^$1=//p" /etc/os-release 2>/dev/null | tr -d '"' || true; }

require_supported_host() {
  case $(os_release ID)-$(os_release VERSION_CODENAME)-$(uname -m) in
    debian-bookworm-x86_64 | debian-trixie-x86_64) return ;;
  esac
  die "the lab needs Debian 12 or 13 on x86-64, and this is $(os_release PRETTY_NAME) on" \
    "$(uname -m). Run it in a Debian VM; 'make build' and 'dcosforge rehearse' need no lab."
}

# Prints the packages in the given list files that dpkg does not report as installed. A line such as
# "NAME bookworm" applies only to that Debian release.
missing_packages() {
  local name only
  sed -e 's/#.*//' -e '/^[[:space:]]*$/d' "$@" | sort -u | while read -r name only; do
    [ -z "$only" ] || [ "$only" = "$(os_release VERSION_CODENAME)" ] || continue
    dpkg-query -W -f '${db:Status-Status}' "$name" 2>/dev/null | grep -qx installed ||
      printf '%s\n' "$name"
  done
}

# Installs the missing packages of the given lists; silent and quick if none is missing.
install_packages() (
  sudo=()
  # The lists may be pipes, which can be read only once.
  missing=$(missing_packages "$@")
  [ -n "$missing" ] || return 0
  # Serialize callers: a second apt-get would fail on apt's own lock.
  exec 7<"$LAB_SOURCE/packages"
  flock 7
  missing=$(missing_packages - <<<"$missing")
  [ -n "$missing" ] || return 0
  if ! command -v apt-get >/dev/null; then
    say "apt-get not found; continuing as if these Debian packages were installed:" \
      "${missing//$'\n'/ }"
    say "with dnf, the build needs: libssh2-devel libvirt-devel libxml2-devel libyaml-devel" \
      "openssl-devel pkgconf zlib-devel"
    return 0
  fi
  [ "$(id -u)" -eq 0 ] || sudo=(sudo)
  # The tests start their own sshd, so keep the system's from starting: Debian's unit and init
  # script honor sshd_not_to_be_run.
  if grep -qx openssh-server <<<"$missing"; then
    say "sshd will not listen on port 22 until you remove /etc/ssh/sshd_not_to_be_run"
    "${sudo[@]}" install -D -m 644 /dev/null /etc/ssh/sshd_not_to_be_run
  fi
  say "installing with apt-get: ${missing//$'\n'/ }"
  "${sudo[@]}" apt-get update -qq
  # The lab neither needs nor starts the distribution's libvirtd. Close descriptor 7, so that a
  # daemon started by a package does not keep the lock. Wait for another apt, such as the one of
  # unattended upgrades.
  # shellcheck disable=SC2086
  "${sudo[@]}" env DEBIAN_FRONTEND=noninteractive apt-get install -y -qq \
    -o DPkg::Lock::Timeout=600 --no-install-recommends $missing 7<&-
)

# sha256 over names, modes and contents of the given files and directories, in a stable order.
hash_files() {
  find "$@" -type f -printf '%p %m\n' | LC_ALL=C sort | while read -r path mode; do
    printf '%s %s ' "${path#"$LAB_SOURCE"/}" "$mode"
    sha256sum <"$path"
  done | sha256sum | cut -c 1-16
}
