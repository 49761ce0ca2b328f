import ForgeModel

/// The check, installation and verification of each prerequisite, with one record for each.
extension Preparation: NodeTask {
  package typealias Report = PrepareReport
  package static let name = "prepare"
  package var action: String { "preparing the node" }
  package var outputLimit: Int { NodeReport.largeLimit }

  package var variables: ScriptVariables {
    let needed = Prerequisites.packages(for: self)
    let repositories = packages.repositories
    let el8Version = packages.el8DockerVersion ?? packages.dockerVersion
    return [
      "proxy_url": proxy?.url, "proxy_exceptions": proxy?.exceptions.joined(separator: ","),
      "certificates": certificates, "proxy_for_dcos": givesProxyToDCOS, "role": role.rawValue,
      "packages": needed.map { "\($0.name):\($0.command)" },
      "groups": Prerequisites.groups(for: self),
      "docker_packages": packages.dockerPackages(of: packages.dockerVersion),
      "docker_version": packages.rpmVersion(packages.dockerVersion),
      "el8_docker_packages": packages.dockerPackages(of: el8Version),
      "el8_docker_version": packages.rpmVersion(el8Version),
      "repository_files": repositories.map { "dcosforge-\($0.id).repo" },
      "repository_texts": repositories.map(\.text),
      "replaces_repositories": packages.replacesRepositories,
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
