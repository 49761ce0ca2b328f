/// A script for nodes: assignments of values, the common prelude, then the task's own files.
package struct NodeScript {
  /// A value that a script gets as a shell variable.
  enum Value {
    /// A scalar.
    case text(String)
    /// An indexed array.
    case list([String])
  }

  /// The variables by name, in the order they are written.
  var variables: [(name: String, value: Value)]
  /// The files of `Scripts` after the prelude, in the order they are evaluated.
  var files: [[UInt8]]
  private var command: String?

  init(_ variables: [(name: String, value: Value)] = [], files: [[UInt8]]) {
    self.variables = variables
    self.files = files
  }

  /// A command line that is sent as it is, without the prelude.
  init(command: String) {
    self.init(files: [])
    self.command = command
  }

  /// The command line, or the values of the variables.
  var arguments: [String] {
    command.map { [$0] }
      ?? variables.flatMap { _, value in
        switch value {
        case .text(let text): [text]
        case .list(let words): words
        }
      }
  }

  /// The whole text.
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
      case .text(let text): "\(name)=\(quote(text))"
      case .list(let words): "\(name)=(\(words.map(quote).joined(separator: " ")))"
      }
    }
  }

  /// The text as one word of a shell command, whatever it holds.
  ///
  /// A NUL byte cannot be part of a shell word and is left out.
  static func quote(_ text: String) -> String {
    var word = "'"
    for scalar in text.unicodeScalars where scalar != "\0" {
      if scalar == "'" { word += #"'\''"# } else { word.unicodeScalars.append(scalar) }
    }
    return word + "'"
  }
}
