# Slowly starting apps are polled while all nodes are patched, and while an agent is drained.
# shellcheck shell=bash source=lab/lib/scenario.sh
source "$LAB_SOURCE/lib/scenario.sh"
# shellcheck source=lab/lib/patching.sh
source "$LAB_SOURCE/lib/patching.sh"
scenario size=seven version=2.2.1 start=healthy

stays_up='spread|loose'

stage_patch() { patch_all_nodes; }
stage_resume() { fail_and_resume; }
stage_drain() { drain_and_undo; }
