import Foundation
import Testing

@testable import ForgeModel
@testable import ForgeNodeProtocol

/// A ``NodeSandbox`` in which DC/OS can be generated, served and installed.
///
/// bash, curl, the detached processes and the HTTP server are real. A stub `systemd-run` starts a
/// process in its own session, with its output in `/var/stub/journal`, and a stub `systemctl`
/// checks whether it runs. A Docker container is an HTTP server in its own mount namespace, with
/// the served directory bind-mounted. DC/OS's two scripts are stubs that run `/var/stub/behaviour`
/// and record each run in `/var/stub/runs`.
struct InstallSandbox {
  static let url = "http://10.1.1.49:8000"
  let node: NodeSandbox

  init() throws {
    node = try NodeSandbox()
    try node.link(["base64", "curl", "findmnt", "sha256sum", "stat", "unshare", "xargs"])
    try node.program("usr/local/sbin/systemctl", Self.systemctl)
    try node.program("usr/local/sbin/systemd-run", Self.systemdRun)
    try node.program("usr/local/sbin/docker", Self.docker)
    try node.write("var/stub/runs", "")
    try node.write("var/stub/lib", Self.library)
    for directory in [
      "var/stub/units", "var/stub/served", "usr/share/nginx/html", "root/dcos/genconf",
      "etc/systemd/system/multi-user.target.wants", "etc/mesosphere/roles",
    ] {
      try node.makeDirectory(directory)
    }
  }

  /// The arguments of each run of a stub DC/OS script.
  var runs: [String] { (node.read("var/stub/runs") ?? "").split(separator: "\n").map(String.init) }

  /// The lines with which DC/OS's `dcos_install.sh` tells its setup where to download from.
  static let installerURLs = """
    mkdir -p /etc/mesosphere/setup-flags # /etc/mesosphere/setup-flags/repository-url
    cat <<'EOF' > "/etc/mesosphere/setup-flags/repository-url"
    \(url)

    EOF
    chmod 0644 /etc/mesosphere/setup-flags/repository-url

    mkdir -p /etc/mesosphere/setup-flags
    archive=\(url)/bootstrap/b.bootstrap.tar.xz
    """

  /// Writes the files of an installation, except `dcos_install.sh`, as `genconf/serve` has them.
  static func publish(_ ids: [String], in directory: String, of node: NodeSandbox) throws {
    let files = [
      "cluster-package-list.latest": "1f", "package_lists/1f.package_list.json": "\(ids)",
      "bootstrap.latest": "b", "bootstrap/b.active.json": "[]", "bootstrap/b.bootstrap.tar.xz": "b",
    ]
    for (path, text) in files { try node.write("\(directory)/\(path)", text) }
    for id in ids {
      try node.write("\(directory)/packages/\(id.split(separator: "--")[0])/\(id).tar.xz", id)
    }
  }

  /// Returns the checksums of the installation's files in a directory, as they are now.
  static func checksums(in directory: String = "var/stub/served", of node: NodeSandbox) throws
    -> ServedFiles
  {
    let root = node.root.appending(path: directory)
    var sums: [String: SHA256Sum] = [:]
    for path in try FileManager.default.subpathsOfDirectory(atPath: root.path)
    where !path.hasSuffix(".latest") {
      guard let data = try? Data(contentsOf: root.appending(path: path)) else { continue }
      sums[path] = SHA256Sum(hashing: Array(data))
    }
    let installer = sums.removeValue(forKey: "dcos_install.sh") ?? SHA256Sum(hashing: [])
    return ServedFiles(installer: installer, others: sums)
  }

  func setStubBehavior(_ body: String) throws { try node.write("var/stub/behaviour", body + "\n") }

  /// Shell code that makes a stub DC/OS script wait until a second node script follows its log. It
  /// uses POSIX syntax because a script without a shebang is run by `sh`.
  static let waitUntilLogIsFollowed = """
    i=0; until [ -e /var/stub/followed ] || [ $((i += 1)) -gt 3000 ]; do sleep 0.1; done

    """

  /// Returns shell code for `before` that simulates a lost SSH connection. It starts `script` and
  /// kills it once the stub DC/OS script is running in `unit`. A stub that calls
  /// ``waitUntilLogIsFollowed`` then blocks until the retry starts to follow its log.
  func simulateLostConnection(_ script: String, unit: String) throws -> String {
    try node.write("var/stub/first", script)
    return """
      setsid bash /var/stub/first </dev/null >/dev/null 2>&1 &
      # The unit may get that far before the stand-in of systemd-run has recorded its pid.
      for i in {1..3000}; do
        [ -s /var/stub/runs ] && systemctl is-active \(unit) >/dev/null && break
        sleep 0.1
      done
      following() { grep -qs '^[0-9]* (tail) [^ZX]' /proc/[0-9]*/stat; }
      kill -9 -- -$!
      wait $! 2>/dev/null
      while following; do sleep 0.1; done
      systemctl is-active \(unit) >/dev/null || exit 97
      (for i in {1..3000}; do following && break; sleep 0.1; done; : >/var/stub/followed) &
      """
  }

