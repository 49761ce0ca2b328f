# shellcheck shell=bash disable=SC2154
# uses: dcos
# Formats, mounts and grows the disks of a VM. Parameters: the parallel arrays serials, mounts and
# types, kept (the mount points whose disks have been in use), replaces (1 if the others may be
# blank although they were set up before), agent_unit (empty except on agents), updates_agent (0
# before the agent is installed) and program (offer_disks.py).

notes=() volumes=()
users=({docker,dcos-{exhibitor,cockroach,etcd,net,mesos-{master,slave{,-public}}}}.service)
resources=/var/lib/dcos/mesos-resources
for mount in ${mounts[@]+"${mounts[@]}"}; do
  [[ ! $mount =~ ^/dcos/volume[0-9]+$ ]] || volumes+=("$mount")
done

is_kept() { [[ " ${kept[*]-} " == *" $1 "* ]]; }

# find_device SERIAL: sets REPLY to the device of the disk with that serial number, or exits.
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
  local found unit status=0
  found=$(blkid -p -o export "$1") || status=$?
  # blkid also finds nothing on a disk that it cannot read.
  if ((status == 2)) && head -c 1048576 "$1" >/dev/null; then
    unit=/etc/systemd/system/$(systemd-escape --path --suffix=mount "$3")
    ((!replaces)) || is_kept "$3" || : >"$unit"
    [[ ! -s $unit ]] ||
      die "refusing to format $1: $3 was set up before, and this blank disk is not its disk"
    ! is_kept "$3" || die "refusing to format $1: $3 was kept, but has no file system; repair it"
    have "mkfs.$2" || die "cannot format the disk for $3: mkfs.$2 is not installed in the image"
    case $2 in
      xfs) mkfs.xfs -q -n ftype=1 "$1" ;; # Docker's overlay2 needs ftype=1
      *) "mkfs.$2" -q -F "$1" ;;
    esac >&2 || die "cannot format $1 for $3"
    notes+=("formatted $3") REPLY=$2
  elif [[ " ${found//$'\n'/ } " =~ \ TYPE=(ext4|xfs)\  ]]; then
    REPLY=${BASH_REMATCH[1]}
    [[ $REPLY == "$2" ]] || notes+=("$3 already has $REPLY and was not reformatted")
  else
    die "refusing to format $1 for $3: it is not blank, or cannot be read (${found//$'\n'/ })"
  fi
}

# copy_contents DEVICE MOUNT: copies the directory's files to the disk, or the mount would hide
# them.
copy_contents() {
  local staging=/run/dcosforge-disk entry
  # The image may include Docker. The prerequisites step starts it again.
  [[ /var/lib/docker/ != "$2"/* ]] || ! unit_runs docker.service || systemctl stop docker.service
  mkdir -p "$2" "$staging" || return
  ! mountpoint -q "$staging" || umount "$staging" || return
  mount "$1" "$staging" || return
  if is_kept "$2"; then
    # A kept disk keeps its files and its owner.
    for entry in "$2"/* "$2"/.[!.]*; do
      [[ ! -e $entry || -e $staging/${entry##*/} ]] || cp -a "$entry" "$staging/" || return
    done
  else
    rmdir "$staging/lost+found" 2>/dev/null
    cp -au "$2/." "$staging/" || return
  fi
  umount "$staging"
}

# mount_disk SERIAL DEVICE TYPE MOUNT. A missing disk holds up Docker and DC/OS, but not the boot.
# RequiredBy= implies no order, and systemd 219 does not order the unit before local-fs.target.
mount_disk() {
  local unit file
  unit=$(systemd-escape --path --suffix=mount "$4") || return
  file=/etc/systemd/system/$unit
  if [[ ! -s $file ]]; then
    copy_contents "$2" "$4" || return
    printf '%s\n' '[Unit]' 'Description=Data disk of dcosforge' "Before=${users[*]}" \
      '[Mount]' "What=/dev/disk/by-id/virtio-$1" "Where=$4" "Type=$3" \
      '[Install]' 'WantedBy=local-fs.target' "RequiredBy=${users[*]}" \
      >"$file" && systemctl daemon-reload || return
  fi
  systemctl enable --quiet "$unit" && systemctl start "$unit"
}

# grow DEVICE TYPE MOUNT: grows a file system to the size of its device.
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
    # growpart exits with 1 when there is nothing to grow.
    growpart "/dev/${disk##*/}" "$(<"$block/partition")" >&2 || (($? == 1)) ||
      die 'cannot grow the root partition'
  fi
  grow "/dev/${block##*/}" "$(findmnt -no FSTYPE /)" /
}

