import ForgeDCOS
import ForgeModel

/// The rules for the OS image, the DC/OS installer and the packages.
extension ClusterRules {
  /// Warns about a malformed Docker version, or one that preflight would reject minutes into a run.
  mutating func checkDocker() {
    let written = file.packages.dockerVersion
    guard decoder.isValid("packages.docker.version") else { return }
    // An RPM version may start with an epoch, as in 3:20.10.24-3.el7.
    let version = written.split(separator: ":").last ?? ""
    let numbers = version.split(separator: ".").prefix(2).compactMap { Int($0) }
    // Docker 17 to 20 are numbered by year and two-digit month, and yum accepts only complete
    // versions.
    let parts = version.split(separator: ".")
    let isDateBased = (17...20).contains(numbers.first ?? 0)
    if parts.count < 3 || (isDateBased && parts[1].count != 2) {
      warn(
        "unknown-docker", "unknown Docker version \(written)",
        hint: "use the full package version, such as 18.09.9", at: place("packages.docker.version"))
    }
    guard decoder.isValid("dcos.version"), file.dcos.version.misreadsDockerVersion,
      numbers.count == 2, (numbers[0], numbers[1]) >= (19, 3)
    else { return }
    warn(
      "docker-misread",
      "DC/OS \(file.dcos.version) rejects Docker \(written): with 19.03 and later, its preflight "
        + "mistakes docker-init's version for Docker's",
      hint: "\(PackageSpec().dockerVersion) works with every DC/OS version",
      at: place("packages.docker.version"))
  }

  /// Warns if Docker cannot pull the default nginx image, which is in OCI format. Docker reads OCI
  /// images after 17.09, except in 19.03.0 to 19.03.4 (moby/moby issue 39727).
  mutating func checkNginxImage() {
    let nginx = file.dcos.nginx
    let written = file.packages.dockerVersion
    let numbers = (written.split(separator: ":").last ?? "").split { ".-".contains($0) }
      .prefix(3).compactMap { Int($0) }
    guard decoder.isValid("packages.docker.version"), !file.isImported, numbers.count == 3,
      nginx.image == ClusterFile.Nginx().image, nginx.archive == nil,
      (numbers[0], numbers[1]) <= (17, 9) || numbers.starts(with: [19, 3]) && numbers[2] < 5
    else { return }
    warn(
      "oci-image", "Docker \(written) cannot pull \(nginx.image), which is an OCI image",
      hint: "\(PackageSpec().dockerVersion) can; or set dcos.nginx.archive",
      at: place("packages.docker.version"))
  }

  /// Warns about settings that work only with an OS image that was customized for them.
  mutating func checkStockImage() {
    if file.ssh.port != 22, file.nodes.contains(where: { $0.existing.hostKey == nil }) {
      warn(
        "ssh-port", "dcosforge does not move sshd to port \(file.ssh.port)",
        hint:
          "the image's sshd must listen on that port; for an existing machine set existing.port",
        at: place("ssh.port"))
    }
    if file.image.name == .rocky8, file.dcos.version.failsWithNetworkManager,
      decoder.isValid("dcos.version"), file.nodes.contains(where: { $0.existing.hostKey == nil })
    {
      warn(
        "network-manager",
        "DC/OS \(file.dcos.version) cannot start on rocky-8: dcos-net fails with NetworkManager",
        hint: "use centos-7, or DC/OS 2.1.3 or a version before 2.1.2", at: place("dcos.version"))
    }
    for (index, repository) in file.packages.repositories.enumerated()
    where repository.checksSignatures && repository.key == nil {
      let path = "packages.repositories[\(index)]"
      guard decoder.isValid(path) else { continue }
      warn(
        "no-gpgkey", "the repository \(repository.id) checks signatures but has no gpgkey",
        hint: "add it, unless the image has imported the key", at: place("\(path).id"))
    }
  }

  mutating func checkInstallerURL() {
    let installer = file.dcos.installer
    let version = file.dcos.version
    for (key, url) in [("source", installer.location), ("url", installer.fallbackURL ?? "")] {
      guard let release = PublishedInstaller.release(at: url), release != version,
        decoder.isValid("dcos.version")
      else { continue }
      warn(
        "installer-release", "this installer is for DC/OS \(release), not \(version)",
        hint: "use \(PublishedInstaller.url(of: version))", at: place("dcos.installer.\(key)"))
    }
  }
}
