# `up`, `status`, `wipe` and `destroy` with a sudo login, while an app runs.
# shellcheck shell=bash source=lab/lib/scenario.sh
source "$LAB_SOURCE/lib/scenario.sh"
scenario size=small version=2.2.1 start=empty tier=change emulated=lxb001

ssh_user=centos

stage_up() {
  edit_cluster_file -e '/^  user:/d' -e "s/^ssh:$/&\\n  user: $ssh_user/"
  add_foreign_objects
  expect 11 "status before the first up" dcosforge status
  printed 'dcosforge up'
  expect 0 "up ends with a healthy cluster" dcosforge up
  tail -n 12 "$work/out"
  printed 'trial .*passed on 1 of'
  trial_passed 1
  plan_is_empty
}

stage_app() { start_app; }

stage_wipe() {
  expect 0 "the agent takes a file" on lxb001 touch /root/kept
  expect 0 "it is wiped, and rejoins" dcosforge wipe lxb001 --rejoin --no-prepared-layer --yes
  printed 'trial .*passed on 1 of'
  expect 0 "no trial app is left" no_trial_app
  expect 0 "the file is gone" on lxb001 test ! -e /root/kept
  app_runs
}

stage_destroy() { destroy_beside_foreign_objects; }
