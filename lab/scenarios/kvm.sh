# The Debian package on a Debian 13 host with KVM, AppArmor, polkit and Docker.
#
# Linux can crash on a KVM that is itself emulated. So the stages use a blank image and need only
# QEMU to start; `nested_up`, which is no stage, tries a whole cluster.
# shellcheck shell=bash source=lab/lib/scenario.sh
# shellcheck disable=SC2016 # scripts for the host's shell
source "$LAB_SOURCE/lib/scenario.sh"
# shellcheck source=lab/lib/kvm-host.sh
source "$LAB_SOURCE/lib/kvm-host.sh"
scenario size=tiny version=1.11.13 start=empty reads=packaging emulated=all tier=deep

domains=(kvm-lxcm02 kvm-lxzk01 kvm-lxb001) agent=lxb001 data_pool=/srv/data
# The exit codes of a run that waits for a blank VM: it sees the firmware's message, or times out.
no_boot='5|7'

prepare() {
  install_packages <(sed -n 's/^PACKAGE_PACKAGES = //p' "$LAB_PROJECT/Makefile" | tr ' ' '\n')
  {
    flock 8
    artifact_build "$kvm_image" "$LAB_SOURCE/image/kvm-host/build"
  } 8>"$LAB_CACHE/lock"
}

before_stage() { if kvm_host_is_off; then kvm_host_start; fi; }

packaged() { kvm_user dcosforge "$@"; }

stage_host() {
  local unit
  for unit in apparmor auditd docker libvirt-guests; do
    expect 0 "$unit is active" kvm_root systemctl is-active $unit
  done
  expect 0 "Docker filters forwarded packets" kvm_root iptables -S FORWARD
  printed DOCKER-USER
  expect 0 "the user is only in the group libvirt" kvm_user id -Gn
  printed '^forge libvirt$'
  expect 0 "a pool for data disks" kvm_root sh -c 'virsh pool-info data ||
    virsh "pool-define-as data dir --target $0; pool-autostart data; pool-start --build data"' \
    $data_pool
}

