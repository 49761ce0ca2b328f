import ForgeGenconf
package import ForgeModel
package import ForgeNodeProtocol

/// A running node's `genconf/` files, which verify an installer rebuilt from a node's packages.
/// From them, the installer must generate the node's configuration ID, which is a hash of the
/// installer's commit, packages and templates, and of all parameters.
package struct InstallerVerification: Equatable, Sendable {
  package let request: GenerateRequest.Proof
  /// The files, by the `genconf/` path that the node's parameters use.
  package private(set) var files: [String: [UInt8]] = [:]
  /// The path of each check program on the node, by its `genconf/` path.
  package private(set) var checkPrograms: [String: String] = [:]

  package init(_ node: NodeDescription, of name: NodeName) throws(ForgeError) {
    let genconf = try RecoveredGenconf(node.active.files, of: name.description)
    guard let id = PackageID(node.active.record.id) else {
      throw ForgeError(.step, "has no valid configuration ID", on: name.description)
    }
    files["genconf/config.yaml"] = node.active.files["config"]
    for (path, script) in genconf.originalScripts {
      if let path = Self.genconfPath(path) { files[path] = script }
    }
    // `dcos_generate_config.sh` needs the directory of custom check programs to exist, even if it
    // is empty.
    let directory =
      node.about.packages.contains("/custom-check-bins--")
      ? Self.genconfPath(genconf.values["custom_check_bins_dir"] ?? "genconf/check_bins") : nil
    request = GenerateRequest.Proof(id: id, directory: directory ?? "genconf")
    for program in node.active.checkPrograms.keys where directory != nil {
      checkPrograms["\(request.directory)/\(program)"] =
        "\(ActiveConfiguration.checkProgramDirectory)/\(program)"
    }
  }

  /// Returns the normalized path if it is inside `genconf/`. DC/OS's generator runs in `/` of a
  /// container that sees only the host's `genconf/`.
  private static func genconfPath(_ path: String) -> String? {
    let parts = path.split(separator: "/").filter { $0 != "." }
    return parts.first == "genconf" && !parts.contains("..") ? parts.joined(separator: "/") : nil
  }
}

extension Blueprint {
  /// Returns a refusal if a recovered installer has never run and the wipe would erase the last
  /// nodes with DC/OS. None would be left to verify it against, or to recover it from.
  func unverifiedInstallerRefusal(wiping nodes: Set<NodeName>, _ observed: ObservedCluster)
    -> ForgeError?
  {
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
