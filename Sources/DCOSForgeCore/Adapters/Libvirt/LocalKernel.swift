import ForgeModel
import Foundation

/// The facts in `/proc` and `/sys` about a local hypervisor that libvirt's API does not provide.
/// The daemon may run in another network namespace, where the same name means another device. A
/// device is therefore matched only by its MAC address, or by a name with the network's UUID.
struct LocalKernel: Sendable {
  var root = ""

  private func text(_ path: String) -> String? {
    FileManager.default.contents(atPath: root + path).map {
      String(decoding: $0, as: UTF8.self).trimmingCharacters(in: .whitespacesAndNewlines)
    }
  }

  /// Returns the interface's local tap device, recognized by its address: libvirt gives it the
  /// guest's MAC address with `fe` as the first byte.
  func tapDevice(of interface: DomainRecord.Interface) -> DomainRecord.TapDevice? {
    guard let tap = interface.tap, let bridge = interface.bridge,
      text("/sys/class/net/\(tap)/address") == "fe" + interface.mac.dropFirst(2)
    else { return nil }
    let master = try? FileManager.default.destinationOfSymbolicLink(
      atPath: root + "/sys/class/net/\(tap)/master")
    // The name of the tap's master device is not compared with the expected bridge, because every
    // Open vSwitch port has the master `ovs-system`, whatever its bridge.
    var device = DomainRecord.TapDevice(
      isAttached: master != nil, isBridgeUp: isUp(bridge),
      mtu: text("/sys/class/net/\(tap)/mtu").flatMap { Int($0) })
    device.isUp = isUp(tap) ?? true
    return device
  }

  private func isUp(_ device: String) -> Bool? {
    let flags = text("/sys/class/net/\(device)/flags").flatMap { Int($0.dropFirst(2), radix: 16) }
    return flags.map { $0 & Int(IFF_UP) != 0 }
  }

  func bridge(_ name: String) -> NetworkRecord.LocalBridge? {
    guard let forwarding = text("/proc/sys/net/ipv4/conf/\(name)/forwarding"),
      let routes = text("/proc/net/route")
    else { return nil }
    return NetworkRecord.LocalBridge(
      name: name, routes: Workstation.routes(in: routes), isForwarding: forwarding != "0")
  }

  /// The kernel's `MemAvailable`. Unlike libvirt's figure for cached memory, it excludes tmpfs and
  /// shared memory.
  var availableMemory: ByteCount? {
    let line = text("/proc/meminfo")?.firstMatch(of: /MemAvailable: +(\d{1,15}) kB/)
    return line.flatMap { Int64($0.1) }.map { ByteCount(bytes: $0 * 1024) }
  }

  /// Returns whether the directory is empty or missing. An unreadable one counts as neither.
  func isEmptyOrMissing(directory path: String) -> Bool {
    do {
      return try FileManager.default.contentsOfDirectory(atPath: root + path).isEmpty
    } catch {
      return (error as? CocoaError)?.code == .fileReadNoSuchFile
    }
  }
}
