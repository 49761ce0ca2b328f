# Each unit is stopped, and made to fail: `diagnose` names it, and its advice fixes it.
#
# The cases come from the units that the nodes list. See lab/lib/units.sh for how to select cases.
# shellcheck shell=bash source=lab/lib/scenario.sh
source "$LAB_SOURCE/lib/scenario.sh"
# shellcheck source=lab/lib/health.sh
source "$LAB_SOURCE/lib/health.sh"
# shellcheck source=lab/lib/units.sh
source "$LAB_SOURCE/lib/units.sh"
scenario size=tiny version=2.2.1 start=healthy

stage_stopped() { each_unit stopped '.*'; }
stage_failing() { each_unit failing 'daemon|demand|docker|job|retried|report|socket|timer'; }
stage_needed() { each_needed_unit_stopped; }
stage_single() { single_cases; }
stage_boots() { normal_boots; }
stage_reboot() { each_unit_failing_at_boot; }
stage_quiet() { quiet_for_long; }
stage_summary() { no_case_failed; }
