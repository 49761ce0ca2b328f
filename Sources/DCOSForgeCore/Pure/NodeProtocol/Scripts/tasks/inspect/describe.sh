# shellcheck shell=bash disable=SC2154
# uses: dcos active mesos
# Prints what a node knows about its cluster. Changes nothing. Parameters: claim_file.

look_at_dcos
find_release
json dcos state "$dcos_state" roles "$dcos_roles" detail "$dcos_detail" release "$release"

address='' masters='' id='' claim='' record=false
if [[ $dcos_state == installed ]]; then
  address=$(exec_detect_ip timeout 20)
  # Look the masters up in DNS if they are behind a load balancer: DC/OS then ignores master_list.
  { grep -qs master_list "$config" && ! grep -qs master_http_loadbalancer "$config"; } ||
    masters=$(timeout 10 getent ahostsv4 master.mesos)
fi
{ read -r id </var/lib/dcos/cluster-id; IFS= read -r claim <"$claim_file"; } 2>/dev/null
look_at_origin
[[ ! -e $state_folder/installed && ! -e $state_folder/generated ]] || record=true
docker=$(rpm -q --qf '%{VERSION}' docker-ce 2>/dev/null) || docker=''
packages=$(find /opt/mesosphere/active/ -maxdepth 1 -type l -printf '%l\n' 2>/dev/null)
find_replicated_logs
is_empty_replica "${replicated_logs[0]}" && lacks_overlay=true || lacks_overlay=false
json description packages "${packages:0:65536}" lacksOverlay: "$lacks_overlay" \
  hostname "$HOSTNAME" address "${address:0:64}" masters "${masters:0:4096}" \
  clusterID "${id:0:64}" claim "${claim:0:512}" docker "${docker:0:64}" \
  isEnterprise: "$enterprise" provider "$provider" hasRecord: $record
print_restoring
print_active || die "$config or a detect script is larger than 512 KiB"
finish
