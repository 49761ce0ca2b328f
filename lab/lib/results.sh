# Formats the results of long runs. Sourced by lab/run-all and .ci/run.
# shellcheck shell=bash

# as_time SECONDS: prints them as H:MM:SS.
as_time() { printf '%d:%02d:%02d' $(($1 / 3600)) $(($1 / 60 % 60)) $(($1 % 60)); }

# print_failures LOG: prints the failures, which may be thousands of lines above the log's end.
print_failures() {
  grep -a -A 6 -E 'recorded an issue|error:|^FAIL|SURVIVED' -- "$1" | tail -n 100 || true
}
