@testable import ForgeModel

extension Remedy {
  /// The command as it is printed, or an empty string if the remedy has none.
  var line: String { command?.description ?? "" }

  /// The arguments with which the remedy runs dcosforge, or nil if it is another kind of remedy.
  var arguments: String? { action == .run ? String(line.trimmingPrefix("dcosforge ")) : nil }
}
