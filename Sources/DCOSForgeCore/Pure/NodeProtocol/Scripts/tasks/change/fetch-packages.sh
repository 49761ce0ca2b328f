# shellcheck shell=bash disable=SC2154
# uses: capture dcos detached served exchange
# Downloads an upgrade's packages while the old ones run. Parameters: those of exchange.sh, and
# fails_with_network_manager (the new release if it fails with NetworkManager, else empty).

make_work_folder
unit=dcosforge-fetch

# has_room: whether the free space exceeds the size of the active packages.
has_room() {
  local used free
  used=$(du -sck -- "$mesosphere"/active/*/ 2>/dev/null | tail -n 1 | cut -f 1)
  free=$(stat -f -c '%a %S' "$mesosphere")
  free=$((${free% *} * ${free#* } / 1024))
  printf 'DC/OS uses %d MiB, %d MiB free\n' $((${used:-0} / 1024)) $((free / 1024)) \
    >"$state_folder/$unit.log"
  ((free > ${used:-0}))
}

# Refuse a release that fails with NetworkManager. No node is upgraded until all masters pass this
# check. A node that already has the new release, or is switching to it, may finish.
find_release
if [[ -n $fails_with_network_manager && $fails_with_network_manager != "$release" &&
  ! -e $mesosphere/install_progress ]] && has_network_manager; then
  report_upgrade network-manager ''
fi
join_detached "$inputs"
status=$REPLY
if ! fetch_upgrade; then
  finish
  exit 0
fi
if ((!joined)) && [[ -e $state_folder/$unit.key && ! -e $state_folder/$unit.status &&
  -d $mesosphere/active && ! -e $mesosphere/install_progress ]]; then
  # Remove an unfinished fetch's inactive packages: after a power cut, their files may be empty.
  for id in "${packages[@]}"; do
    [[ $mesosphere/active/${id%%--*} -ef $mesosphere/packages/$id ]] ||
      rm -rf -- "$mesosphere/packages/$id"
  done
fi
is_complete=1
for id in "${packages[@]}"; do
  [[ -d $mesosphere/packages/$id ]] || is_complete=0
done
if ((is_complete)); then
  : >"$state_folder/$unit.log"
  report_upgrade present ''
fi
if ((!joined)); then
  has_room || report_upgrade no-room ''
  mirror_missing
  run_detached "$inputs" add_missing mesosphere repository missing add_missing
  status=$REPLY
fi
case $status in
  0) report_upgrade fetched 0 ;;
  '') report_upgrade torn '' ;;
  *) report_upgrade failed "$status" ;;
esac
