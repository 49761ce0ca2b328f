# Released executables, built from the Git history, and their clusters. Sourced after scenario.sh.
# shellcheck shell=bash disable=SC2034,SC2154

# The executable of the release at `commit`, which the scenario sets before it sources this file.
old=$LAB_CACHE/executable-$commit/dcosforge

# compile DIRECTORY COMMIT: builds the commit's debug executable and keeps only that in DIRECTORY.
# The flags speed up a clean build.
compile() {
  local sources=$1/sources
  mkdir "$sources" &&
    git -C "$LAB_PROJECT" archive "$2" | tar -x -C "$sources" &&
    swift build --package-path "$sources" -debug-info-format none --product dcosforge \
      -Xswiftc -whole-module-optimization -Xswiftc -no-emit-module-separately-wmo \
      -Xswiftc -num-threads -Xswiftc 2 -Xswiftc -Onone &&
    cp "$sources/.build/debug/dcosforge" "$1/" &&
    rm -rf "$sources"
}

# Builds $old, unless it is cached. Call this from a scenario's `prepare`.
build_commit() {
  git -C "$LAB_PROJECT" cat-file -e "$commit^{commit}" || die "this clone has no commit $commit"
  {
    flock 8
    artifact_build "$LAB_CACHE/executable-$commit" compile "$commit"
  } 8>"$LAB_CACHE/lock"
}

# Prints lab/dcosforge.yaml as of `commit`, so that it has only keys that the old executable knows,
# but with the values that the current lab needs.
cluster_file() {
  git -C "$LAB_PROJECT" show "$commit:lab/dcosforge.yaml" | python3 -c 'import re, sys
text, today = sys.stdin.read(), open(sys.argv[1]).read()
for key in "accelerator", "kernel_arguments", "version", "genconf":
    line = re.compile(r"^  %s: .*" % key, re.M)
    text = line.sub(lambda _: line.search(today)[0], text)
print(text.replace("[1-3]", "1"), end="")' "$LAB_SOURCE/dcosforge.yaml"
}

use_commit() {
  cluster_file >"$own_file"
  export DCOSFORGE_CONFIG=$own_file
  # The old executable must create the state directory itself, and `destroy` leaves the history of
  # runs in it.
  rm -rf "$state"
}

# note EXECUTABLE TEXT: writes the text to /root/note on every node.
note() { "$1" exec --all -- "echo $2 >/root/note && sync"; }
noted() { dcosforge exec --all -- grep -x "$1" /root/note; }

nothing_lost() { not_printed '^refused|wipe|reimage|is gone|is missing'; }

# Lets `up` close the nodes to all but the lab's own address, from which the scenario calls them.
close_nodes() {
  grep -q '^  allow:' "$own_file" || edit_cluster_file '/^network:/a\  allow: [10.1.1.1]'
  expect 0 "up --yes closes the nodes" dcosforge up --yes
  plan_is_empty
}

looked_at() {
  expect 0 "the cluster of $commit is healthy" dcosforge wait "${patience[@]}"
  expect 0 "status" dcosforge status "${patience[@]}"
  expect '0|2' "plan accepts it" dcosforge plan
  nothing_lost
  expect 0 "history lists the run of $commit" dcosforge history
  printed '^ *1 .* up'
  not_printed 'could not be read'
  expect 0 "events shows it" dcosforge events --run 1
  printed 'lxb001 .*install-agent'
  not_printed 'could not be read'
}

# restore_snapshot NAME: restores a snapshot whose /root/note reads "released".
restore_snapshot() {
  expect 0 "a note that the snapshot lacks" note dcosforge later
  expect 0 "snapshot list has '$1'" dcosforge snapshot list
  printed "^$1 .* all 3"
  expect 0 "snapshot restore" dcosforge snapshot restore "$1" --yes
  expect 0 "the nodes have the note of that time" noted released
  expect 0 "snapshot delete" dcosforge snapshot delete "$1"
  printed 'no snapshot'
  close_nodes
}
