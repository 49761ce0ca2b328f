import ForgeDCOS
import ForgeModel

extension Artifact {
  /// Returns the error for a download that nothing vouches for. HTTPS vouches for a server, but not
  /// for those of DC/OS's vendor, whose abandoned names anyone may come to own.
  func refusal(of sum: SHA256Sum, from source: ArtifactSource) -> ForgeError? {
    guard source.isRemote, source.sha256 == nil, !isPublished(sum) else { return nil }
    let host = URLAuthority(of: source.location).host.lowercased().split(separator: ".")
    let isAbandoned = VendorHost(rawValue: host.joined(separator: ".")) != nil
    guard isAbandoned || source.location.hasPrefix("http://") else { return nil }
    let path = checksumKey.split(separator: ".")
    return ForgeError(
      .configuration, "\(name) needs a checksum", on: source.place,
      observed: isAbandoned
        ? "DC/OS's vendor has abandoned this address" : "plain HTTP does not protect a download",
      next: [
        .edit(
          "compare this checksum with one that you trust, then add the line under "
            + "\(path.dropLast().joined(separator: ".")) in the cluster file:\n"
            + "\(path.last ?? ""): \(sum)")
      ],
      disposition: .final)
  }

  private func isPublished(_ sum: SHA256Sum) -> Bool {
    switch self {
    case .image: CloudImage.allCases.contains { $0.source.sha256 == sum }
    case .installer: PublishedInstaller.isKnown(sum)
    case .nginxArchive: false
    }
  }
}
