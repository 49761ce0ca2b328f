# shellcheck shell=bash disable=SC2154
# The file systems that DC/OS writes to. Parameters: work, state_folder, and the array paths.

# find_mounts: sets `found` to one mount point for each file system that holds one of the paths, or
# is mounted below a directory of DC/OS or Docker. Starts no process.
find_mounts() {
  local device point rest path best roots=() points=() docker=/var/lib/docker
  local -A devices=() named=()
  found=()
  # Follow symlinks, which may put some of DC/OS's data on another disk.
  for path in "${paths[@]}" /dcos /var/lib/dcos/* /var/lib/mesos/*; do
    [[ $path != /var/lib/*/* || -L $path ]] && cd -P "$path" 2>/dev/null && roots+=("$PWD")
  done
  ! cd -P "$docker" 2>/dev/null || docker=$PWD
  cd / || return
  while read -r _ _ device _ point _ rest; do
    # Skip containers' file systems, which may be full or read-only by design.
    [[ $point == / || ($rest != *-\ @(overlay|nsfs|proc|sysfs|ramfs|autofs|squashfs|iso9660)\ * &&
      $point != "$docker"/*/*/* && $point != */@(slaves|provisioner)/*/*) ]] || continue
    printf -v point %b "${point//\\/\\0}"
    points+=("$point") devices[$point]=$device
  done </proc/self/mountinfo
  for path in "${roots[@]}"; do
    best=/
    for point in "${points[@]}"; do
      [[ $path/ != "$point"/* || ${#point} -le ${#best} ]] || best=$point
    done
    add_mount "$best"
  done
  for point in "${points[@]}"; do
    for path in "${roots[@]}"; do
      [[ $path == @(/|/var/lib|/opt|/run|/tmp) || $point != "$path"/* ]] || add_mount "$point"
    done
    [[ $point/ != /opt/mesosphere/* ]] || add_mount "$point"
  done
}

# add_mount POINT: adds it to `found`, unless its file system is already listed.
add_mount() {
  local device=${devices[$1]-$1}
  [[ -n ${named[$device]-} ]] || named[$device]=1 found+=("$1")
}

# look_at_disks: prints unmounted data disks and unusable paths, then each file system's usage.
look_at_disks() {
  local path line mounts=() missing=() found table=''
  local -A tested=()
  { read -ra mounts <"$state_folder/mounts" && IFS= read -r -d '' table </proc/mounts; } 2>/dev/null
  for path in ${mounts[@]+"${mounts[@]}"}; do
    if [[ $table != *" $path "* ]]; then
      printf 'not-mounted %s\n' "$path"
    else
      paths+=("$path")
    fi
  done
  find_agent_work_dir && paths+=("$REPLY")
  find_master_work_dir && paths+=("$REPLY")
  find_mounts
  for path in "${paths[@]}" "${found[@]}"; do
    [[ ! -e $path || -w $path || -n ${tested[$path]-} ]] || printf 'read-only %s\n' "$path"
    tested[$path]=1
  done
  # After an I/O error XFS shuts down: its paths seem not to exist, but `stat -f` still answers.
  for path in "${paths[@]}" "${found[@]}" /dcos/volume*; do
    [[ -e $path || $path == *'*' ]] || missing+=("$path")
  done
  if ((${#missing[@]})) && ! stat -L "${missing[@]}" &>"$work/missing"; then
    while read -r line; do
      [[ ! $line =~ (/[^\']*)\':\ (Input/output|Structure|Stale|Transport) ]] ||
        printf 'io-error %s\n' "${BASH_REMATCH[1]}"
    done <"$work/missing"
  fi
  exec stat -f -c '%n %b %a %c %d %T' -- "${found[@]}"
}
