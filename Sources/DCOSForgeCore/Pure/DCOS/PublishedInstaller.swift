package import ForgeModel

/// The URLs and known checksums of the open-source installers that the vendor published.
package enum PublishedInstaller {
  /// The vendor's server, not verified to still respond. Its package catalog was shut down in 2023.
  package static let host = "downloads.dcos.io"

  private static let prefix = "https://\(host)/dcos/stable/"
  private static let suffix = "/dcos_generate_config.sh"

  package static func url(of version: DCOSVersion) -> String { "\(prefix)\(version)\(suffix)" }

  package static func release(at url: String) -> DCOSVersion? {
    guard url.hasPrefix(prefix), url.hasSuffix(suffix) else { return nil }
    return DCOSVersion(String(url.dropFirst(prefix.count).dropLast(suffix.count)))
  }

  /// Returns a warning if the checksum is that of another version's installer. It is never an
  /// error, because the table has not been verified against the actual files.
  package static func mismatch(_ sum: SHA256Sum, _ version: DCOSVersion) -> String? {
    guard let release = releases[sum.description], release != version.description else {
      return nil
    }
    return "the installer has the checksum of DC/OS \(release), but dcos.version is \(version)"
  }

  package static func isKnown(_ sum: SHA256Sum) -> Bool { releases[sum.description] != nil }

  private static let releases = [
    // These checksums come from dcos/dcos-vagrant (dcos-versions.yaml, pull request 117) and
    // dcos-labs/dcos-formula.
    "f42800c773a79c8fa4b5ae837626805ac67420d388433bbc9891520b17668ba9": "1.11.0",
    "1eac6caa4c083bf5809941f936dd790d65580844dea1f22670f6e47297941c33": "1.11.1",
    "d56d34f5e99f0799b67bcb16664b8dbe215ef7ad9e1062b79ef0d732b85e8dac": "1.11.3",
    // These checksums come from test/base_test.go in dcos-terraform/terraform-template-dcos-core.
    "ff9c69412395705fad7887900ad6204a60c950bfd9ec61b62c91630e92536be0": "1.13.1",
    "205218299e76267fde5bba7f4e6dec79fbbf7589702e73b9315c3ad4d36bb27a": "1.13.5",
    // These checksums come from dcos/dcos-ansible (commits 2bde375, 9ea327f and 1849a37, its
    // Molecule tests and its example).
    "a3d295de33ad55b10f5dc66c9594d9175a40f5aaec7734d664493968a9f751fd": "1.13.3",
    "55b096236a6de1a40259e6d8a8a21861c5333cbe2b9ba3e274d5de1534b095dc": "1.13.4",
    "0b2aee11fcefc88c01dd60a3a6107db6d0caae2c6b9c0cf5f244e0c4b577f1e0": "1.13.6",
    "95a16dfae5bd4da83235f27f82caede4105a9e6b63fcbc9ca7f11e8f794eebbd": "2.0.0",
    "4c23098d14ca7920062114def614f2d60d3f76ab5f59783ddfb713aa96718ed8": "2.0.1",
  ]
}
