package import ForgeModel

/// The shell script at the start of `dcos_generate_config.sh`, which identifies its build. The
/// format follows `make_installer_docker` in `gen/build_deploy/bash.py`.
package struct InstallerHeader {
  /// The script's length in bytes. A tar archive follows it.
  package let length: Int
  /// The abbreviated Git commit in the name of the installer's Docker image.
  package let commit: String?
  package let isEnterprise: Bool

  /// Parses the installer's first bytes, which must include the script's closing `#EOF#` line.
  package init?(_ head: [UInt8]) {
    guard let end = head.firstRange(of: Array("\n#EOF#\n".utf8)) else { return nil }
    length = end.upperBound
    let script = String(decoding: head[..<length], as: UTF8.self)
    commit = script.firstMatch(of: /dcos-genconf[.:]([0-9a-f]{10})/).map { String($0.1) }
    isEnterprise = script.contains("\n# variant: ee\n")
  }

  /// The DC/OS version, or nil if the installer is not a known open-source release.
  package var version: DCOSVersion? { DCOSVersion(Self.releases[commit ?? ""] ?? "") }

  /// The DC/OS versions by the commit of their tag in `dcos/dcos`. 1.13.10, 2.1.1 and 2.1.3 have no
  /// tag, so their commits come from their branches.
  private static let releases: [String: String] = [
    "14509fe1e7": "1.7.0", "586c049686": "1.8.0", "c1915a9f9f": "1.8.1",
    "4cfc235259": "1.8.2", "636f8b7228": "1.8.3", "e64024af95": "1.8.4",
    "e665123df0": "1.8.5", "cfccfbf84b": "1.8.6", "1b43ff7a0b": "1.8.7",
    "602edc1b4d": "1.8.8", "65d66d7f39": "1.8.9", "fc709fb3ad": "1.8.10",
    "0ce0338788": "1.9.0", "008d3bfe4a": "1.9.1", "af6ddc2f5e": "1.9.2",
    "744f5ea28f": "1.9.3", "ff2481b1d2": "1.9.4", "4308d88bfc": "1.9.5",
    "f25e9dcfd0": "1.9.6", "888d171dbd": "1.9.7", "d1e4db6b23": "1.9.8",
    "e52b4e2452": "1.9.9", "afa41d022b": "1.9.10", "e38ab2aa28": "1.10.0",
    "d932fc405e": "1.10.1", "12b494a330": "1.10.2", "4955e88e38": "1.10.3",
    "2d45a8f9e2": "1.10.4", "5831285e56": "1.10.5", "2a37eea95c": "1.10.6",
    "609e7b7e06": "1.10.7", "61de47be4a": "1.10.8", "5af8259576": "1.10.9",
    "9aac1e29a7": "1.10.10", "72f5ca1cae": "1.10.11", "b6d6ad4722": "1.11.0",
    "fefb2e4d76": "1.11.1", "e871b90b33": "1.11.2", "96f364a598": "1.11.3",
    "8ecb7913da": "1.11.4", "b202c90982": "1.11.5", "521b01b736": "1.11.6",
    "0bfccbeabe": "1.11.7", "d319f594d2": "1.11.8", "c8ea1f2729": "1.11.9",
    "b5442be7ed": "1.11.10", "6e09ec3cfb": "1.11.11", "58e8ae944a": "1.11.12",
    "d02a8d6cc7": "1.11.13", "6156e8f5cb": "1.12.0", "aad01aaa24": "1.12.1",
    "ed29688084": "1.12.2", "080f0e7561": "1.12.3", "a3ff57afc3": "1.12.4",
    "6e14855437": "1.12.5", "f5cb864958": "1.13.0", "f59e02457b": "1.13.1",
    "a083f4c4b9": "1.13.2", "450f27d179": "1.13.3", "7a518dc4ec": "1.13.4",
    "b44e2f1dbb": "1.13.5", "c195768e32": "1.13.6", "c69c0901e8": "1.13.7",
    "900d88f095": "1.13.8", "2fa4bae47b": "1.13.9", "6fcd355c94": "1.13.10",
    "dbf9379df9": "2.0.0", "740e2437c2": "2.0.1", "236d4cef2f": "2.0.2",
    "7cbd9aa8d6": "2.0.3", "339f95594c": "2.0.4", "b2f41c5417": "2.0.5",
    "4eee4048fe": "2.0.6", "1226730550": "2.1.0", "94a8c24c38": "2.1.1",
    "f24e155aa8": "2.1.2", "7736010364": "2.1.3", "e3e5afd6f1": "2.2.0",
    "98026513dc": "2.2.1",
  ]
}
