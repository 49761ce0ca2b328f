import ForgeModel

extension PackageSpec {
  /// Returns advice that ends in a `packages` block with alternative mirrors, or nil unless yum 3
  /// failed to download from a default repository. Errors 12, 14 and 256 come from urlgrabber, and
  /// mean a timeout, a failed request, and no mirror left.
  func mirrorAdvice(forYumOutput output: String) -> String? {
    let signs = ["[Errno 12]", "[Errno 14]", "[Errno 256]", "valid baseurl"]
    guard repositories.isEmpty || output.contains("vault.centos.org"),
      signs.contains(where: { output.contains($0) })
    else { return nil }
    return "for other mirrors of CentOS 7 and Docker, put the block below in the cluster file"
      + (repositories.isEmpty ? "\n" : ", and add your own repositories to it\n") + mirrorBlock
  }

  /// A block for the cluster file with other mirrors. It refers to local GPG keys, because the
  /// image ships CentOS's key and `yum.sh` writes Docker's. Docker's own host stays in the list,
  /// because only CentOS's host may have failed.
  private var mirrorBlock: String {
    func entry(_ id: String, _ sites: [String], _ path: String, key: String) -> [String] {
      let urls: [String] = sites.map { "https://\($0)/\(path)" }
      return [
        "    - id: \(id)", "      baseurl: \(urls.joined(separator: " "))",
        "      gpgkey: file:///etc/pki/rpm-gpg/RPM-GPG-KEY-\(key)",
      ]
    }
    var lines = ["packages:", "  replace: true", "  repositories:"]
    for id in ["os", "updates", "extras"] {
      lines += entry(
        id, ["linuxsoft.cern.ch", "ftp.iij.ad.jp/pub/linux"], "centos-vault/7.9.2009/\(id)/x86_64/",
        key: "CentOS-7")
    }
    lines += entry(
      "docker", ["download.docker.com", "mirrors.cloud.tencent.com/docker-ce"],
      "linux/centos/7/x86_64/stable/", key: "dcosforge-docker")
    lines.append("  docker: {package: \(dockerPackage), version: '\(dockerVersion)'}")
    return lines.joined(separator: "\n")
  }
}
