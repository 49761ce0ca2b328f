# Installs a cluster without dcosforge, following DC/OS's advanced installation guide: with virsh,
# ssh, yum, dcos_generate_config.sh, nginx and dcos_install.sh. Sourced after scenario.sh.
#
# Names, addresses and sizes are those of lab/dcosforge.yaml. Login is enabled, lxb001 has the
# attribute rack:r1, and the machine after the last agent is a spare without DC/OS. The operator is
# root.
# shellcheck shell=bash
# shellcheck disable=SC2034,SC2154 # the variables of scenario.sh

# Holds the operator's key, all host keys, and each VM's disks and logs.
by_hand=$LAB_STATE/by-hand
ssh_key=$by_hand/id_rsa host_keys=$by_hand/known_hosts
network=by-hand dns_domain=by-hand.internal gateway=10.1.1.1
created=("$bootstrap" "${masters[@]}" "${agents[@]}" "$spare")
# Further lines of config.yaml, which a scenario may set.
more_parameters=''
oauth_enabled=true

# as_root ADDRESS SCRIPT: runs it with `set -ex`, so that the VM's log shows each command.
as_root() { over_ssh "$1" "set -ex; $2"; }

# on_each TEXT FUNCTION ADDRESS...: calls the function for all addresses in parallel, and reports
# the result as TEXT. It does not use `expect`, which would turn errexit off in the function.
on_each() {
  local address log failed='' began=$SECONDS
  local -A pids=()
  for address in "${@:3}"; do
    "$2" "$address" >>"$by_hand/$(node_name "$address").log" 2>&1 &
    pids[$address]=$!
  done
  for address in "${@:3}"; do
    wait "${pids[$address]}" && continue
    failed=yes log=$by_hand/$(node_name "$address").log
    tail -n 30 "$log" >&2
    echo "FAIL  $1: $address; see $log and ${log%.log}.console" >&2
  done
  [ -z "$failed" ] || exit 1
  printf 'ok  %4d.0 s  %s\n' $((SECONDS - began)) "$1"
}

# The VMs and the network are transient: stopping them removes them.
remove_machines() {
  local name
  for name in $(virsh -q list --name); do
    [[ $name != "$network"-* ]] || virsh -q destroy "$name"
  done
  ! virsh -q net-info "$network" >/dev/null 2>&1 || virsh -q net-destroy "$network"
  rm -f "$by_hand"/{id_rsa,id_rsa.pub,known_hosts}
  rm -f "$by_hand"/lx*.{key,key.pub,iso,qcow2,log,console}
}

# make_host_key ADDRESS: replaces the address's previous key, if any.
make_host_key() {
  local key
  key=$by_hand/$(node_name "$1").key
  rm -f "$key" "$key.pub"
  ssh-keygen -q -t ed25519 -N '' -C host -f "$key" </dev/null
  [ ! -e "$host_keys" ] || sed -i "/^$1 /d" "$host_keys"
  echo "$1 $(cut -d ' ' -f 1,2 "$key.pub")" >>"$host_keys"
}

make_keys() {
  local address
  ssh-keygen -q -t rsa -b 3072 -N '' -C operator -f "$by_hand/id_rsa" </dev/null
  for address in "${created[@]}"; do make_host_key "$address"; done
}

make_network() {
  local address hosts=''
  for address in "${created[@]}"; do
    hosts+="<host ip='$address'><hostname>$(node_name "$address").$dns_domain</hostname></host>"
  done
  cat >"$work/network.xml" <<END
<network>
  <name>$network</name>
  <bridge name='$network' stp='off' delay='0'/>
  <domain name='$dns_domain' localOnly='yes'/>
  <dns>$hosts</dns>
  <ip address='$gateway' netmask='255.255.255.0'/>
</network>
END
  virsh -q net-create "$work/network.xml"
}

mac_of() { printf '52:54:00:01:01:%02x\n' "${1##*.}"; }

