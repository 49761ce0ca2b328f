@testable import ForgeModel

extension Remedy {
  var line: String { command?.description ?? "" }

  /// The arguments with which the remedy runs dcosforge, or nil if it is another kind of remedy.
  var arguments: String? { action == .run ? String(line.trimmingPrefix("dcosforge ")) : nil }
}
