# The executables of released commits, built from the Git history. Sourced after scenario.sh.
# shellcheck shell=bash disable=SC2034,SC2154

# compile DIRECTORY COMMIT: leaves the commit's debug executable in the directory, and nothing else.
# The flags shorten a build from scratch.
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

# build_commits COMMIT...: for `prepare`.
build_commits() {
  local commit
  for commit; do
    git -C "$LAB_PROJECT" cat-file -e "$commit^{commit}" || die "this clone has no commit $commit"
    {
      flock 8
      artifact_build "$LAB_CACHE/executable-$commit" compile "$commit"
    } 8>"$LAB_CACHE/lock"
  done
}

# The commit's own cluster file of the lab, which has only keys that it knows, with the values that
# today's lab needs.
cluster_file() {
  git -C "$LAB_PROJECT" show "$commit:lab/dcosforge.yaml" | python3 -c 'import re, sys
text, today = sys.stdin.read(), open(sys.argv[1]).read()
for key in "accelerator", "kernel_arguments", "version", "genconf":
    line = re.compile(r"^  %s: .*" % key, re.M)
    text = line.sub(lambda _: line.search(today)[0], text)
print(text.replace("[1-3]", "1"), end="")' "$LAB_SOURCE/dcosforge.yaml"
}

# use_commit COMMIT: sets `old`, its executable, and the cluster file.
use_commit() {
  commit=$1 old=$LAB_CACHE/executable-$1/dcosforge
  cluster_file >"$own_file"
  export DCOSFORGE_CONFIG=$own_file
  # destroy keeps the history, and the commit must make the state directory itself.
  rm -rf "$state"
}