# make_seed ADDRESS NAME: writes NAME.iso, from which cloud-init sets the VM's network and keys.
make_seed() {
  local seed=$work/$2 address name hosts='127.0.0.1 localhost\n::1 localhost\n'
  for address in "${created[@]}"; do
    name=$(node_name "$address")
    hosts+="$address $name.$dns_domain $name\\n"
  done
  mkdir -p "$seed"
  printf '%s\n' "instance-id: $2" "local-hostname: $2" >"$seed/meta-data"
  cat >"$seed/user-data" <<END
#cloud-config
hostname: $2
fqdn: $2.$dns_domain
manage_etc_hosts: false
write_files:
  - {path: /etc/hosts, permissions: "0644", content: "$hosts"}
users:
  - {name: root, lock_passwd: false, ssh_authorized_keys: ["$(<"$by_hand/id_rsa.pub")"]}
ssh_keys:
  ed25519_public: $(<"$by_hand/$2.key.pub")
  ed25519_private: |
$(sed 's/^/    /' "$by_hand/$2.key")
END
  cat >"$seed/network-config" <<END
version: 1
config:
  - type: physical
    name: eth0
    mac_address: "$(mac_of "$1")"
    subnets:
      - type: static
        address: $1/24
        gateway: $gateway
        dns_nameservers: [$gateway]
        dns_search: [$dns_domain]
END
  xorriso -as mkisofs -quiet -V cidata -J -r -o "$by_hand/$2.iso" "$seed"
}

# domain_xml ADDRESS NAME: prints libvirt's definition of that VM.
domain_xml() {
  local type=kvm cpu="<cpu mode='host-passthrough'/>" memory=768 arguments
  arguments=$(sed -n 's/^ *kernel_arguments: "\(.*\)"$/\1/p' "$(release_cluster_file)")
  [[ $2 != lxzk* ]] || memory=1024
  if [ "$DCOSFORGE_LAB_ACCELERATOR" != kvm ]; then
    # Hide the CPU's fast string instructions (erms, fsrm), which QEMU emulates byte by byte.
    type=qemu cpu="<cpu mode='maximum'>
    <feature policy='disable' name='erms'/><feature policy='disable' name='fsrm'/></cpu>"
  fi
  cat <<END
<domain type='$type'>
  <name>$network-$2</name>
  <memory unit='MiB'>$memory</memory>
  <vcpu>1</vcpu>
  <os>
    <type arch='x86_64' machine='q35'>hvm</type>
    <kernel>$DCOSFORGE_LAB_KERNEL</kernel>
    <initrd>$DCOSFORGE_LAB_INITRD</initrd>
    <cmdline>$arguments</cmdline>
  </os>
  <features><acpi/><apic/></features>
  $cpu
  <clock offset='utc'/>
  <devices>
    <disk type='file' device='disk'>
      <driver name='qemu' type='qcow2'/>
      <source file='$by_hand/$2.qcow2'/>
      <target dev='vda' bus='virtio'/>
    </disk>
    <disk type='file' device='disk'>
      <driver name='qemu' type='raw'/>
      <source file='$by_hand/$2.iso'/>
      <target dev='vdb' bus='virtio'/>
      <readonly/>
    </disk>
    <controller type='usb' model='none'/>
    <interface type='network'>
      <mac address='$(mac_of "$1")'/>
      <source network='$network'/>
      <model type='virtio'/>
    </interface>
    <serial type='file'><source path='$by_hand/$2.console'/><target port='0'/></serial>
    <rng model='virtio'><backend model='random'>/dev/urandom</backend></rng>
    <memballoon model='none'/>
  </devices>
</domain>
END
}

boot_machine() {
  local name
  name=$(node_name "$1")
  make_seed "$1" "$name"
  qemu-img create -q -f qcow2 -F qcow2 -b "$DCOSFORGE_LAB_IMAGE" "$by_hand/$name.qcow2"
  domain_xml "$1" "$name" >"$work/$name.xml"
  virsh -q create "$work/$name.xml"
  until_true 480 as_root "$1" true
}

# prepare_machine ADDRESS CHRONY-LINES PACKAGES: appends the lines to chrony.conf, turns SELinux's
# enforcement and firewalld off, and installs Docker and the packages.
prepare_machine() {
  as_root "$1" "printf '$2' >>/etc/chrony.conf
    systemctl restart chronyd
    setenforce 0
    sed -i 's/^SELINUX=.*/SELINUX=permissive/' /etc/selinux/config
    systemctl disable --now firewalld
    printf '[local]\nname=local\nbaseurl=file:///srv/rpm\ngpgcheck=0\n' >/etc/yum.repos.d/local.repo
    yum -y install docker-ce xz $3
    modprobe overlay
    systemctl enable --now docker"
}

