# shellcheck shell=bash
# uses: kernel-clock
# Prints the state of the clock.

read_clock
finish
