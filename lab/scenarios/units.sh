# Units are stopped, and made to fail: `diagnose` names each, and its advice fixes it.
#
# The cases come from the units that the nodes list. See lab/lib/units.sh for how to select cases.
# shellcheck shell=bash source=lab/lib/scenario.sh
source "$LAB_SOURCE/lib/scenario.sh"
# shellcheck source=lab/lib/health.sh
source "$LAB_SOURCE/lib/health.sh"
# shellcheck source=lab/lib/units.sh
source "$LAB_SOURCE/lib/units.sh"
scenario size=tiny version=2.2.1 start=healthy

# One unit of each kind that `units_of` knows.
sample_units="$agent (docker|dcos-(log-agent|logrotate-agent|calico-bird|checks-poststart.service))"
sample_units+="|$master dcos-(exhibitor|bouncer-migrate-users)"

stage_stopped() { each_unit stopped '.*'; }
stage_failing() { each_unit failing 'daemon|demand|docker|job|retried|report|socket|timer'; }
stage_needed() { each_needed_unit_stopped; }
stage_single() { single_cases; }
stage_boots() { normal_boots; }
stage_reboot() { each_unit_failing_at_boot; }
stage_quiet() { stays_quiet; }
stage_summary() { no_case_failed; }
