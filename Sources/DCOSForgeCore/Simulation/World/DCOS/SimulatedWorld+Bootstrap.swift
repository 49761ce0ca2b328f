import ForgeModel
import ForgeNodeProtocol

extension GenerateRequest: SimulatedTask {
  func simulate(_ run: TaskRun) async throws(ForgeError) -> CommandResult {
    func report(_ record: GenerateReport.Record) throws(ForgeError) -> CommandResult {
      try run.change { world, node in
        let isThere = node.generated?.inputs == inputs
        return .printed(GenerateReport.text(record, scripts: isThere ? world.scripts(self) : []))
      }
    }
    var node = try run.node
    if node.generation == nil, let generated = node.generated, generated.inputs == inputs,
      releases.allSatisfy(generated.releases.contains)
    {
      return try report(.init(state: "current", installer: true))
    }
    guard node.files.keys.contains(where: { $0.hasPrefix(directory + "/") }) else {
      return .failed("directory \(directory) does not exist")
    }
    guard let file = node.files["\(directory)/\(fileName)"],
      SimulatedCluster.checksum(of: file) == installer
    else { return try report(.init(state: "corrupt", installer: false)) }
    if let proof,
      try run.change({ world, _ in world.faults.contains(.wrongInstaller) })
        || node.files["\(directory)/\(proof.root)/genconf/config.yaml"] == nil
    {
      let log = "generated: dcos-config--setup_0\n"
      return try report(.init(state: "unproved", installer: false, log: log))
    }
    let joins = node.generation?.wanted == self
    if !joins {
      if node.generation != nil { try await run.wait { $1.generation?.ends } }
      try await run.launch(after: .milliseconds(200)) { world, node in
        if node.generation == nil { world.startGeneration(self, on: node.disk) }
      }
    }
    try await run.wait { $1.generation?.ends }
    node = try run.node
    if node.generated?.inputs == inputs {
      return try report(.init(state: joins ? "joined" : "generated", status: 0, installer: true))
    }
    guard let failure = node.generationFailure else {
      return try report(.init(state: "torn", installer: false))
    }
    return try report(.init(state: "failed", status: 1, installer: false, log: failure + "\n"))
  }
}

extension ServeRequest: SimulatedTask {
  func simulate(_ run: TaskRun) async throws(ForgeError) -> CommandResult {
    // `serve.sh` records the checksums that releases up to 0.5.0 have left out.
    try run.change { world, node in
      guard let generated = node.generated, !generated.files.coversPackages else { return }
      world.machines[node.disk]?.generated?.files = SimulatedCluster.servedFiles(
        of: generated.inputs)
    }
    let node = try run.node
    var record = ServeReport.Record(state: "unchanged")
    if node.generated == nil {
      record = .init(state: "nothing", detail: "genconf/serve/dcos_install.sh does not exist")
    } else if !node.isSatisfied("docker:service") {
      record = .init(state: "no-image", detail: "docker: command not found")
    } else if node.serving != settings {
      try await run.work(.seconds(3)) { world, node in
        world.machines[node.disk]?.serving = settings
        world.change(.changed(node.name, "serving"))
      }
      record = .init(state: "started", detail: "the container does not exist")
    }
    record.digests = node.generated?.files.listing ?? ""
    return .printed(ServeReport.text(record))
  }
}

extension FetchRequest: SimulatedTask {
  func simulate(_ run: TaskRun) async throws(ForgeError) -> CommandResult {
    try await run.query { world, _ in
      world.cache.value(of: [url: world.served(at: url) != nil]) { world.fetched(url) }
    }
  }
}

extension SimulatedWorld {
  fileprivate func scripts(_ wanted: GenerateRequest) -> [UpgradeScript] {
    let target = faults.contains(.wrongInstaller) ? "1.10.0" : Self.release(in: wanted.inputs)
    return wanted.releases.map {
      UpgradeScript(
        release: $0.description, target: target, path: "/upgrade/\($0)/dcos_node_upgrade.sh",
        sum: SimulatedCluster.installer(of: wanted.inputs).description)
    }
  }

  fileprivate func fetched(_ url: String) -> CommandResult {
    let refused = "Failed to connect: Connection refused"
    let archive = "/bootstrap/simulated.bootstrap.tar.xz"
    let isServed = served(at: url) != nil
    func file(
      _ name: String, _ path: String, _ bytes: Int64, _ text: String = ""
    ) -> FetchReport.Record {
      isServed
        ? .init(name: name, path: path, bytes: bytes, text: text, url: url + path)
        : .init(
          name: name, path: path, bytes: 0, status: 7, http: 0, error: refused, url: url + path)
    }
    return .printed(
      FetchReport.text(
        [
          file("script", "/dcos_install.sh", 40_000),
          file("latest", "/bootstrap.latest", 10, "simulated"),
          file("archive", archive, 0, "Content-Length: 900000000\r\n"),
          file("sample", archive, 1 << 20),
        ], .init(text: isServed ? url + "/bootstrap/\n" : "")))
  }
}
