# shellcheck shell=bash
# uses: dcos
# Prints the operator's programs that still run. Changes nothing.

print_programs
finish