# The lab has no outside network access, so the bootstrap VM is also the time server.
set_up_bootstrap() {
  prepare_machine "$1" 'local stratum 10\nallow 10.1.1.0/24\n' ''
  as_root "$1" 'mkdir genconf; cat >genconf/config.yaml' <<END
bootstrap_url: http://$bootstrap:8080
cluster_name: dcos_gsi
exhibitor_storage_backend: static
master_discovery: static
master_list:
$(printf -- '- %s\n' "${masters[@]}")
resolvers:
- $gateway
oauth_enabled: '$oauth_enabled'
telemetry_enabled: 'false'
$more_parameters
END
  as_root "$1" 'cat >genconf/ip-detect' <"$LAB_PROJECT/genconf/ip-detect"
  as_root "$1" 'cat >dcos_generate_config.sh' <"$DCOSFORGE_LAB_INSTALLER"
  as_root "$1" 'bash dcos_generate_config.sh'
  # shellcheck disable=SC2016 # the node's shell expands it
  as_root "$1" 'docker load
    docker run -d -p 8080:80 -v $PWD/genconf/serve:/usr/share/nginx/html:ro nginx:lab' \
    <"$DCOSFORGE_LAB_NGINX"
  until_true 120 http -o /dev/null "http://$bootstrap:8080/dcos_install.sh"
}

set_up_machine() {
  case $1 in
    "$bootstrap") set_up_bootstrap "$1" ;;
    *)
      # Frequent polls: DC/OS starts only once the clock's estimated error is below 100 ms.
      prepare_machine "$1" "server $bootstrap iburst minpoll 3 maxpoll 6\\n" \
        'unzip ipset bind-utils yum-utils device-mapper-persistent-data lvm2'
      ;;
  esac
}

# install_dcos ADDRESS ROLE: runs dcos_install.sh on that machine; ROLE is `master` or `slave`.
install_dcos() {
  as_root "$1" "groupadd -f nogroup
    mkdir /tmp/dcos
    cd /tmp/dcos
    curl -fsS -O http://$bootstrap:8080/dcos_install.sh
    bash dcos_install.sh $2"
}

install_master() { install_dcos "$1" master; }

install_agent() {
  [ "$1" != "${agents[0]}" ] || as_root "$1" 'mkdir -p /var/lib/dcos
    echo MESOS_ATTRIBUTES=rack:r1 >/var/lib/dcos/mesos-slave-common'
  install_dcos "$1" slave
}

zookeeper_serves() {
  local states
  states=$(http "http://${masters[0]}:8181/exhibitor/v1/cluster/status") &&
    [ "$(json "[sum(one['code'] == 3 for one in doc)]" <<<"$states")" = ${#masters[@]} ]
}

all_serve() {
  local router
  for router in "${masters[@]}" "${agents[@]/%/:61001}"; do
    http -o /dev/null "http://$router/dcos-metadata/dcos-version.json" || return
  done
  [ "$(mesos_state "[sum(agent['active'] for agent in doc['slaves'])]")" = ${#agents[@]} ] &&
    marathon apps
}

install_nodes() {
  on_each "dcos_install.sh master" install_master "${masters[@]}"
  expect 0 "ZooKeeper serves on all masters" until_true 600 zookeeper_serves
  on_each "dcos_install.sh slave" install_agent "${agents[@]}"
}

# A second run replaces the VMs of the first.
install_by_hand() {
  mkdir -p "$by_hand"
  remove_machines
  make_keys
  make_network
  on_each "${#created[@]} machines boot" boot_machine "${created[@]}"
  on_each "Docker runs, and the bootstrap machine serves DC/OS" \
    set_up_machine "$bootstrap" "${masters[@]}" "${agents[@]}"
  install_nodes
  expect 0 "the agents have joined, and Marathon responds" until_true 600 all_serve
}
