import ForgeModel

/// A script for a node: variable assignments, the prelude (the shell functions that all scripts
/// share, in `lib/prelude.sh`), and the task's own files.
package struct NodeScript {
  enum Value {
    case text(String)
    case list([String])
  }

  var variables: [(name: String, value: Value)]
  /// The files from `Scripts` that run after the prelude, in order.
  var files: [[UInt8]]
  private var command: String?

  init(_ variables: [(name: String, value: Value)] = [], files: [[UInt8]]) {
    self.variables = variables
    self.files = files
  }

  /// Creates a script from a command line that is sent unchanged, without the prelude.
  init(command: String) {
    self.init(files: [])
    self.command = command
  }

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
