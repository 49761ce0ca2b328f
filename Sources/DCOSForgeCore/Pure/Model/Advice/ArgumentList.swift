/// The words of a command, each of which reaches the program unchanged. A string literal is split
/// at its spaces, and cannot interpolate. A list with values is written as an array, such as
/// `["wipe", node, "--rejoin"]`.
package struct ArgumentList: Hashable, Sendable, CommandArgument {
  package var words: [String]
}

extension ArgumentList: ExpressibleByStringLiteral, ExpressibleByArrayLiteral {
  package init(stringLiteral text: StaticString) {
    words = text.description.split(separator: " ").map(String.init)
  }

  package init(arrayLiteral arguments: any CommandArgument...) {
    words = arguments.flatMap(\.words)
  }
}

/// A value that can stand in an ``ArgumentList``, as one word or as several.
package protocol CommandArgument {
  var words: [String] { get }
}

extension String: CommandArgument {
  package var words: [String] { [self] }
}

extension NodeName: CommandArgument {
  package var words: [String] { [description] }
}

extension Array: CommandArgument where Element: CommandArgument {
  package var words: [String] { flatMap(\.words) }
}
