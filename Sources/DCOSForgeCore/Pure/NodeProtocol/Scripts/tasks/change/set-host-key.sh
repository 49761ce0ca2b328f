# shellcheck shell=bash
# shellcheck disable=SC2154
# uses: settings
# Replaces sshd's private host key, the file $key, by the file $upload, whose public line is $public.
# Open connections continue.

if [[ -s $upload ]]; then
  # sshd can do without the public file, but objects to one that does not match.
  rm -f -- "$key.pub"
  (umask 077 && rewrite "$key" "$(<"$upload")"$'\n') || die "cannot write $key"
  rm -f -- "$upload"
fi
rewrite "$key.pub" "$public"$'\n' || die "cannot write $key.pub"
unit=sshd.service
! has_unit ssh.service || unit=ssh.service
systemctl reload "$unit" >&2 || die "cannot reload $unit"
finish
