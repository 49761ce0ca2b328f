/// The removal of the machine's identity, which makes its disk a template for other VMs and powers
/// the VM off. It refuses to run on a node that has DC/OS.
package struct SealRequest: NodeTask {
  package typealias Report = Void
  package static let name = "seal"
  package var action: String { "sealing the disk" }

  package init() {}
}
