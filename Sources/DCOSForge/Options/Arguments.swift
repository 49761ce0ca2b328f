import ArgumentParser
import ForgeDCOS
import ForgeModel
import ForgePlanning
import ForgeSupport
import ForgeWorkflows
import FoundationEssentials
import SystemPackage

extension Stage: ExpressibleByArgument {}

extension NodeRole: ExpressibleByArgument {
  package init?(argument: String) { self.init(spelling: argument) }
}

extension Wait.Goal: ExpressibleByArgument {}

extension String {
  var asPath: String { expandingHome(ProcessInfo.processInfo.environment) }

  /// Returns the path of a file that cannot be a stream. Other programs take `-` for one.
  func asFilePath() throws(ForgeError) -> String {
    guard self == "-" else { return asPath }
    throw ForgeError(
      .configuration, "- is not accepted here: this command cannot use standard input or output",
      next: [.external(.changeArguments, "name a file; for one that is called -, write ./-")])
  }

  var absolutePath: String {
    FilePath(FileManager.default.currentDirectoryPath).pushing(FilePath(self)).string
  }
}

/// A supported DC/OS version.
struct Release: ExpressibleByArgument {
  var version: DCOSVersion

  static var defaultCompletionKind: CompletionKind { .list(DCOSVersion.newest.map(\.description)) }

  init?(argument: String) {
    guard let version = DCOSVersion(spelling: argument), version.isSupported else { return nil }
    self.version = version
  }
}

/// A range of simulation seeds, in the form `first..last`.
struct SeedRange: ExpressibleByArgument {
  let range: ClosedRange<UInt64>

  init?(argument: String) {
    let ends = argument.split(separator: ".", omittingEmptySubsequences: true)
    guard ends.count == 2, argument.contains(".."), let first = UInt64(ends[0]),
      let last = UInt64(ends[1]), first <= last
    else { return nil }
    range = first...last
  }
}

/// A duration such as `90s`, `10m` or `1h30m`.
struct TimeLimit: ExpressibleByArgument {
  var duration: Duration

  init(_ duration: Duration) { self.duration = duration }

  init?(argument: String) {
    guard let duration = Duration(argument) else { return nil }
    self.duration = duration
  }

  var defaultValueDescription: String { duration.brief }
}
