# shellcheck shell=bash
# uses: capture requests
# Queries the cluster's APIs through this master. Parameters: see requests.sh.

make_work_folder
send_requests
finish
