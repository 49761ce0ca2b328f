@testable import ForgeModel
@testable import ForgeNodeProtocol

extension Samples {
  static let served = ServedFiles(installer: sum, others: ["bootstrap/0.bootstrap.tar.xz": sum])

  static func installation(
    _ version: DCOSVersion = DCOSVersion(1, 11, 2), _ role: NodeRole = .master
  ) -> Installation {
    Installation(
      role: role, version: version, bootstrapURL: "http://10.1.1.8:8080",
      files: served, inputs: "version 1\nx 'y' $z")
  }
}
