package import ForgeModel

/// The settings of the nginx container that serves the installation files.
package struct NginxSettings: Hashable, Sendable {
  /// The directory on the bootstrap node that contains `genconf/serve`.
  package var directory: String
  package var image: String
  /// The path of the uploaded image archive, or nil if Docker pulls the image.
  package var archive: String?
  /// The bootstrap node's own address, the only one on which the port is published.
  package var address: IPv4Address
  package var port: Int

  var published: String { "\(address):\(port)" }

  package init(directory: String, image: String, archive: String?, address: IPv4Address, port: Int)
  {
    self.directory = directory
    self.image = image
    self.archive = archive
    self.address = address
    self.port = port
  }
}
