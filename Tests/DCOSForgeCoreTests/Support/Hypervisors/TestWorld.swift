import Foundation

@testable import ForgeLibvirt

/// A source of private instances of libvirt's test driver.
enum TestWorld {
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

  /// The one-time initialization of libxml2's schema types. libxml2 2.9 creates them on first use,
  /// and loses some if two threads do so at once.
  private static let types: Void = {
    let library = unsafe dlopen("libxml2.so.2", RTLD_NOW)
    for name in ["xmlRelaxNGInitTypes", "xmlSchemaInitTypes"] {
      guard let function = unsafe dlsym(library, name) else { continue }
      unsafe unsafeBitCast(function, to: (@convention(c) () -> Void).self)()
    }
  }()
}

extension LibvirtHypervisor {
  /// Calls a function of libvirt that dcosforge never needs, with the domain and no flags.
  func call(_ function: String, on uuid: String) async throws {
    typealias Function = @convention(c) (OpaquePointer, UInt32) -> Int32
    try await perform(function, on: uuid) {
      guard let domain = try $0.domain(uuid: uuid) else { return }
      let symbol = unsafe dlsym(dlopen("libvirt.so.0", RTLD_NOW), function)
      _ = unsafe unsafeBitCast(symbol, to: Function.self)(domain.pointer, 0)
    }
  }
}
