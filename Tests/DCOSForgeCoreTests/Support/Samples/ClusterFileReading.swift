import Testing

@testable import ForgeConfiguration
@testable import ForgeModel
@testable import ForgeSupport

/// Parses `text` as if it were the cluster file `/base/dcosforge.yaml`.
func readClusterFile(_ text: String, environment: [String: String] = [:])
  -> ClusterFileReader.Reading
{
  ClusterFileReader(environment: environment)
    .read(Array(text.utf8), file: "dcosforge.yaml", baseDirectory: "/base")
}

extension ClusterFileReader.Reading {
  var hasErrors: Bool { findings.contains { $0.severity == .error } }
}
