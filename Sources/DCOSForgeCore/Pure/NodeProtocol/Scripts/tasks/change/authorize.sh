# shellcheck shell=bash
# shellcheck disable=SC2154
# uses: dcos
# Authorizes a public key. Parameters: key (its lines of authorized_keys), blob (the key in Base64),
# account, and for an existing machine claim (the cluster and node that it becomes), which is saved
# in claim_file.

# add: appends the key to authorized_keys atomically.
add() {
  local new=$file.dcosforge
  umask 077
  if [[ ! -d $folder ]]; then
    mkdir -- "$folder" && chown -- "$account:" "$folder" || return
  fi
  : >"$new" || return
  if [[ -e $file ]]; then
    awk 1 "$file" >"$new" || return # also adds a missing final newline
  fi
  printf '%s\n' "$key" >>"$new" && chown -- "$account:" "$new" && chmod 600 -- "$new" || return
  sync_file "$new"
  mv -f -T -- "$new" "$file" || return
  sync_file "$folder"
  ! have restorecon || restorecon -- "$folder" "$file"
}

# claim_machine: fails if the machine already belongs to another node or cluster.
claim_machine() {
  local new=$claim_file.new
  if [[ -e $claim_file ]]; then
    tail_of "$claim_file" 300
    [[ $REPLY == "$claim" ]]
    return
  fi
  look_at_dcos
  if [[ $dcos_state != absent ]]; then
    REPLY="DC/OS is present but not claimed by any cluster: $dcos_detail"
    return 1
  fi
  {
    mkdir -p "${claim_file%/*}" && printf '%s\n' "$claim" >"$new" && sync_file "$new" &&
      mv -f -T -- "$new" "$claim_file" && sync_file "${claim_file%/*}"
  } || die "cannot write $claim_file"
}

main() {
  local entry home folder file state=present REPLY
  if [[ -n $claim ]] && ! claim_machine; then
    json authorized state claimed other "$REPLY"
    finish
    return
  fi
  entry=$(getent passwd "$account") || die "user $account does not exist"
  home=$(cut -d: -f6 <<<"$entry")
  folder=$home/.ssh file=$home/.ssh/authorized_keys
  # A line with other options does not count.
  if [[ ! -e $file ]] || ! start=${key%%"$blob"*}$blob \
    awk 'index($0, ENVIRON["start"]) == 1 { found = 1 } END { exit !found }' "$file"; then
    add || die "cannot write $file"
    state=added
  fi
  json authorized state $state
  finish
}

main
