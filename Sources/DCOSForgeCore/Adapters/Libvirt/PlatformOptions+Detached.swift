internal import Subprocess

extension PlatformOptions {
  /// The options for a program that the terminal's Ctrl-C must not reach, because the first one
  /// lets the running steps finish.
  static var detached: PlatformOptions {
    var options = PlatformOptions()
    options.createSession = true
    return options
  }
}
