import ForgeModel

extension NodeScript {
  static func generate(_ generation: GenerateRequest) -> NodeScript {
    NodeScript(
      [
        ("folder", .text(generation.directory)),
        ("installer", .text(generation.fileName)),
        ("proof", .list(generation.proof.map { ["\($0.id)", $0.root, $0.directory] } ?? [])),
        ("sha256", .text(generation.installer.description)),
        ("inputs", .text(generation.inputs)),
        ("releases", .list(generation.releases.map(\.description))),
      ],
      files: [
        PackageResources.capture_sh, PackageResources.dcos_sh, PackageResources.detached_sh,
        PackageResources.generate_sh,
      ])
  }
}
