# shellcheck shell=bash disable=SC2154,SC2317
# Keeps in one archive what an upgrade could lose. Given: address (of a master, else empty),
# with_zookeeper (1 where ZooKeeper's data belong to it: it stops meanwhile).

make_work_folder
unit=dcosforge-backup
archive=$state_folder/backup.tar.gz

# In the unit, so that ZooKeeper starts again whatever becomes of the connection.
back_up() {
  local kept=() path status=0
  for path in etc/mesosphere var/lib/dcos/{cluster-id,mesos-resources,mesos-slave-common} \
    opt/mesosphere/etc/{dcos-version.json,user.config.full.yaml,user.config.yaml}; do
    [[ ! -e /$path ]] || kept+=("$path")
  done
  umask 077
  rm -f "$archive"
  if ((with_zookeeper)); then
    systemctl stop dcos-exhibitor.service || return
    kept+=(var/lib/dcos/exhibitor/zookeeper)
  fi
  # Each server has its own id, which a restored one must keep.
  tar -czf "$archive" --exclude='myid*' --exclude=zookeeper.out -C "$answers" . -C / "${kept[@]}" ||
    status=$?
  # ZooKeeper does not start on a full disk.
  ((status == 0)) || rm -f "$archive"
  if ((with_zookeeper)); then systemctl start --no-block dcos-exhibitor.service || status=$?; fi
  ((status == 0)) && tar -tzf "$archive" >/dev/null
}

# What runs, as the cluster itself says it.
answers=$state_folder/answers
join_detached back-up
status=$REPLY
if ((!joined)); then
  { rm -rf "$answers" && mkdir -p "$answers" && chmod 700 "$answers"; } ||
    die "cannot write to $state_folder"
  for package in /opt/mesosphere/active/*; do
    readlink -- "$package"
  done >"$answers/packages"
  if [[ -n $address ]]; then
    fetch apps 30 "http://$address:8080/v2/apps" -f &
    fetch groups 30 "http://$address:8080/v2/groups" -f &
    fetch jobs 30 "http://$address:9000/v1/jobs?embed=schedules" -f -L --max-redirs 3 &
    fetch state 60 "http://$address:5050/master/state" -f -L --max-redirs 3 &
    wait
    for name in apps groups jobs state; do
      [[ $(<"$work/$name.status") == 0 ]] ||
        die "cannot export the cluster's $name: $(<"$work/$name.error")"
      mv "$work/$name.body" "$answers/$name.json"
    done
  fi
  run_detached back-up back_up with_zookeeper archive answers back_up
  status=$REPLY
fi
sum=''
[[ $status != 0 ]] || sum=$(sha256sum <"$archive")
json_file "$state_folder/$unit.log" 4096
json backup status: "$status" path "$archive" sum "${sum%% *}" log: "$REPLY"
finish
