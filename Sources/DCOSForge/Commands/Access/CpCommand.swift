import ArgumentParser
import ForgeModel
import ForgeReporting
import ForgeWorkflows

struct CpCommand: AsyncParsableCommand {
  static let configuration = CommandConfiguration(
    commandName: "cp",
    abstract: "Copy a file or directory to several nodes, or from one node.",
    discussion: """
      One side is NODE:PATH; in the destination, NODE may be a node set. :PATH means the nodes \
      selected by --node, --role or --all. A single file is verified by SHA-256 and replaced \
      atomically. On nodes, files are owned by root and keep their permissions, except set-user-ID \
      and set-group-ID. With -r, a directory is copied without the SHA-256 check. It is merged \
      into an existing directory on the node, so an interrupted copy may leave some files. When a \
      directory is copied from a node, its local copy must not exist yet, and your umask applies.
      Exit codes: 3 invalid local path; 5 a node is unreachable; 6 the copy failed on a node; 7 \
      timed out.
      Examples:
        dcosforge cp motd 'lxb00[1-3]:/etc/motd'
        dcosforge cp lxzk01:/var/log/messages ./lxzk01.log
        dcosforge cp -r --role agent certificates :/etc/docker/certs.d
      """)

  @OptionGroup var session: SessionOptions

  @OptionGroup var selection: NodeSelection

  @Flag(name: .shortAndLong, help: "Copy directories recursively.")
  var recursive = false

  @Flag(name: .shortAndLong, help: "Print the path and size of each copy.")
  var verbose = false

  @Option(help: ArgumentHelp("Timeout per node.", valueName: "duration"))
  var timeout = TimeLimit(.seconds(3600))

  @Argument(help: "PATH or NODE:PATH.", completion: .file())
  var source: String

  @Argument(help: "PATH or NODE:PATH.", completion: .file())
  var destination: String

  func run() async throws {
    let places = (CopyPlace(try source.asFilePath()), CopyPlace(try destination.asFilePath()))
    let session = try self.session.open().limited(to: timeout.duration)
    let copy = Copy(session.spec, keys: session.keys, context: try session.context())
    let line = ProgressLine(clock: session.clock)
    let progress: Copy.Progress = { line.show($0, $1, of: $2) }
    let nodes: [NodeSpec]
    let results: [Result<Copy.Copied, ForgeError>]
    let timeout = timeout.duration
    defer { line.clear() }
    switch places {
    case (.local(let path), .nodes(let set, let target)):
      nodes = try await chosen(set, of: session)
      results = try await withInterrupts { [nodes, recursive] in
        recursive
          ? try await copy.uploadAll(
            path, to: target, on: nodes, timeout: timeout, progress: progress)
          : try await copy.upload(path, to: target, on: nodes, timeout: timeout, progress: progress)
      }
    case (.nodes(let set, let path), .local(let target)):
      nodes = try await chosen(set, of: session)
      guard nodes.count == 1 else {
        throw ForgeError(
          .configuration, "can only copy from one node at a time", on: set,
          next: [.external(.changeArguments, "copy from each node to a separate file")])
      }
      results = [
        try await withInterrupts { [nodes, recursive] in
          do throws(ForgeError) {
            return .success(
              recursive
                ? try await copy.downloadAll(
                  path, from: nodes[0], to: target, timeout: timeout, progress: progress)
                : try await copy.download(
                  path, from: nodes[0], to: target, timeout: timeout, progress: progress))
          } catch {
            return .failure(error)
          }
        }
      ]
    case (.local, .local), (.nodes, .nodes):
      throw ForgeError(
        .configuration, "one side must be NODE:PATH, the other a local path",
        next: [.external(.changeArguments, "prefix a local path that contains a colon with ./")])
    }
    line.clear()
    try report(nodes, results, in: session.spec)
  }

  private func chosen(_ set: String, of session: Session) async throws(ForgeError) -> [NodeSpec] {
    try await selection.nodes(named: set.isEmpty ? [] : [set], of: session)
  }

  private func report(
    _ nodes: [NodeSpec], _ results: [Result<Copy.Copied, ForgeError>], in spec: ClusterSpec
  ) throws {
    if session.output == .json {
      Console.standard.printDocument(CopyRecord(nodes, results))
    } else {
      var errors: [ForgeError] = []
      for (node, result) in zip(nodes, results) {
        switch result {
        case .success(let copied) where copied.remark.isEmpty: continue
        case .success(let copied): Console.standard.printNote("\(node.name): \(copied.remark)")
        case .failure(let error): errors.append(error)
        }
      }
      Console.standard.printErrors(errors, in: spec)
      if verbose {
        for (node, result) in zip(nodes, results) {
          guard case .success(let copied) = result else { continue }
          Console.standard.printNote("\(node.name): \(copied.path), \(copied.bytes) bytes")
        }
      }
    }
    let worst = Execute.exitStatus(of: results.map { $0.map { _ in .exited(0) } })
    if worst != .success { throw ExitCode(worst.rawValue) }
  }
}
