# shellcheck shell=bash disable=SC2154
# uses: dcos active
# Marks a node of an imported cluster as managed. Parameters: claim (the cluster and node that it
# is), claim_file, inputs (what its DC/OS was installed from; empty to record nothing), id (of that
# configuration), and old_claim and old_inputs, which may be replaced. `attributes` has one entry on
# an agent: the Mesos attributes from the cluster file.

mkdir -p "$state_folder" || die "cannot create $state_folder"
state=present
tail_of "$claim_file" 512
if [[ $REPLY != "$claim" ]]; then
  if [[ $REPLY != "$old_claim" ]]; then
    json authorized state claimed other "$REPLY"
    finish
    exit 0
  fi
  keep_file "${claim_file##*/}" "$claim"
  state=added
fi
# Save the inputs after the claim: a node with inputs but no claim is taken for dcosforge's own VM.
if [[ -n $inputs && $installed == "$old_inputs" ]]; then
  [[ -z ${attributes[0]+set} ]] || keep_file attributes-applied "${attributes[0]}"
  keep_file installed "$inputs"
  keep_file configuration "$id"
  state=added
fi
json authorized state $state
finish
