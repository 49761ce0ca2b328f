/// A published cloud image that the cluster file can name.
package enum CloudImage: String, CaseIterable, Sendable {
  case centOS7 = "centos-7"
  case rocky8 = "rocky-8"

  /// The URL and checksum, which must never change, or every existing node would need reimaging.
  package var source: ArtifactSource {
    switch self {
    // This is CentOS 7.9. Four unrelated projects agree on the checksum; upstream publishes it in
    // sha256sum.txt.
    case .centOS7:
      ArtifactSource(
        "https://cloud.centos.org/centos/7/images/CentOS-7-x86_64-GenericCloud-2211.qcow2",
        sha256: SHA256Sum("284aab2b23d91318f169ff464bce4d53404a15a0618ceb34562838c59af4adea"))
    // This is Rocky Linux 8.10. The checksum has only one public source.
    case .rocky8:
      ArtifactSource(
        "https://dl.rockylinux.org/pub/rocky/8/images/x86_64/"
          + "Rocky-8-GenericCloud-Base-8.10-20240528.0.x86_64.qcow2",
        sha256: SHA256Sum("e56066c58606191e96184de9a9183a3af33c59bcbd8740d8b10ca054a7a89c14"))
    }
  }
}
