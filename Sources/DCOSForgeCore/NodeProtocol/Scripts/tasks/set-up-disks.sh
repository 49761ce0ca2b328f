# shellcheck shell=bash disable=SC2154
# Formats, mounts and grows the disks of a VM. Given: the arrays serials, mounts and types, alike in
# length, and agent_unit (empty except on agents).

notes=()

# find_device SERIAL: sets REPLY.
find_device() {
  local file
  for file in /sys/block/*/serial; do
    [[ -r $file && $(<"$file") == "$1" ]] || continue
    file=${file%/serial}
    REPLY=/dev/${file##*/}
    return
  done
  die "no disk with the serial number $1 is attached"
}

# format DEVICE TYPE MOUNT: formats a disk without any signature; sets REPLY to its file system.
format() {
  local found status=0
  found=$(blkid -p -o export "$1") || status=$?
  # blkid also finds nothing on a disk that it cannot read.
  if ((status == 2)) && head -c 1048576 "$1" >/dev/null; then
    have "mkfs.$2" || die "cannot format the disk for $3: mkfs.$2 is not installed in the image"
    case $2 in
      xfs) mkfs.xfs -q -n ftype=1 "$1" ;; # Docker's overlay2 needs ftype=1
      *) "mkfs.$2" -q -F "$1" ;;
    esac >&2 || die "cannot format $1 for $3"
    notes+=("formatted $3") REPLY=$2
  elif [[ " ${found//$'\n'/ } " =~ \ TYPE=(ext4|xfs)\  ]]; then
    REPLY=${BASH_REMATCH[1]}
    [[ $REPLY == "$2" ]] || notes+=("$3 keeps its $REPLY")
  else
    die "refusing to format $1 for $3: it is not blank, or cannot be read (${found//$'\n'/ })"
  fi
}

# copy_contents DEVICE MOUNT: what the image has in the directory must not vanish under the disk.
copy_contents() {
  local staging=/run/dcosforge-disk
  # Docker may come with the image; the prerequisites start it again.
  [[ /var/lib/docker/ != "$2"/* ]] || ! unit_runs docker.service || systemctl stop docker.service
  mkdir -p "$2" "$staging" || return
  ! mountpoint -q "$staging" || umount "$staging" || return
  mount "$1" "$staging" || return
  rmdir "$staging/lost+found" 2>/dev/null
  cp -au "$2/." "$staging/" && umount "$staging"
}

# mount_disk SERIAL DEVICE TYPE MOUNT. A missing disk holds up Docker and DC/OS, but not the boot.
mount_disk() {
  local unit file
  unit=$(systemd-escape --path --suffix=mount "$4") || return
  file=/etc/systemd/system/$unit
  if [[ ! -s $file ]]; then
    copy_contents "$2" "$4" || return
    printf '%s\n' '[Unit]' 'Description=Data disk of dcosforge' '[Mount]' \
      "What=/dev/disk/by-id/virtio-$1" "Where=$4" "Type=$3" '[Install]' 'WantedBy=local-fs.target' \
      RequiredBy={docker,dcos-{exhibitor,mesos-master,mesos-slave,mesos-slave-public}}.service \
      >"$file" && systemctl daemon-reload || return
  fi
  systemctl enable --quiet "$unit" && systemctl start "$unit"
}

# grow DEVICE TYPE MOUNT
grow() {
  local before after
  before=$(stat -f -c %b "$3")
  case $2 in
    xfs) xfs_growfs "$3" ;;
    ext?) resize2fs "$1" ;;
    *) notes+=("cannot grow $2 at $3") ;;
  esac >&2 || die "cannot grow the file system at $3"
  after=$(stat -f -c %b "$3")
  ((after == before)) || notes+=("grew $3")
}

grow_root() {
  local block disk
  block=$(readlink -f "/sys/dev/block/$(mountpoint -d /)")
  if [[ ${block##*/} != vd* ]]; then
    notes+=("/ is on ${block##*/}, which you have to grow yourself")
    return
  fi
  if [[ -r $block/partition ]]; then
    disk=${block%/*}
    have growpart || die 'cannot grow the root partition: growpart is not installed in the image'
    # It exits with 1 when there is nothing to grow.
    growpart "/dev/${disk##*/}" "$(<"$block/partition")" >&2 || (($? == 1)) ||
      die 'cannot grow the root partition'
  fi
  grow "/dev/${block##*/}" "$(findmnt -no FSTYPE /)" /
}

# DC/OS measures an agent's disks only while mesos-resources is missing (make_disk_resources.py).
measure_resources() {
  local file=/var/lib/dcos/mesos-resources meta=/var/lib/mesos/slave/meta since journal
  systemctl stop "$agent_unit" || return
  if [[ -z $(find /dcos/volume* -mindepth 1 -maxdepth 1 ! -name lost+found 2>/dev/null) ]]; then
    rm -f "$file" "$file.cache"
  elif [[ -e $file ]]; then
    # A MOUNT volume that is in use must keep its size in Mesos (DCOS_OSS-3921).
    mv -f "$file" "$file.cache"
  fi
  printf -v since '%(%F %T)T' -1
  systemctl start --no-block "$agent_unit" || return
  notes+=('the agent offers the new disk space')
  # In its first recovery after a boot, Mesos drops an incompatible identity by itself.
  [[ -r $meta/boot_id && $(<"$meta/boot_id") == "$(</proc/sys/kernel/random/boot_id)" ]] || return 0
  for _ in {1..90}; do
    sleep 2
    journal=$(journalctl -u "$agent_unit" --since "$since" --no-pager -o cat)
    [[ $journal != *'Finished recovery'* ]] || return 0
    [[ $journal =~ 'Incompatible agent info'|'change not permitted' ]] || continue
    notes+=('it registers as a new agent')
    rm -f "$meta/slaves/latest" && systemctl restart --no-block "$agent_unit"
    return
  done
}

grow_root
for index in "${!mounts[@]}"; do
  mount=${mounts[index]}
  find_device "${serials[index]}"
  device=$REPLY
  format "$device" "${types[index]}" "$mount"
  type=$REPLY
  mount_disk "${serials[index]}" "$device" "$type" "$mount" >&2 || die "cannot mount $mount"
  grow "$device" "$type" "$mount"
done
mkdir -p "$state_folder"
keep_file mounts "${mounts[*]-}"
if [[ -n $agent_unit ]] && has_unit "$agent_unit"; then
  measure_resources >&2 || die "cannot restart $agent_unit"
fi
sync
printf -v detail '%s, ' "${notes[@]-all disks are set up}"
json 'done' detail "${detail%, }"
finish
