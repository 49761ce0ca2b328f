# The examples of docs/lifecycle.md and docs/tutorial.md.
#
# Only ```sh lab blocks are run. A ```sh lab exit=10 block must exit with that code. A ```text block
# after one is its complete output, with … for any text.
# shellcheck shell=bash source=lab/lib/scenario.sh
source "$LAB_SOURCE/lib/scenario.sh"
scenario size=tiny version=1.11.13 start=healthy open=0 reads=docs/lifecycle.md,docs/tutorial.md

# run_block KIND TEXT: runs a code block's TEXT. KIND is what follows its opening backticks, such as
# "sh lab exit=10", and gives the expected exit code.
run_block() {
  local code=${1##*[!0-9]}
  expect "${code:-0}" "${2%%$'\n'*}" bash -euo pipefail -c "$2"
}

# shows TEXT: the last command must have printed it.
shows() {
  local pattern
  pattern=$(sed 's/[][()*?\\]/\\&/g; s/…/*/g' <<<"$1")
  # shellcheck disable=SC2053 # it is a pattern
  [[ $(<"$work/out") == $pattern ]] && return
  cat "$work/out"
  printf 'FAIL  the page shows:\n%s' "$1"
  exit 1
}

# run_page FILE: runs in a directory like that of `make lab-shell`.
run_page() {
  write_cluster_directory "$work/cluster"
  cd "$work/cluster" || exit
  unset DCOSFORGE_CONFIG
  local count=0 line before='' kind='' text=''
  while IFS= read -r line; do
    case $line in
      '```')
        case $kind in
          'sh lab'*)
            run_block "$kind" "$text"
            count=$((count + 1))
            ;;
          text) [[ $before != 'sh lab'* ]] || shows "$text" ;;
        esac
        before=$kind kind=''
        ;;
      '```'*) kind=${line#'```'} text='' ;;
      *) text+=$line$'\n' ;;
    esac
  done <"$LAB_PROJECT/$1"
  [ $count -gt 0 ] || { echo "FAIL  $1 has no such block" >&2; exit 1; }
}

stage_lifecycle() { run_page docs/lifecycle.md; }

# The tutorial adds an agent, so it is last.
stage_tutorial() { run_page docs/tutorial.md; }
