import ForgeDCOS
import ArgumentParser
import ForgeModel

/// A DC/OS release on the command line.
struct Release: ExpressibleByArgument {
  var version: DCOSVersion

  /// The newest of each branch.
  static var defaultCompletionKind: CompletionKind { .list(DCOSVersion.newest.map(\.description)) }

  init?(argument: String) {
    guard let version = DCOSVersion(spelling: argument), version.isSupported else { return nil }
    self.version = version
  }
}
