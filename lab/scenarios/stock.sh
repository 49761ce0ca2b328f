# From `init` to `destroy` as a user, on libvirt as Debian sets it up.
#
# Without root, behind NAT, and from an image that boots through GRUB with its own cloud-init,
# SELinux enforcing and firewalld running.
# shellcheck shell=bash source=lab/lib/scenario.sh
source "$LAB_SOURCE/lib/scenario.sh"
scenario size=tiny version=1.11.13 start=stock emulated=all tier=deep

home=/var/local/forge # see lab/lib/stock-host
cluster=$home/dcos
master=lxzk01 agent=lxb001

prepare() { "$LAB_SOURCE/lib/install-packages" python3-yaml; }

# as_user COMMAND...: runs it as the user `forge`, without the lab's variables.
as_user() {
  setpriv --reuid forge --regid forge --init-groups env -i -C "$cluster" HOME="$home" USER=forge \
    LOGNAME=forge LANG=C.UTF-8 TERM="${TERM:-dumb}" PATH="$home/bin:/usr/local/bin:/usr/bin:/bin" \
    LD_LIBRARY_PATH="$home/lib" "$@"
}
forge() { as_user dcosforge "$@"; }
# give FILE TARGET: copies it for the user, who may have no access to the project or the cache.
give() { install -C -o forge -g forge -m "$(stat -L -c %a "$1")" "$1" "$2"; }

before_stage() {
  local library
  install -d -o forge -g forge "$home"/{bin,lib} "$cluster"
  give "$DCOSFORGE" "$home/bin/dcosforge"
  while read -r library; do
    as_user test -r "$library" || give "$library" "$home/lib/"
  done < <(ldd "$DCOSFORGE" | awk '$3 ~ /^\// { print $3 }')
}

# Adds settings that `init` has no options for: the lab is offline, and may have to emulate.
fit_to_the_lab() {
  as_user python3 -c '
import sys, yaml
with open("dcosforge.yaml") as file:
    spec = yaml.safe_load(file)
for section, keys in yaml.safe_load(sys.argv[1]).items():
    spec[section] = {**spec.get(section, {}), **keys}
with open("dcosforge.yaml", "w") as file:
    yaml.safe_dump(spec, file, sort_keys=False)' "
hypervisor: {accelerator: ${DCOSFORGE_LAB_ACCELERATOR/kvm/auto}}
dcos:
  installer: {source: dcos_generate_config.sh}
  nginx: {image: 'nginx:lab', archive: nginx.tar}
packages:
  repositories: [{id: lab, baseurl: 'file:///srv/rpm', gpgcheck: false}]
  docker: {package: docker-ce, version: 20.10.24}
time: {servers: [bootstrap]}
limits: {answer: 60s, boot: 20m}
sizes:
  default: {memory: 1GiB, vcpus: 1, disk: 8GiB}"
}

stage_init() {
  give "$DCOSFORGE_LAB_IMAGE" "$cluster/node.qcow2"
  give "$DCOSFORGE_LAB_INSTALLER" "$cluster/dcos_generate_config.sh"
  give "$DCOSFORGE_LAB_NGINX" "$cluster/nginx.tar"
  rm -rf "$cluster"/{dcosforge.yaml,genconf}
  expect 0 "init" forge init --masters 1 --agents 1 --memory 1GiB \
    --dcos-version "$DCOSFORGE_LAB_VERSION" --image node.qcow2
  expect 0 "the lab's edits" fit_to_the_lab
  expect 0 "validate" forge validate
  expect 0 "doctor" forge doctor
}

stage_unbootable() {
  local with=(-c blank.yaml --state-dir blank) began=$SECONDS
  as_user qemu-img create -q -f qcow2 blank.qcow2 1G
  as_user sh -c "sed 's/node\.qcow2/blank.qcow2/' dcosforge.yaml >blank.yaml"
  expect 5 "up names an image that cannot boot" forge up --until machines "${with[@]}"
  printed 'cannot boot: no bootable device'
  printed 'dcosforge stop .*-c blank.yaml'
  expect 0 "stop --force does not wait for it" forge stop --force --yes "${with[@]}"
  printed 'never completed its first boot'
  expect 0 "both within 4 minutes" test $((SECONDS - began)) -lt 240
  expect 0 "destroy" forge destroy --yes "${with[@]}"
}

# guests_have SELINUX-MODE FIREWALLD-STATE: the kernel's mode, and the unit's state.
guests_have() {
  expect 0 "SELinux is $1 and firewalld $2 on all nodes" forge exec --all -- \
    "set -x; test \$(getenforce) = $1 && test \$(systemctl is-active firewalld) = $2"
}

