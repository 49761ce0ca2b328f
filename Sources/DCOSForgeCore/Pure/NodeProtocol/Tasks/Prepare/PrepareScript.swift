import ForgeModel

extension NodeScript {
  static func prepare(_ preparation: Preparation) -> NodeScript {
    NodeScript(
      preparation.variables,
      files: [
        PackageResources.dcos_sh, PackageResources.docker_sh, PackageResources.survey_sh,
        PackageResources.packages_sh, PackageResources.site_sh, PackageResources.checks_sh,
        PackageResources.proxy_sh, PackageResources.fixes_sh, PackageResources.yum_sh,
        PackageResources.docker_lock_sh, PackageResources.prepare_sh,
      ])
  }
}

extension Preparation {
  var variables: [(name: String, value: NodeScript.Value)] {
    let needed = Prerequisites.packages(for: self)
    let repositories = packages.repositories
    let el8Version = packages.el8DockerVersion ?? packages.dockerVersion
    return ProxySpec.variables(proxy) + [
      ("certificates", .text(certificates)),
      ("proxy_for_dcos", .text(givesProxyToDCOS ? "1" : "0")),
      ("role", .text(role.rawValue)),
      ("packages", .list(needed.map { "\($0.name):\($0.command)" })),
      ("groups", .list(Prerequisites.groups(for: self))),
      ("docker_packages", .list(packages.dockerPackages(of: packages.dockerVersion))),
      ("docker_version", .text(packages.rpmVersion(packages.dockerVersion))),
      ("el8_docker_packages", .list(packages.dockerPackages(of: el8Version))),
      ("el8_docker_version", .text(packages.rpmVersion(el8Version))),
      ("repository_files", .list(repositories.map { "dcosforge-\($0.id).repo" })),
      ("repository_texts", .list(repositories.map(\.text))),
      ("replaces_repositories", .text(packages.replacesRepositories ? "1" : "0")),
    ]
  }
}

extension ProxySpec {
  static func variables(_ proxy: ProxySpec?) -> [(name: String, value: NodeScript.Value)] {
    [
      ("proxy_url", .text(proxy?.url ?? "")),
      ("proxy_exceptions", .text(proxy?.exceptions.joined(separator: ",") ?? "")),
    ]
  }
}

extension PackageSpec {
  /// Returns the RPM packages of a Docker version. Since 18.09, the client is a separate package.
  func dockerPackages(of version: String) -> [String] {
    dockerPackage == "docker-ce" && Self.isFrom1809(rpmVersion(version)) == true
      ? [dockerPackage, "docker-ce-cli"] : [dockerPackage]
  }

  /// Returns a Docker version as rpm prints it and yum 3 accepts it, without an epoch and with
  /// `.ce` for versions before 18.09.
  func rpmVersion(_ written: String) -> String {
    let version = String(written.split(separator: ":").last ?? "")
    guard dockerPackage == "docker-ce", Self.isFrom1809(version) == false, !version.contains(".ce")
    else { return version }
    let number = version.prefix { $0 != "-" }
    return number + ".ce" + version.dropFirst(number.count)
  }

  private static func isFrom1809(_ version: String) -> Bool? {
    let numbers = version.split(separator: ".").prefix(2).compactMap { Int($0) }
    return numbers.count == 2 ? (numbers[0], numbers[1]) >= (18, 9) : nil
  }
}

extension PackageSpec.Repository {
  var text: String {
    var lines = [
      "[dcosforge-\(id)]", "name=\(id) (written by dcosforge)", "baseurl=\(baseURL)", "enabled=1",
      "gpgcheck=\(checksSignatures ? 1 : 0)",
    ]
    if let key { lines.append("gpgkey=\(key)") }
    return lines.joined(separator: "\n")
  }
}