stage_package() {
  local package=${DCOSFORGE_LAB_PACKAGE:-}
  if [ -z "$package" ]; then
    [ -d "$DCOSFORGE.product" ] ||
      die "$DCOSFORGE is not in its build directory; set DCOSFORGE_LAB_PACKAGE to a .deb"
    expect 0 "the build is packed" env XZ_OPT=-0 DPKG_DEB_COMPRESSOR_LEVEL=0 \
      "$LAB_PROJECT/packaging/package" "${DCOSFORGE%/*}" "$work"
    package=$(echo "$work"/*.deb)
  fi
  kvm_put root "$package" dcosforge.deb
  expect 0 "the package installs" kvm_root dpkg --install dcosforge.deb
  expect 0 "and runs" packaged --version
}

# kvm_cluster_file IMAGE MEMORY BOOT-LIMIT: prints a cluster file. IMAGE is the keys of `image`,
# such as 'source: blank.qcow2'.
kvm_cluster_file() {
  cat <<END
version: 1
cluster: kvm
hypervisor: {autostart: true}
image: {$1}
dcos:
  version: $DCOSFORGE_LAB_VERSION
  installer: {source: dcos_generate_config.sh}
  nginx: {image: "nginx:lab", archive: nginx.tar}
packages:
  repositories: [{id: lab, baseurl: "file:///srv/rpm", gpgcheck: false}]
  docker: {package: docker-ce, version: 20.10.24}
time: {servers: [bootstrap]}
limits: {answer: 60s, boot: $3}
sizes:
  default: {memory: $2, vcpus: 1, disk: 8GiB}
  agent:
    data_disks:
      - {mount: /dcos/volume0, size: 1GiB}
      - {mount: /dcos/volume1, size: 1GiB, pool: data}
nodes:
  - {names: lxcm02, role: bootstrap, address: 10.1.1.8}
  - {names: lxzk01, role: master, address: 10.1.1.49}
  - {names: lxb001, role: agent, address: 10.1.1.13}
END
}

# Two warnings are correct: the host has no time server, and only one processor.
doctor_is_right() {
  expect 0 "doctor has no false warning" packaged doctor
  printed '^ +OK +kvm '
  sed -i -E '/^ +WARN +(clock|processors) /d' "$work/out"
  not_printed '^ +(WARN|FAIL|UNKNOWN) '
}

# On the emulated KVM, SeaBIOS can hang in its timer interrupt, and the spinning VM nearly stops the
# host's clock. So the boot sector masks all interrupts, then reports a failed boot to the firmware:
# mov al, 0xff; out 0x21, al; int 0x18
upload_blank_image() {
  printf '\xb0\xff\xe6\x21\xcd\x18%504s\x55\xaa' '' >"$work/blank.raw"
  truncate -s 1G "$work/blank.raw"
  qemu-img convert -f raw -O qcow2 "$work/blank.raw" "$work/blank.qcow2"
  kvm_put forge "$work/blank.qcow2" blank.qcow2
}

stage_init() {
  kvm_put forge "$DCOSFORGE_LAB_INSTALLER" dcos_generate_config.sh
  kvm_put forge "$DCOSFORGE_LAB_NGINX" nginx.tar
  kvm_put forge <(kvm_cluster_file 'source: blank.qcow2' 256MiB 5m) dcosforge.yaml
  upload_blank_image
  kvm_user rm -rf genconf
  expect 0 "init adds the DC/OS configuration" packaged init
  expect 0 "validate" packaged validate
}

stage_doctor() {
  doctor_is_right
  printed '^ +OK +apparmor '
}

# Whether each VM's QEMU uses KVM, and runs as libvirt-qemu under AppArmor. This avoids virsh, whose
# connection would start libvirtd.
qemus_are_confined() {
  kvm_root sh -exc 'for domain; do
    pid=$(cat "/run/libvirt/qemu/$domain.pid")
    test "$(ps -o user:20= "$pid")" = libvirt-qemu
    grep -x "libvirt-.* (enforce)" "/proc/$pid/attr/current"
    ls -l "/proc/$pid/fd" | grep kvm-vcpu
  done' sh "${domains[@]}"
}
all_run_on_kvm() { expect 0 "each QEMU uses KVM, confined by AppArmor" qemus_are_confined; }

# The agent's disk in the pool `data`.
data_disk_path() { kvm_virsh domblklist kvm-$agent | grep -o "$data_pool/.*qcow2"; }

# Fakes a first boot: dcosforge recreates a VM that never booted, and takes no snapshot of it.
mark_as_booted() {
  expect 0 "the VMs are marked as booted" kvm_root bash -ec 'for domain; do
    mark=$(virsh metadata "$domain" "$0" --config | sed "s/answered=.no./answered=\"yes\"/")
    for scope in --config --current; do
      virsh metadata "$domain" "$0" $scope --key dcosforge --set "$mark"
    done
  done' urn:dcosforge:mark:1 "${domains[@]}"
}

# pull_the_plug DOMAIN...: powers them off by force, since a blank VM ignores the power button.
pull_the_plug() {
  local domain
  for domain; do
    [ "$(kvm_virsh domstate "$domain")" = 'shut off' ] || kvm_virsh destroy "$domain"
  done
}

stage_machines() {
  expect $no_boot "up creates the VMs" packaged up --until machines
  printed 'no bootable device|waiting for SSH'
  all_run_on_kvm
  expect 0 "the agent has a data disk in each pool" kvm_virsh domblklist kvm-$agent
  printed "/var/lib/libvirt/dcosforge/kvm/$agent-.*\.data-"
  printed "$data_pool/$agent-.*\.data-"
  doctor_is_right
}

# A network namespace on the cluster's bridge stands in for a guest, and connects to the lab's sshd.
# The lab has no route back to the guest, so only NAT lets that succeed.
stage_nat() {
  [ -e "$LAB_STATE/sshd/$kvm_gateway.pid" ] || start_sshd $kvm_gateway
  expect 0 "NAT works beside Docker's rules" kvm_root bash -exc '
    read -r _ _ bridge _ < <(ip route show 10.1.1.0/24)
    ip netns add guest
    trap "ip netns delete guest" EXIT
    ip link add guest0 type veth peer name eth0 netns guest
    ip link set guest0 master "$bridge" up
    ip -n guest address add 10.1.1.200/24 dev eth0
    ip -n guest link set eth0 up
    ip -n guest route add default via 10.1.1.1
    # The bridge forwards once STP has admitted the port.
    for _ in {1..12}; do
      ip netns exec guest ssh-keyscan -t ed25519 "$0" && break
    done' $kvm_gateway
  printed 'ssh-ed25519 '
}

stage_resize() {
  local size
  size=$(kvm_user grep -oP 'volume1, size: \K\d+' dcosforge.yaml)
  size=$((size + 1))
  mark_as_booted
  pull_the_plug kvm-$agent
  kvm_user sed -i -E "/mount:/s/[0-9]+GiB/${size}GiB/" dcosforge.yaml
  expect $no_boot "up grows the data disks" packaged up --until machines --yes
  printed 'started with'
  expect 0 "QEMU has the new size" kvm_virsh domblkinfo kvm-$agent "$(data_disk_path)"
  printed "^Capacity: +$((size << 30))\$"
  all_run_on_kvm
}

# data_disk_gets BYTE, data_disk_has BYTE: fill the first 4 KiB of the agent's data disk with BYTE,
# or check that they hold it.
data_disk_gets() {
  pull_the_plug kvm-$agent
  kvm_root qemu-io -f qcow2 -c "write -q -P $1 0 4k" "$(data_disk_path)"
}
data_disk_has() {
  kvm_root qemu-io -f qcow2 --read-only --force-share -c "read -P $1 0 4k" "$(data_disk_path)"
}

# snapshot_blank_vms NAME: creates that snapshot. The command then times out, because blank VMs
# never become healthy.
snapshot_blank_vms() {
  pull_the_plug "${domains[@]}"
  expect 7 "snapshot create" packaged snapshot create "$1" --yes --timeout 1s
  printed "created snapshot $1"
  all_run_on_kvm
}

stage_snapshot() {
  local name=at-$EPOCHSECONDS
  mark_as_booted
  data_disk_gets 1
  snapshot_blank_vms "$name"
  data_disk_gets 2
  expect 7 "snapshot restore" packaged snapshot restore "$name" --yes --timeout 1s
  printed 'waiting for condition healthy'
  expect 0 "the data disk is as it was" data_disk_has 1
  all_run_on_kvm
  expect 0 "snapshot delete" packaged snapshot delete "$name"
  # Leave a snapshot for the stages `wipe` and `destroy` to remove.
  snapshot_blank_vms "$name-kept"
}

stage_wipe() {
  local old
  old=$(data_disk_path)
  expect $no_boot "wipe" packaged wipe $agent --yes --force --no-prepared-layer
  printed 'created, KVM'
  expect 0 "a wipe whose new VM does not boot keeps the old data disk" kvm_root test -e "$old"
  expect 0 "disks delete" packaged disks delete $agent --yes
  expect 0 "the old data disk is gone" kvm_root test ! -e "$old"
  expect 0 "the new one is empty" data_disk_has 0
  all_run_on_kvm
}

stage_reboot() {
  mark_as_booted
  data_disk_gets 3
  expect $no_boot "up starts the agent" packaged up --until machines
  expect 0 "and enables autostart" kvm_virsh list --autostart --name
  printed "^kvm-$agent"
  all_run_on_kvm
  # Have the host shut its VMs down, as docs/machines.md advises, but give each blank VM 5 s instead
  # of 5 minutes.
  kvm_put root <(printf '%s\n' ON_SHUTDOWN=shutdown SHUTDOWN_TIMEOUT=5) /etc/default/libvirt-guests
  kvm_host_reboot
  expect 0 "the VMs start with their host" until_true 900 qemus_are_confined
  expect 0 "the data disk is as it was" data_disk_has 3
  doctor_is_right
  # Test NAT again, now that Docker and libvirt have added their firewall rules in boot order.
  stage_nat
}

stage_destroy() {
  expect 0 "destroy" packaged destroy --yes
  expect 0 "only the host's own network and pool are left" \
    kvm_virsh 'list --all --name; net-list --all --name; pool-list --all --name'
  printed '^data *$'
  not_printed 'kvm|dcosforge'
  expect 0 "no volume is left" kvm_root find $data_pool /var/lib/libvirt -type f
  not_printed "^($data_pool|/var/lib/libvirt/dcosforge)/"
}

# Reads the kernel log too, which has AppArmor's events from before auditd started.
stage_audit() {
  expect 0 "AppArmor confined the VMs and denied nothing" kvm_root sh -c '
    journalctl -o cat _TRANSPORT=kernel | grep -ah apparmor= - /var/log/audit/audit.log*'
  printed 'operation="profile_(load|replace)".* name="libvirt-'
  sed -i '/apparmor="STATUS"/d' "$work/out"
  not_printed 'apparmor="DENIED"'
}

# nested_up [LIMIT]: runs `up` with the lab's image, after stage init or destroy. Rerun to resume.
nested_up() {
  local boot=/var/lib/libvirt/boot image status=0
  if ! kvm_user test -e nested.yaml; then
    kvm_put forge "$DCOSFORGE_LAB_IMAGE" guest.qcow2
    kvm_put root "$DCOSFORGE_LAB_KERNEL" $boot/kernel
    kvm_put root "$DCOSFORGE_LAB_INITRD" $boot/initrd
    image="source: guest.qcow2, kernel: $boot/kernel, initrd: $boot/initrd,"
    image+=$(sed -n '/^  kernel_arguments:/s/ tsc=reliable//p' "$LAB_SOURCE/dcosforge.yaml")
    kvm_put forge <(kvm_cluster_file "$image" 1GiB 20m) nested.yaml
  fi
  kvm_limit=${1:-3h} packaged up -c nested.yaml --yes </dev/null || status=$?
  say "up ended with exit code $status after $((SECONDS / 60)) minutes; crashes on the consoles:"
  kvm_root sh -c 'grep -aiE "panic|double fault|oops|BUG:" "$0"/*-console.log || echo none' \
    /var/lib/libvirt/dcosforge/kvm
  # The timeout kills only ssh, so also stop the host, where the run would continue.
  [ $status -ne 124 ] || kill "$(<"$kvm_state/pid")"
  return $status
}