  /// Returns shell code for `before` that serves a directory, by default on the port of ``url``.
  static func serve(_ directory: String, port: Int = 8000) -> String {
    """
    python3 -m http.server \(port) --directory \(directory) >/dev/null 2>&1 &
    for i in {1..3000}; do : 2>/dev/null </dev/tcp/127.0.0.1/\(port) && break; sleep 0.1; done
    """
  }

  private static let library = """
    # alive NAME: whether the process of a unit runs; it does not once it is a zombie.
    alive() {
      [ -e /var/stub/units/$1.pid ] || return 1
      read -r pid began </var/stub/units/$1.pid
      # Each script runs in a process namespace of its own, where the number may be another's.
      [ -n "$began" ] && [ "$began" = "$(began $pid)" ] && ! grep -q '^State:.Z' /proc/$pid/status
    }
    # began PID: when the process began, in the kernel's ticks.
    began() { cut -d ' ' -f 22 /proc/$1/stat 2>/dev/null; }
    """

  private static let systemctl = """
    . /var/stub/lib
    command=$1; shift
    case $command in
      is-active)
        unit=${1%.service}
        if alive $unit; then echo active; exit 0; fi
        cat /var/stub/units/$unit.state 2>/dev/null && exit 3
        echo inactive; exit 3 ;;
      show)
        [ "$2" = MainPID ] || exit 2
        if alive ${3%.service}; then echo MainPID=$pid; else echo MainPID=0; fi ;;
      start)
        echo "systemctl start $1" >>/var/stub/calls
        . /var/stub/start ;;
      *) echo "systemctl $command $*" >>/var/stub/calls ;;
    esac
    """

  private static let systemdRun = """
    . /var/stub/lib
    for word; do
      case $word in --unit=*) unit=${word#--unit=} ;; --*) ;; *) break ;; esac
      shift
    done
    echo "systemd-run $unit" >>/var/stub/calls
    alive $unit && { echo "Unit $unit.service already exists." >&2; exit 1; }
    setsid env -i PATH="$PATH" "$@" </dev/null >>/var/stub/journal 2>&1 &
    echo "$! $(began $!)" >/var/stub/units/$unit.pid
    echo "Running as unit: $unit.service" >&2
    """

  /// A Docker stub for one container and one image. If `/var/stub/docker-fault` exists, `docker
  /// run` fails with that file's text.
  private static let docker = """
    d=/var/stub/container
    echo "docker $1 $2" >>/var/stub/calls
    case "$1 $3" in
      'inspect image')
        [ -e /var/stub/image ] || { echo "Error: No such image" >&2; exit 1; }
        [ "$4" != -f ] || cat /var/stub/image ;;
      'inspect container')
        [ -e $d ] || { echo "Error: No such container" >&2; exit 1; }
        read -r running image published policy pid source <$d
        [ -e /proc/$pid ] || running=false
        echo "$running $image $published $policy $pid $source" ;;
      *)
        case $1 in
          load) cp "$3" /var/stub/image; echo "Loaded image: nginx:1.25" ;;
          pull) echo 'Error response from daemon: no such host' >&2; exit 1 ;;
          rm) [ ! -e $d ] || { read -r a b c d2 pid e <$d; kill $pid; rm $d; } ;;
          run)
            [ ! -e /var/stub/docker-fault ] || { cat /var/stub/docker-fault >&2; exit 125; }
            shift
            while [ $# -gt 1 ]; do
              case $1 in
                -p) published=${2%:*}; shift ;;
                -v) source=${2%%:*}; shift ;;
                --restart=*) policy=${1#*=} ;;
                --name) shift ;;
              esac
              shift
            done
            # Without an address it is open at every one.
            [[ $published == *:* ]] || published=:$published
            address=${published%:*}
            setsid unshare --mount --propagation unchanged bash -c \
    'mount --bind "$1" /usr/share/nginx/html
              exec python3 -m http.server "$2" --bind "$3" --directory /usr/share/nginx/html' \\
              - "$source" ${published##*:} ${address:-0.0.0.0} >/dev/null 2>&1 </dev/null &
            echo "true $(cat /var/stub/image) $published $policy $! $source" >$d ;;
        esac ;;
    esac
    """
}
