import ForgeGenconf
package import ForgeModel
package import ForgeNodeProtocol

/// The `genconf/` of a running node, from which a recovered installer must generate the ID that
/// the node runs.
///
/// That ID is a hash of the installer's commit, packages and templates and of all parameters.
package struct InstallerProof: Equatable, Sendable {
  package let request: GenerateRequest.Proof
  /// By the path that the node's parameters name, which starts with `genconf/`.
  package private(set) var files: [String: [UInt8]] = [:]
  /// The paths of the check programs on the node, by the same kind of path.
  package private(set) var checkPrograms: [String: String] = [:]

  /// Throws category `step` if the node's configuration cannot be read.
  package init(_ node: NodeDescription, of name: NodeName) throws(ForgeError) {
    let genconf = try RecoveredGenconf(node.active.files, of: name.description)
    guard let id = PackageID(node.active.record.id) else {
      throw ForgeError(.step, "has no valid configuration ID", on: name.description)
    }
    files["genconf/config.yaml"] = node.active.files["config"]
    for (path, script) in genconf.originalScripts {
      if let path = Self.mounted(path) { files[path] = script }
    }
    // An empty directory counts too.
    let directory =
      node.about.packages.contains("/custom-check-bins--")
      ? Self.mounted(genconf.values["custom_check_bins_dir"] ?? "genconf/check_bins") : nil
    request = GenerateRequest.Proof(id: id, directory: directory ?? "genconf")
    for program in node.active.checkPrograms.keys where directory != nil {
      checkPrograms["\(request.directory)/\(program)"] =
        "\(ActiveConfiguration.checkProgramDirectory)/\(program)"
    }
  }

  /// The generator runs in `/` and sees only `genconf/` of its host.
  private static func mounted(_ path: String) -> String? {
    let parts = path.split(separator: "/").filter { $0 != "." }
    return parts.first == "genconf" && !parts.contains("..") ? parts.joined(separator: "/") : nil
  }
}

extension Blueprint {
  /// Why these nodes must not be erased: they are the last that an installer can be recovered from,
  /// and the recovered one has never run.
  func unprovedRefusal(wiping nodes: Set<NodeName>, _ observed: ObservedCluster) -> ForgeError? {
    let installer = GenerationInputs(text: generation.inputs)[GenerationInputs.installer]
    var hasInstallation = false
    for case (let name, .facts(let facts)) in observed.nodes {
      if GenerationInputs(text: facts.generated ?? "").has(
        installer, for: GenerationInputs.installer)
        || facts.dcos.isFinished && !nodes.contains(name)
      {
        return nil
      }
      hasInstallation = hasInstallation || facts.dcos.isFinished
    }
    guard wanted.installer.isRecovered, hasInstallation else { return nil }
    return ForgeError(
      .refused, "the recovered installer has not run yet", on: "dcos.installer",
      observed: "after this wipe no node is left to verify it against, or to recover it from",
      next: [.run("up", to: "verify it first"), .retry("skip that", with: "--force")]
    )
  }
}
