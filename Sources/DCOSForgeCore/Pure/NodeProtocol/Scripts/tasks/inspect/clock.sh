# shellcheck shell=bash
# Prints the state of the clock.

read_clock
finish