stage_first-boot() {
  [ -z "$(virsh -q list --all --name)" ] || expect 0 "destroy earlier VMs" forge destroy --yes
  expect 0 "the VMs boot" forge up --until machines
  # cloud-init's module `timezone` is set to fail at a machine's first boot; see image/stock/build.
  printed '([Ww]arning|WARN).*timezone'
  guests_have Enforcing active
  expect 0 "firewalld rejects connections" until_true 120 forge exec --all -- \
    'iptables -S INPUT | grep REJECT'
}

stage_up() {
  expect 0 "up ends with a healthy cluster" forge up
  guests_have Permissive inactive
  expect 0 "status" forge status
  expect 0 "a second up changes nothing" forge up
  printed '^No changes'
}

open_files() { readlink /proc/"$(<"$1")"/fd/*; }
process_owner() { stat -c %U "/proc/$(<"$1")"; }

stage_host() {
  local domain
  domain=$(virsh -q list --name | grep -- "-$master\$")
  expect 0 "the state is in the user's home" ls "$home/.local/state/dcosforge/${domain%"-$master"}"
  expect 0 "QEMU runs as libvirt-qemu" process_owner "/run/libvirt/qemu/$domain.pid"
  printed '^libvirt-qemu$'
  expect 0 "virtlogd writes the console log" open_files /run/libvirt/virtlogd.pid
  printed "$master.*console"
  expect 0 "the network has NAT" iptables -t nat -S
  printed '10\.1\.1\.0/24 .*MASQUERADE'
}

# has_grown NODE: checks that the root file system has grown from the image's 1.5 GiB to 8 GiB.
has_grown() {
  expect 0 "the root file system of $1 fills its disk" forge exec "$1" -- \
    df --block-size=G --output=source,size /
  printed '/dev/vda1 +8G'
}

stage_guest() {
  local node
  for node in lxcm02 $master $agent; do has_grown "$node"; done
  expect 0 "GRUB started the kernel" forge exec $agent -- cat /proc/cmdline
  printed 'BOOT_IMAGE='
}

stage_logs() {
  local unit=lines-$EPOCHSECONDS.service
  expect 0 "a unit writes 300 lines" forge exec $master -- \
    "systemd-run --wait --unit $unit sh -c 'seq -f line-%g 300; sleep 2' && journalctl --sync"
  expect 0 "logs shows the newest of them" forge logs $master --component "$unit" -n 20
  printed 'line-300$'
  not_printed 'line-280$'
}

# Logs in to the bootstrap node, then prints the packet count of the rule that `with_rule` has put
# first.
login_and_count() { forge exec lxcm02 -- true && iptables -nvxL INPUT 1; }

# A login must not wait for a silent name server, where each lookup would take 10 s. The test uses
# the bootstrap node, which has no DC/OS and so asks the network's name server directly.
stage_resolver() {
  expect 0 "a login sends no query to the silent name server" \
    with_rule 'INPUT -s 10.1.1.8 -p udp --dport 53 -j DROP' login_and_count
  printed '^ *0 +0 +DROP '
  expect 0 "sshd looks no client up" forge exec lxcm02 -- sshd -T
  printed 'usedns no'
}

# while_libvirtd_stalls COMMAND...: freezes libvirtd for 30 s once the command has its lease.
while_libvirtd_stalls() {
  local libvirtd command
  libvirtd=$(</run/libvirt/libvirtd.pid)
  "$@" &
  command=$!
  until_true 60 has_lease
  kill -STOP "$libvirtd"
  sleep 30
  kill -CONT "$libvirtd"
  wait "$command"
}
has_lease() { [[ $(virsh -q list --all --name) == *dcosforge-lease* ]]; }

stage_wipe() {
  expect 8 "the only master is not wiped" forge wipe $master --yes
  expect 0 "the agent gets a file" forge exec $agent -- touch /root/before-wipe
  expect 0 "wipe --rejoin outlasts a stalled libvirtd" \
    while_libvirtd_stalls forge wipe $agent --rejoin --yes
  printed 'renewed the lease: continuing'
  expect 0 "the file is gone" forge exec $agent -- test ! -e /root/before-wipe
  has_grown $agent
  expect 0 "status" forge status
}

stage_reboot() {
  expect 0 "stop" forge stop --yes
  expect 0 "start ends with a healthy cluster" forge start
  guests_have Permissive inactive
  expect 0 "plan has nothing to do" forge plan
  printed 'No changes'
}

leftovers() {
  hypervisor_objects
  find /var/lib/libvirt -type f ! -path '/var/lib/libvirt/qemu/*' ! -path '*/dnsmasq/*'
}

stage_destroy() {
  expect 0 "destroy" forge destroy --yes
  expect 0 "no machine, network, pool or volume is left" leftovers
  not_printed '[^[:space:]]'
}
