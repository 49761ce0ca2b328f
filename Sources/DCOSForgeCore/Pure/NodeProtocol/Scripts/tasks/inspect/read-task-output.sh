# shellcheck shell=bash disable=SC2154
# Prints the ends of files in Mesos's sandboxes, in base64, as one record each. Parameters: the
# parallel arrays sandboxes, tasks and streams; lines and limit (bytes), both for each file.

# print_file SANDBOX FILE: prints the end of a regular file in the sandbox. A task can put a link to
# any of the node's files there, so the check is of the file that was opened.
print_file() {
  [[ -f $2 ]] || return
  { [[ $(readlink /proc/self/fd/0) == "$1"/* ]] && tail -c "$limit"; } <"$2"
}

for index in "${!sandboxes[@]}"; do
  sandbox=$(readlink -e -- "${sandboxes[index]}") || sandbox=''
  # The executor of a pod links to each container's own sandbox (default_executor.cpp in Mesos).
  folder=$sandbox/tasks/${tasks[index]}
  [[ -d $folder ]] || folder=$sandbox
  file=$folder/${streams[index]}
  # DC/OS rotates the file at 2 MB, so the newest lines may begin in the one before.
  if [[ -n $sandbox ]] && text=$(
    {
      print_file "$sandbox" "$file.1"
      print_file "$sandbox" "$file"
    } | tail -c "$limit" | tail -n "$lines" | base64 -w 0
  ); then
    json output text: "\"$text\""
  else
    json output
  fi
done
finish
