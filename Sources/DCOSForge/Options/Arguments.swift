import FoundationEssentials
import ForgeSupport
import ForgePlanning
import ForgeModel
import ArgumentParser
import DCOSForgeCore

extension Stage: ExpressibleByArgument {}

extension NodeRole: ExpressibleByArgument {
  package init?(argument: String) { self.init(spelling: argument) }
}

extension Wait.Goal: ExpressibleByArgument {}

extension String {
  /// The argument as a path on this machine.
  var asPath: String { expandingHome(ProcessInfo.processInfo.environment) }
}
