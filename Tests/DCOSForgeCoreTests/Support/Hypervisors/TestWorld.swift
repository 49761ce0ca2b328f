import Foundation

@testable import ForgeLibvirt

/// A world of libvirt's test driver that nobody else sees.
enum TestWorld {
  /// A hypervisor over a fresh, empty world.
  static func hypervisor() throws -> LibvirtHypervisor {
    _ = types
    // Each connection reads the file into a world of its own.
    let path = FileManager.default.temporaryDirectory.path + "/dcosforge-node-\(getuid()).xml"
    let node = """
      <node><cpu><nodes>1</nodes><sockets>1</sockets><cores>4</cores><threads>1</threads></cpu>
      <memory>33554432</memory></node>
      """
    try node.write(toFile: path, atomically: true, encoding: .utf8)
    return LibvirtHypervisor(uri: "test://\(path)", connections: 1)
  }

  /// libxml2 2.9 makes the types of schemas at their first use, and two threads at once miss some.
  private static let types: Void = {
    let library = unsafe dlopen("libxml2.so.2", RTLD_NOW)
    for name in ["xmlRelaxNGInitTypes", "xmlSchemaInitTypes"] {
      guard let function = unsafe dlsym(library, name) else { continue }
      unsafe unsafeBitCast(function, to: (@convention(c) () -> Void).self)()
    }
  }()
}
