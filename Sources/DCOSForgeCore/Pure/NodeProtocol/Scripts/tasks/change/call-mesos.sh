# shellcheck shell=bash
# uses: capture requests
# Sends a call to the leading Mesos master, via this master. Parameters: see requests.sh.

make_work_folder
send_requests
finish
