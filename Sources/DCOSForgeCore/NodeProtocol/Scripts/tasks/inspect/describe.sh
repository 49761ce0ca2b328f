# shellcheck shell=bash disable=SC2154
# What a node knows of its cluster. Changes nothing. Given: claim_file.

mesosphere=/opt/mesosphere

# print_file NAME PATH: the bytes as they are, which JSON strings would not keep.
print_file() {
  [[ -s $2 ]] || return 0
  (($(stat -L -c %s -- "$2") <= 524288)) || die "$2 is larger than 512 KiB"
  json file name "$1" base64: "\"$(base64 -w 0 -- "$2")\""
}

look_at_dcos
find_release
json dcos state "$dcos_state" roles "$dcos_roles" detail "$dcos_detail" release "$release"

config=$mesosphere/etc/user.config.full.yaml
[[ -e $config ]] || config=$mesosphere/etc/user.config.yaml
address='' masters='' id='' claim='' enterprise=false record=false checks=false
if [[ $dcos_state == installed ]]; then
  address=$(cd / && timeout 20 env -i PATH=/usr/bin:/bin:/sbin $mesosphere/bin/detect_ip)
  # Masters behind a load balancer are in no list.
  grep -qs master_list "$config" || masters=$(timeout 10 getent ahostsv4 master.mesos)
fi
{ read -r id </var/lib/dcos/cluster-id; IFS= read -r claim <"$claim_file"; } 2>/dev/null
! grep -qs '"dcos-variant": *"enterprise"' $mesosphere/etc/dcos-version.json || enterprise=true
[[ ! -e $state_folder/installed && ! -e $state_folder/generated ]] || record=true
[[ ! -e $mesosphere/active/custom-check-bins ]] || checks=true
docker=$(rpm -q --qf '%{VERSION}' docker-ce 2>/dev/null) || docker=''
packages=$(find $mesosphere/active/ -maxdepth 1 -type l -printf '%l\n' 2>/dev/null)
json description packages "${packages:0:65536}" \
  hostname "$HOSTNAME" address "${address:0:64}" masters "${masters:0:4096}" \
  clusterID "${id:0:64}" claim "${claim:0:512}" docker "${docker:0:64}" \
  isEnterprise: $enterprise hasRecord: $record hasCheckPrograms: $checks

print_file config "$config"
for name in detect_ip detect_ip_public detect_ip6; do
  print_file "$name" "$mesosphere/bin/$name"
done
finish
