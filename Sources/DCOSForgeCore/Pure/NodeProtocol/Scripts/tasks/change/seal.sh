# shellcheck shell=bash
# shellcheck disable=SC2154
# uses: dcos
# Removes the machine's identity from its disk, so that each copy-on-write disk over it boots as a
# new machine, then powers off.

# erase PATH...: overwrites and removes files and directories. Otherwise the host keys, and their
# copies in cloud-init's data, would be readable in the free blocks of every VM made from this disk.
erase() {
  local path
  for path; do
    [[ -e $path || -L $path ]] || continue
    [[ -L $path ]] || find "$path" -xdev -type f -exec shred -n 1 -- {} + ||
      die "cannot overwrite $path"
    rm -rf -- "$path" || die "cannot remove $path"
  done
}

# The first boot rewrites these files with the new VM's address.
forget_network() {
  local file
  for file in /etc/sysconfig/network-scripts/ifcfg-* /etc/network/interfaces.d/* /etc/netplan/* \
    /etc/systemd/network/* /etc/NetworkManager/system-connections/*; do
    if [[ $file == *cloud-init* ]] || grep -qs 'Created by cloud-init' "$file"; then
      rm -f -- "$file"
    fi
  done
  rm -f /etc/udev/rules.d/70-persistent-net.rules /var/lib/dhclient/*.lease*
}

look_at_dcos
[[ $dcos_state == absent ]] ||
  die "cannot seal a disk on which DC/OS is $dcos_state: $dcos_detail"

erase /etc/ssh/ssh_host_* /var/lib/cloud/{data,handlers,instance,instances,sem} "$state_folder/log"
# A layer can outlive its cluster, so URLs with a password or token go, as does yum's log above.
# prepare.sh writes them again on each VM. Until then, Docker cannot start without the proxy's file.
for file in /etc/dcosforge-proxy.env /etc/yum.repos.d/dcosforge-*.repo \
  /var/lib/yum/yumdb/*/*/origin_url /var/log/dnf.librepo.log; do
  ! grep -qs '[@?]' "$file" || erase "$file"
done
erase /var/cache/yum/*/*/dcosforge-*
forget_network
# Stop the service, or it would write the random seed again at shutdown.
systemctl stop systemd-random-seed.service >&2
rm -f /var/lib/systemd/random-seed /etc/docker/key.json /var/lib/docker/engine-id
rm -rf -- /var/log/cloud-init*.log /var/log/journal/* "$state_folder"
# Empty, not absent: systemd then derives the ID from the domain's UUID, without first-boot prompts.
# It would prefer D-Bus's ID, so remove that.
: >/etc/machine-id || die "cannot empty /etc/machine-id"
[[ -L /var/lib/dbus/machine-id ]] || rm -f /var/lib/dbus/machine-id
sync
# Delay the power-off, so that this script's output reaches dcosforge.
systemd-run --unit=dcosforge-poweroff /bin/bash -c 'sleep 1; exec systemctl poweroff' >&2 ||
  die "cannot power off"
finish
