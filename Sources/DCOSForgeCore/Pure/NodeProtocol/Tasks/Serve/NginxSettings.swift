package import ForgeModel

/// The settings of the nginx container that serves the installation files.
package struct NginxSettings: Hashable, Sendable {
  /// This directory on the bootstrap node contains `genconf/serve`.
  package var directory: String
  package var image: String
  /// This is the path of the uploaded image archive. If nil, Docker pulls the image.
  package var archive: String?
  /// The port is published only on this address, which is the bootstrap node's own.
  package var address: IPv4Address
  package var port: Int

  /// This is the `ADDRESS:PORT` on which Docker publishes the nginx container.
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
