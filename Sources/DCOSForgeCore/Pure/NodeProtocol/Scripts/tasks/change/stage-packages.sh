# shellcheck shell=bash disable=SC2154
# uses: capture dcos served stage
# Stages DC/OS's packages: downloads and unpacks them ahead of the installation (see stage.sh).
# Parameters: those of served.sh.

make_work_folder
# The space that unpacking needs, as a multiple of the archives' size.
expansion=4

report() {
  [[ $1 == staged || $1 == present ]] || discard_stage
  json stage state "$1" detail "${2//$'\n'/; }"
  finish
  exit 0
}

# list_archives: sets `archives` to lines of "BYTES PATH DIRECTORY", the largest first, and `bytes`
# to their sum. The bootstrap archive already contains some packages.
list_archives() {
  local id ids name size index=0 lines=''
  local paths=("bootstrap/$bootstrap_id.bootstrap.tar.xz") folders=(.)
  fetch_verified "bootstrap/$bootstrap_id.active.json" "$work/active" &&
    read_ids "$(<"$work/active")" || return
  for id in "${packages[@]}"; do
    [[ " ${ids[*]} " != *" $id "* ]] || continue
    paths+=("packages/${id%%--*}/$id.tar.xz") folders+=("packages/$id")
  done
  curl_options=-I download "${paths[@]}" >"$work/headers" || return
  bytes=0
  while IFS=$' \r' read -r name size _; do
    [[ ${name,,} == content-length: && $size =~ ^[1-9][0-9]{0,11}$ ]] || continue
    lines+="$size ${paths[index]-} ${folders[index]-}"$'\n'
    bytes=$((bytes + size)) index=$((index + 1))
  done <"$work/headers"
  ((index == ${#paths[@]})) && archives=$(sort -rn <<<"${lines%$'\n'}")
}

# unpack_archives FILE: one of several workers. noclobber lets only one of them claim an archive.
# As in pkgpanda, tar reads a file, whose compression it detects.
unpack_archives() {
  local path folder claim=0
  set -C
  while read -r _ path folder && [[ ! -e $work/failed ]]; do
    claim=$((claim + 1))
    { : >"$work/claim.$claim"; } 2>/dev/null || continue
    fetch_verified "$path" "$1" && tar -xf "$1" -C "$stage_folder/$folder" && rm -f "$1" && continue
    echo "could not unpack $path" >>"$work/failed"
    return 1
  done <<<"$archives"
}

lock_stage || die 'another run is still staging packages on this node'
look_at_dcos
[[ $dcos_state == absent ]] || report skipped "DC/OS is $dcos_state"
plan_stage || report skipped "$REPLY"
! is_staged || report present "${#packages[@]} packages"
discard_stage || die "cannot remove $stage_folder"

list_archives || report skipped 'the sizes of the archives are unknown'
free=$(stat -f -c '%a * %S' /opt) || report skipped '/opt does not exist'
((free > bytes * expansion)) ||
  report skipped "it needs $((bytes * expansion >> 20)) MiB, and /opt has $((free >> 20)) MiB free"

# With one CPU, the second worker downloads while the first unpacks.
count=$(grep -c '^processor' /proc/cpuinfo)
count=$((count < 2 ? 2 : count > 8 ? 8 : count))
echo "unpacking ${#packages[@]} packages, $count at a time" >&2
mkdir -p "${packages[@]/#/$stage_folder/packages/}" || report failed "cannot create $stage_folder"
workers=()
for ((index = 0; index < count; index++)); do
  unpack_archives "$stage_folder/.download.$index" 2>>"$work/errors" &
  workers+=($!)
done
status=0
for worker in "${workers[@]}"; do wait "$worker" || status=1; done
if ((status)); then
  tail_of "$work/errors" 300
  report failed "$(head -n 1 "$work/failed" 2>/dev/null || echo 'a worker was killed'): $REPLY"
fi
for id in "${packages[@]}"; do
  [[ -f $stage_folder/packages/$id/pkginfo.json ]] || report failed "$id has no pkginfo.json"
done
[[ -d $stage_folder/active && -f $stage_folder/bootstrap ]] ||
  report skipped 'the bootstrap archive has an unknown format'

# Sync first: unsynced files are empty after a power cut. An empty manifest matches no release.
sync 9>&-
look_at_dcos
[[ $dcos_state == absent ]] || report skipped "DC/OS is $dcos_state"
printf '%s\n' "$manifest" >"$stage_manifest" || report failed "cannot write $stage_manifest"
report staged "${#packages[@]} packages"
