#!/bin/bash
# A `journalctl` for the tests' nodes: prints the end of a minisystemd unit's output.
for word; do
  case $word in
    --unit=*) unit=${word#*=} ;;
    --lines=*) lines=${word#*=} ;;
  esac
done
exec tail -n "$lines" "/run/minisystemd/$unit.out"
