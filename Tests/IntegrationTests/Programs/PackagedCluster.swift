import ForgeSupport
import Foundation
import Testing

@testable import ForgeEngine
@testable import ForgeModel
@testable import ForgeNodeProtocol
@testable import ForgePlanning
@testable import ForgePorts
@testable import ForgeTestHosts
@testable import ForgeTestPlans
@testable import ForgeTestSamples
@testable import ForgeTestSandboxes
@testable import ForgeWorkflows

/// A fake cluster in which only two sandboxed agents, with packages as in DC/OS, are reachable.
final class PackagedCluster: RemoteShell {
  /// The sandboxes, which need no lock because only one script at a time runs in each.
  nonisolated(unsafe) private let sandboxes: [NodeName: NodeSandbox]
  let scratch: Scratch
  /// The names of the packages that were copied from a node, in order.
  let copied = Locked<[String]>([])
  /// The package during whose copy the connection breaks.
  let disconnectsAtPackage = Locked<String?>(nil)

  static let secret = "planted-secret"

  /// A script that creates a fake DC/OS installation. Its generator prints the inputs that the real
  /// one reads, and copies the artifacts as the real one does.
  private static let installation = #"""
    set -e; cd /opt; mkdir -p mesosphere/{packages,active,etc} /etc/mesosphere/roles
    : >/etc/mesosphere/roles/slave; cd mesosphere/packages
    put() { mkdir -p "${1%/*}"; printf '%s\n' "$2" >"$1"; }
    put python--1/pkginfo.json '{"environment": {"PYTHONPATH": "/opt/mesosphere/lib/site"}}'
    put python--1/bin/python3 $'#!/bin/sh\nexec /bin/sh "$@"'; chmod 755 python--1/bin/python3
    put python--1/lib/site/__pycache__/a.pyc shipped
    put dcos-image--1/pkginfo.json '{"requires": [{"name": "python", "variant": null}]}'
    put dcos-image--1/bin/dcos_installer 'echo "$DCOS_IMAGE_COMMIT $BOOTSTRAP_ID $PYTHONPATH $*"
      cat artifacts/complete/complete.latest.json; cp -r artifacts genconf/serve'
    put mesos--1/pkginfo.json '{}'; put mesos--1/etc/flags a; put 'mesos--1/odd\ näme' b
    ln -s /opt/mesosphere/bin/python3 mesos--1/link; mkdir mesos--1/logs
    for name in dcos-config--setup_1 dcos-metadata--setup_1 custom-check-bins--1; do
      put $name/pkginfo.json '{}'; put $name/content planted-secret
    done
    for id in *; do ln -s "$PWD/$id" "../active/${id%--*}"; done
    put mesos--0/pkginfo.json '{"left": "by an upgrade"}'
    find . -exec touch -h -d 2020-01-01 {} +
    touch -h -d 2020-03-01 mesos--1/link # as DC/OS's bootstrap archive redates it
    put ../environment PROXY=planted-secret
    put ../etc/user.config.full.yaml '"exhibitor_admin_password": planted-secret'
    put ../etc/dcos-version.json \
      '{"version": "'$version'", "dcos-image-commit": "c0ffee", "bootstrap-id": "b007"}'
    list='[\"python--1\", \"mesos--1\", \"dcos-image--1\", \"custom-check-bins--1\"]'
    put ../etc/expanded.config.json $'{\n  "package_ids":"'"$list"$'",\n  "provider":"onprem"\n}'
    """#

  init() async throws {
    scratch = try Scratch()
    var sandboxes: [NodeName: NodeSandbox] = [:]
    for name in ["lxb001", "lxb002"] {
      let node = try NodeSandbox()
      try node.link(["base64", "find", "ionice", "renice", "sha256sum", "stat", "xargs"])
      let result = try await node.run("version=\(Samples.spec.dcos.version)\n" + Self.installation)
      try #require(result.succeeded, "\(result.standardError)")
      sandboxes[Samples.name(name)] = node
    }
    unsafe self.sandboxes = sandboxes
  }

  var path: String { scratch.file("dcos_generate_config.sh") }

  /// Runs shell commands in a node's package directory and returns their output. The commands can
  /// use `write FILE TEXT` to write a file with a timestamp later than the installation.
  @discardableResult func on(_ node: String, _ commands: String) async throws -> String {
    let script = """
      set -e; cd /opt/mesosphere/packages
      write() { echo "$2" >"$1"; touch -d tomorrow "$1"; }
      \(commands)
      """
    let result = try await #require(unsafe sandboxes[Samples.name(node)]).run(script)
    try #require(result.succeeded, "\(result.standardError)")
    return result.standardOutput
  }

  /// Recovers the installer and returns the warnings, one per line.
  @discardableResult func recover(
    from node: String? = nil, acceptingRisk: Bool = false
  ) async throws(ForgeError) -> String {
    let warnings = Locked("")
    var recovery = RecoverInstaller(
      Samples.spec, keys: Samples.wanted().keys, shell: self, clock: SystemClock())
    recovery.node = node.flatMap { Samples.spec.node(Samples.name($0)) }
    recovery.acceptsRisk = acceptingRisk
    recovery.warn = { text in warnings.withLock { $0 += text + "\n" } }
    _ = try await recovery.run(to: path)
    return warnings.withLock { $0 }
  }

  /// Runs shell commands in the directory of the recovered installer. The commands can use `unpack`
  /// to extract each of its packages to `all/NAME`.
  func runLocally(_ commands: String) async throws -> CommandResult {
    let unpack = """
      unpack() {
        sed '1,/^#EOF#$/d' dcos_generate_config.sh | tar -x
        for file in packages/*/*; do
          name=${file%/*}; name=all/${name#*/}; mkdir -p $name; tar -xJf $file -C $name
        done
      }
      """
    return try await LocalProgram.run(
      ["/bin/bash", "-ec", unpack + "\n" + commands], directory: scratch.path)
  }

  func connect(
    to endpoint: NodeEndpoint, timeout: Duration
  ) async throws(ForgeError) -> any NodeConnection {
    guard unsafe sandboxes[endpoint.node] != nil else { throw ForgeError(.unreachable, "down") }
    return Connection(cluster: self, node: endpoint.node)
  }

  private func run(
    _ task: any NodeTask, on name: NodeName
  ) async throws(ForgeError) -> (CommandResult, [UInt8]) {
    guard let node = unsafe sandboxes[name],
      let result = try? await node.run(task.script, before: "exec >/var/stub/output"),
      let output = try? Data(contentsOf: node.root.appendingPathComponent("var/stub/output"))
    else { throw ForgeError(.internalFault, "the sandbox failed") }
    guard output.count <= task.outputLimit else { throw .tooMuchOutput(task.outputLimit, on: name) }
    return (result, Array(output))
  }

  private final class Connection: NodeConnection {
    let cluster: PackagedCluster
    let node: NodeName

    init(cluster: PackagedCluster, node: NodeName) {
      self.cluster = cluster
      self.node = node
    }

    func run(
      _ task: any NodeTask, timeout: Duration, output: (@Sendable (OutputChunk) -> Void)?
    ) async throws(ForgeError) -> CommandResult {
      var (result, bytes) = try await cluster.run(task, on: node)
      result.standardOutput = String(decoding: bytes, as: UTF8.self)
      return result
    }

    func stream(
      _ task: any NodeTask, input: CommandInput?, timeout: Duration,
      output: @escaping @Sendable (OutputChunk) async throws(ForgeError) -> Void
    ) async throws(ForgeError) -> CommandResult.Status {
      let (result, bytes) = try await cluster.run(task, on: node)
      try await output(.standardOutput(Array(bytes.prefix(1024))))
      if let id = (task as? ArchiveRequest)?.id {
        guard cluster.disconnectsAtPackage.withLock({ $0 }) != id.name else {
          throw ForgeError(.unreachable, "connection lost")
        }
        cluster.copied.withLock { $0.append(id.name) }
      }
      try await output(.standardOutput(Array(bytes.dropFirst(1024))))
      return result.status
    }

    func upload(
      _ content: ByteSource, to path: String, mode: UInt16, timeout: Duration,
      progress: (@Sendable (Int64) -> Void)?
    ) async throws(ForgeError) { throw ForgeError(.internalFault, "a recovery only reads") }

    func download(
      _ path: String, timeout: Duration,
      receive: @escaping @Sendable (RemoteFile, [UInt8]) throws(ForgeError) -> Void
    ) async throws(ForgeError) -> RemoteFile { throw ForgeError(.internalFault, "not a stream") }

    func close() async {}
  }
}
