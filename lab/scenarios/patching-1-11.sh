# The stages of `patching` on DC/OS 1.11, which cannot close an agent that has tasks.
# shellcheck shell=bash source=lab/lib/scenario.sh
source "$LAB_SOURCE/lib/scenario.sh"
# shellcheck source=lab/lib/patching.sh
source "$LAB_SOURCE/lib/patching.sh"
scenario size=seven version=1.11.13 start=healthy

stays_up='spread'

stage_patch() { patch_all_nodes; }
stage_resume() { fail_and_resume; }
stage_drain() { drain_and_undo; }
