import Foundation

@testable import ForgeLibvirt

/// This helper creates private instances of libvirt's test driver.
enum TestWorld {
  /// Returns a hypervisor that is connected to a new, empty instance of the test driver.
  static func hypervisor() throws -> LibvirtHypervisor {
    _ = types
    // Each connection reads this file into its own instance of the test driver.
    let path = FileManager.default.temporaryDirectory.path + "/dcosforge-node-\(getuid()).xml"
    let node = """
      <node><cpu><nodes>1</nodes><sockets>1</sockets><cores>4</cores><threads>1</threads></cpu>
      <memory>33554432</memory></node>
      """
    try node.write(toFile: path, atomically: true, encoding: .utf8)
    return LibvirtHypervisor(uri: "test://\(path)", connections: 1)
  }

  /// This initializes libxml2's schema types once, before any test needs them. libxml2 2.9 creates
  /// them on first use, and loses some if two threads do so at once.
  private static let types: Void = {
    let library = unsafe dlopen("libxml2.so.2", RTLD_NOW)
    for name in ["xmlRelaxNGInitTypes", "xmlSchemaInitTypes"] {
      guard let function = unsafe dlsym(library, name) else { continue }
      unsafe unsafeBitCast(function, to: (@convention(c) () -> Void).self)()
    }
  }()
}
