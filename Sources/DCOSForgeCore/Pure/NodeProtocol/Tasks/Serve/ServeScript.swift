extension NodeScript {
  static func serve(_ serving: NginxSettings) -> NodeScript {
    NodeScript(
      [
        ("folder", .text(serving.directory)), ("image", .text(serving.image)),
        ("archive", .text(serving.archive ?? "")), ("published", .text(serving.published)),
      ],
      files: [
        PackageResources.capture_sh, PackageResources.dcos_sh, PackageResources.served_sh,
        PackageResources.serving_sh, PackageResources.serve_sh,
      ])
  }
}
