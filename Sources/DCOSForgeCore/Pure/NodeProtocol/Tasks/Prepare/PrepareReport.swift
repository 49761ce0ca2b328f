package import ForgeModel

package struct PrepareReport: Hashable, TaskReport {
  package var items: [PrerequisiteRecord]

  package init(items: [PrerequisiteRecord]) {
    self.items = items
  }

  /// Parses the script's output. Unmet prerequisites are left to ``failure(on:packages:)``.
  package init(_ report: NodeReport, on node: NodeName) throws(ForgeError) {
    items = report.records(PrerequisiteRecord.kind)
  }

  package static func text(_ items: [PrerequisiteRecord]) -> String {
    items.map { NodeReport.line(PrerequisiteRecord.kind, $0) }.joined() + NodeReport.end
  }

  /// Returns an error for unmet prerequisites. A yum failure is retryable, as mirrors can fail.
  package func failure(on node: NodeName, packages: PackageSpec? = nil) -> ForgeError? {
    let bad = items.filter(\.needsFix)
    guard let first = bad.first else { return nil }
    if let leftovers = bad.first(where: { $0.item == "leftovers" }) {
      return ForgeError(
        .step, "has leftovers of an earlier DC/OS installation", on: node.description,
        observed: leftovers.detail,
        next: [.external(.fixNode, "move them aside"), .wipe("\(node)")],
        disposition: .final,
        code: .leftovers)
    }
    if first.cause == "in-use" {
      return ForgeError(
        .step, "Docker's version differs from the cluster file's", on: node.description,
        observed: first.detail,
        next: [
          .edit("if every node has this version, set it under `packages.docker`"),
          .external(
            .fixNode,
            "run `yum --disableexcludes=main downgrade` or `install` with the wanted packages on "
              + "the node, which stops its containers"),
          .wipe("\(node)"),
        ], disposition: .afterFix)
    }
    let names = bad.map(\.item).joined(separator: ", ")
    let output = bad.first { $0.cause == "yum" }?.detail ?? ""
    return ForgeError(
      .step, "prerequisites not met: \(names)", on: node.description,
      observed: bad.map { "\($0.item): \($0.detail)" }.joined(separator: "\n"),
      next: [Self.remedy(for: first.item, on: node)],
      disposition: bad.contains { $0.cause == "yum" } ? .retry : .afterFix,
      code: first.cause == "yum" ? .yumFailed : Self.codes[first.item]
    ).addingAdvice(packages?.mirrorAdvice(forYumOutput: output) ?? "")
  }

  private static let codes: [String: FaultCode] = [
    "cgroups": .cgroupV2, "selinux": .selinux, "firewalld": .firewalldOn,
    "docker:service": .dockerFails, "xfs": .xfsFtype, "group:nogroup": .nogroup,
    "hostname": .hostnameUnresolvable, "port:53": .port53Taken, "modules": .netModules,
    "mounts": .exhibitorNoexec, "ipv6": .netIPv6Off,
  ]

  static func remedy(for item: String, on node: NodeName) -> Remedy {
    switch item.hasPrefix("package:") ? "repositories" : item {
    case "cgroups":
      .edit(
        "boot the kernel with systemd.unified_cgroup_hierarchy=0: in `image.kernel_arguments`, or "
          + "in the image's boot loader")
    case "selinux":
      .edit("remove enforcing=1 from the kernel's command line, or use an image without it")
    case "repositories", "docker":
      .edit(
        "check that the node can reach its repositories; set `proxy.url` for a proxy, or "
          + "`packages.repositories` for other repositories")
    case "docker:service", "docker:settings":
      .run(
        ["logs", node, "--component", "docker"], to: "Docker must run on overlay2; see its journal")
    case "xfs":
      .external(
        .provideFile,
        "recreate the image's file system with mkfs.xfs -n ftype=1, which erases its files")
    case "port:53":
      .external(
        .fixNode, "DC/OS serves DNS on port 53 of every node: stop the process that uses it")
    case "hostname":
      .external(.fixNode, "give the node a name that resolves, in /etc/hosts or in DNS")
    default: .external(.fixNode, "log in to the node and check the items listed above")
    }
  }
}
