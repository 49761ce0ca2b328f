# shellcheck shell=bash
# uses: capture survey
# Waits until cloud-init has ended in this boot. Polls the files it leaves, because each `cloud-init
# status` starts a Python.
#
# Parameters: cloud_init_limit (seconds).
# shellcheck disable=SC2154

result_file=/run/cloud-init/result.json

# cloud_init_off: whether cloud-init will not run in this boot; sets REPLY to the reason.
cloud_init_off() {
  REPLY=''
  if [[ -e /run/cloud-init/disabled || -e /etc/cloud/cloud-init.disabled ]]; then
    REPLY=disabled
  elif [[ " $(</proc/cmdline) " == *' cloud-init=disabled '* ]]; then
    REPLY=disabled
  elif ! have cloud-init; then
    REPLY=absent
  fi
  [[ -n $REPLY ]]
}

# final_stage_failed: if so, no result will appear. A failed earlier stage does not stop the rest.
final_stage_failed() {
  survey_units cloud-final.service
  [[ ${unit_active[cloud-final.service]} == failed ]]
}

# report: prints cloud-init's result and status, the host name and the root file system's size.
report() {
  local result size
  json_file "$result_file"
  result=$REPLY
  json_file /run/cloud-init/status.json
  { read -r _ && read -r _ size _; } < <(exec df -Pk /)
  json cloudInit state 'done' result: "$result" status: "$REPLY" \
    hostname "$(</proc/sys/kernel/hostname)" rootBytes: $((${size:-0} * 1024))
}

main() {
  local REPLY try=0
  while [[ ! -s $result_file ]]; do
    if cloud_init_off; then
      json cloudInit state "$REPLY"
      finish
      exit
    fi
    ((SECONDS < cloud_init_limit)) || die "cloud-init did not finish within $SECONDS s"
    if ((++try % 40 == 0)) && final_stage_failed && [[ ! -s $result_file ]]; then
      die "cloud-init failed: $(journalctl -u cloud-final -n 5 --no-pager -o cat 2>/dev/null)"
    fi
    sleep 0.25
  done
  report
  finish
}

main
