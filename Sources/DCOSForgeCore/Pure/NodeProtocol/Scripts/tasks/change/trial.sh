# shellcheck shell=bash disable=SC2154,SC2317
# uses: capture
# One round of a trial on a master. Parameters: part (check, launch or delete), url (Marathon's),
# run (the run's ID), items (the apps to create, or the IDs to delete), has_volumes (1 if an agent
# has a persistent volume), silence (the seconds without a request after which the master deletes
# the apps) and archive (where restore uploads its backup).

name=dcosforge-trial-$run
program=$state_folder/$name.sh heartbeat=/run/$name
unit=/etc/systemd/system/$name.service
link=/etc/systemd/system/multi-user.target.wants/$name.service

remove_watchdog() { rm -f "$link" "$unit" "$program" "$heartbeat"; }

# Marathon restarts a task forever, so the master deletes the apps once dcosforge is silent. After
# an hour without Marathon, it leaves that to the next boot.
watchdog() {
  local idle tries list ids id curl=(curl -q -s -m 20 --noproxy '*')
  for ((idle = 0; idle < silence; idle++)); do
    [[ -e $program ]] || return 0
    [[ ! -s $heartbeat ]] || { idle=0 && : >"$heartbeat"; }
    sleep 1
  done
  for ((tries = 0; tries < 720; tries++)); do
    list=$("${curl[@]}" -w ' %{http_code}' "$url/v2/apps?label=DCOSFORGE_TRIAL") || list=''
    ids=$(grep -oE "\"/$name-[0-9]+\"" <<<"$list" | tr -d '"' | sort -u)
    if [[ -z $ids && ${list##* } =~ ^(200|401|403)$ ]]; then
      remove_watchdog
      return
    fi
    for id in $ids; do "${curl[@]}" -o /dev/null -X DELETE "$url/v2/apps$id?force=true"; done
    sleep 5
  done
}

# The unit file is used only after a reboot, so no daemon-reload is needed.
write_watchdog() {
  mkdir -p "$state_folder" "${link%/*}" || return
  {
    declare -p PATH TMPDIR name program heartbeat unit link url silence
    declare -f remove_watchdog watchdog
    echo 'watchdog; exit'
  } >"$program" || return
  printf '[Service]\nExecStart=/bin/bash %s\n' "$program" >"$unit" && ln -sf "$unit" "$link"
}

# Creates the heartbeat file last, because it shows that the watchdog is running.
start_watchdog() {
  local error
  [[ ! -e $heartbeat ]] || return 0
  if ! error=$(write_watchdog 2>&1); then
    remove_watchdog
    refuse "$HOSTNAME cannot store the unit that deletes trial apps: ${error##*: }"
  fi
  systemd-run --unit="$name-$$" --description='dcosforge: delete trial apps' \
    /bin/bash "$program" >&2 && : >"$heartbeat"
}

# call NAME PATH [OPTION]...: sets `code` to the HTTP status, 0 without a complete response.
call() {
  [[ ! -e $heartbeat ]] || echo >"$heartbeat"
  fetch "$1" 15 "$url$2" "${@:3}"
  read -r code _ <"$work/$1.meta"
  [[ $(<"$work/$1.status") == 0 ]] || code=0
}

refuse() {
  json refusal reason "$1"
  finish
  exit 0
}

# give_up NAME: ends the round, and prints the response to the call NAME instead of the app list.
give_up() {
  json_fetched apps "$1" 65536
  finish
  exit 0
}

# Refuses a trial while a restore may be pending. A new app makes Marathon ask for offers, and it
# destroys the offered volumes that it does not know (OfferMatcherReconciler.scala).
part_check() {
  local file kind
  for file in "$state_folder"/{rebuild,restoring} "$archive" \
    /etc/systemd/system/dcos-*.d/dcosforge-restore.conf; do
    [[ ! -e $file ]] || refuse "a restore is pending ($file exists on a master)"
  done
  ((has_volumes)) || return 0
  for kind in apps pods; do
    call all "/v2/$kind"
    [[ $code == 200 ]] || give_up all
    ! grep -oE '"id" *: *"/[^"]*' "$work/all.body" | grep -v '"/dcosforge-trial-' >/dev/null ||
      return 0
  done
  refuse 'a restore may be pending: agents have persistent volumes, but Marathon has no apps'
}

list_apps() {
  call apps '/v2/apps?id=/dcosforge-trial-&embed=apps.tasks&embed=apps.lastTaskFailure'
  json_fetched apps apps 4194304
}

# Apps that are not created within 15 seconds are left to the next round.
part_launch() {
  local app
  part_check
  start_watchdog || { remove_watchdog; die 'cannot start the unit that deletes trial apps'; }
  SECONDS=0
  for app in ${items[@]+"${items[@]}"}; do
    ((SECONDS < 15)) || break
    call post /v2/apps -H 'Content-Type: application/json' -d "$app"
    # 409: an earlier round has created it, and its response was lost.
    [[ $code == 2?? || $code == 409 ]] || give_up post
  done
  list_apps
}

part_delete() {
  local id is_certain=1
  for id in ${items[@]+"${items[@]}"}; do
    code=0
    ((SECONDS >= 15)) || call delete "/v2/apps$id?force=true" -X DELETE
    [[ $code == 2?? || $code == 40[134] ]] || is_certain=0
  done
  list_apps
  [[ $code == 200 ]] || return 0
  ((!is_certain)) || grep -qF "/$name-" "$work/apps.body" || remove_watchdog
  call deployments /v2/deployments
  ! grep -qsF "/$name-" "$work/deployments.body" || json deploying reason 'tasks are being killed'
}

make_work_folder
"part_$part"
finish