# Updates the disk space that the agent offers to Mesos. DC/OS offers what was free at an agent's
# first start (make_disk_resources.py). Measured again, a disk in use would shrink, and Mesos would
# not recover the agent; so the sizes are only raised.
update_resources() {
  /opt/mesosphere/bin/python3 - "$@" <<'END'
import glob, json, os, re, shutil, subprocess, sys

path, work, *mounts = sys.argv[1:]
head, text, tail = re.split(r"(?m)(?<=^MESOS_RESOURCES=')([^']+)", open(path).read())
resources = json.loads(text)
disks = [one for one in resources if one["name"] == "disk"]
[root] = [one for one in disks if "disk" not in one]
checkpoint = b"".join(open(file, "rb").read() for file in glob.glob(work + "/meta/resources/*"))

def offer(disk, directory, used=0):
    size = (shutil.disk_usage(directory).free >> 20) + used - 100  # MiB; DC/OS's own tolerance
    disk["scalar"]["value"] = max(disk["scalar"]["value"], size)

os.makedirs(work, exist_ok=True)  # Its disk may be new.
# What volumes and sandboxes occupy is part of the offer.
du = subprocess.run(["du", "-scmx", "volumes", "slaves"], cwd=work, stdout=subprocess.PIPE)
offer(root, work, int(du.stdout.split()[-2]))
for mount in mounts:
    source = {"source": {"type": "MOUNT", "mount": {"root": mount}}}
    disk = next((one for one in disks if one.get("disk") == source), None)
    if not disk:
        disk = dict(root, scalar={"value": 0}, disk=source)
        resources.append(disk)
    # A reserved MOUNT disk must keep its size exactly (DCOS_OSS-3921).
    if mount.encode() not in checkpoint or not disk["scalar"]["value"]:
        offer(disk, mount)
with open(path + ".new", "w") as file:
    file.write(head + json.dumps(resources) + tail)
    file.flush()
    os.fsync(file.fileno())
os.rename(path + ".new", path)
END
}

# Runs offer_disks.py from a drop-in, after the unit's own ExecStartPre has written the resources.
guard_offers() {
  local folder=/etc/systemd/system/$agent_unit.d
  local command="/opt/mesosphere/bin/python3 $state_folder/offer_disks.py"
  [[ -n $agent_unit ]] || return 0
  keep_file offer_disks.py "$program"
  { mkdir -p "$folder" &&
    printf '%s\n' '[Service]' "ExecStartPre=$command $resources ${volumes[*]-}" \
      >"$folder/offer-disks.conf" && sync && systemctl daemon-reload; } ||
    die "cannot write to $folder"
}

offer_disks() {
  local file=$resources work
  [[ -e $file ]] || return 0
  work=$(sed -n 's/^MESOS_WORK_DIR=//p' /opt/mesosphere/etc/mesos-slave-common)
  update_resources "$file" "${work:-/var/lib/mesos/slave}" ${volumes[@]+"${volumes[@]}"} >&2 ||
    die "cannot update the disk resources in $file: repair it, then run the command again"
  systemctl restart --no-block "$agent_unit" >&2 || die "cannot restart $agent_unit"
  notes+=("updated the agent's disk resources")
}

# Starts the services that failed at boot along with their mount. Recreates their directories, which
# pkgpanda creates only when it activates packages.
resume_services() {
  local package folder unit pattern='"username": *"([^"]+)"'
  for package in /opt/mesosphere/active/*; do
    folder=/var/lib/dcos/${package##*/}
    grep -qs '"state_directory": *true' "$package/pkginfo.json" && mkdir -p "$folder" &&
      [[ $(<"$package/pkginfo.json") =~ $pattern ]] && chown "${BASH_REMATCH[1]}" "$folder"
  done
  for unit in "${users[@]}"; do ! has_unit "$unit" || systemctl start --no-block "$unit"; done
}

mkdir -p "$state_folder"
[[ -z ${kept[*]-} && ! -e $state_folder/offer_disks.py ]] || guard_offers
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
keep_file mounts "${mounts[*]-}"
# A disk detached by a snapshot restore comes back with its files. Treat an unreadable disk as
# nonempty.
for mount in ${volumes[@]+"${volumes[@]}"}; do
  if files=$(ls -A -I lost+found "$mount") && [[ -z $files ]]; then continue; fi
  grep -qsF "$mount\"" $resources || guard_offers
done
[[ -z $agent_unit ]] || ((!updates_agent)) || offer_disks
((!replaces)) || resume_services >&2
sync
printf -v detail '%s, ' "${notes[@]-all disks are set up}"
json 'done' detail "${detail%, }"
finish
