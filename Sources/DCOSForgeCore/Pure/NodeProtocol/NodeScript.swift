import ForgeModel

/// A script for a node, assembled from variable assignments, the shared prelude, and the task's own
/// script files.
package struct NodeScript {
  /// The value of a shell variable, either a scalar or an indexed array.
  enum Value {
    case text(String)
    case list([String])
  }

  /// These shell variables are assigned in this order, before the script's own code runs.
  var variables: [(name: String, value: Value)]
  /// These files from `Scripts` are evaluated in this order, after the helper code that all node
  /// scripts share (the prelude).
  var files: [[UInt8]]
  private var command: String?

  init(_ variables: [(name: String, value: Value)] = [], files: [[UInt8]]) {
    self.variables = variables
    self.files = files
  }

  /// Creates a script from a command line that is sent unchanged, without the shell helper code
  /// (the prelude) that other node scripts start with.
  init(command: String) {
    self.init(files: [])
    self.command = command
  }

  /// This contains the raw command line if the script was created from one, and otherwise the
  /// values of the script's shell variables.
  var arguments: [String] {
    command.map { [$0] }
      ?? variables.flatMap { _, value in
        switch value {
        case .text(let text): [text]
        case .list(let words): words
        }
      }
  }

  var text: String {
    if let command { return command }
    var lines = Self.assignments(variables)
    for file in [PackageResources.prelude_sh] + files {
      lines.append(String(decoding: file, as: UTF8.self))
    }
    return lines.joined(separator: "\n")
  }

  static func assignments(_ variables: [(name: String, value: Value)]) -> [String] {
    variables.map { name, value in
      switch value {
      case .text(let text): "\(name)=\(text.shellQuoted)"
      case .list(let words): "\(name)=(\(words.map(\.shellQuoted).joined(separator: " ")))"
      }
    }
  }
}
