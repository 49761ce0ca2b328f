# shellcheck shell=bash disable=SC2154
# Marks a node of an imported cluster as managed. Given: claim, claim_file, and inputs (what its
# DC/OS was installed from; empty without DC/OS).

mkdir -p "$state_folder" || die "cannot create $state_folder"
state=present
if [[ -e $claim_file ]]; then
  tail_of "$claim_file" 300
  if [[ $REPLY != "$claim" ]]; then
    json authorized state claimed other "$REPLY"
    finish
    exit 0
  fi
else
  keep_file "${claim_file##*/}" "$claim"
  state=added
fi
# After the claim: a record without one belongs to a VM that dcosforge created.
if [[ -n $inputs && ! -e $state_folder/installed ]]; then
  keep_file installed "$inputs"
  state=added
fi
json authorized state $state
finish
