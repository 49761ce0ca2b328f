# shellcheck shell=bash disable=SC2154
# Stores the lease of an imported cluster on a master, and prints the lease that is there afterward.
# Parameters: part (read, write or remove), uuid, lease (a line that begins with the UUID),
# claim_file.

file=/run/dcosforge.lease
REPLY=''
# Nothing is written on a cluster that has not been adopted.
if [[ -e $claim_file ]]; then
  { exec 9>>"$file.lock" && flock -w 3 9; } || die "cannot lock $file"
  tail_of "$file" 600
  if [[ -z $REPLY || ${REPLY%% *} == "$uuid" ]]; then
    case $part in
      write) printf '%s\n' "$lease" >"$file.new" && mv -f "$file.new" "$file" ;;
      remove) rm -f "$file" ;;
    esac || die "cannot change $file"
    tail_of "$file" 600
  fi
fi
json 'done' detail "$REPLY"
finish
