import FoundationEssentials
package import Subprocess

/// The one way to start a program on the workstation, which decides what the program inherits.
///
/// A tool gets only the variables listed here. Many others change its result without a word, such
/// as `TAR_OPTIONS`, `GZIP`, `XZ_DEFAULTS`, `POSIXLY_CORRECT` and the locale.
extension Configuration {
  /// The variables that a program needs in order to be found and loaded, and for temporary files.
  private static let general: Set = ["PATH", "HOME", "TMPDIR", "LD_LIBRARY_PATH", "LD_PRELOAD"]

  /// The variables that describe the site's name resolution and trusted certificates.
  private static let network: Set = [
    "CURL_CA_BUNDLE", "SSL_CERT_FILE", "SSL_CERT_DIR", "OPENSSL_CONF", "OPENSSL_MODULES",
    "LOCALDOMAIN", "RES_OPTIONS", "HOSTALIASES", "PROXYCHAINS_CONF_FILE",
  ]

  /// Returns the configuration that runs the program `name` from `PATH`.
  ///
  /// The terminal's Ctrl-C does not reach a `detached` program, which matters because the first one
  /// lets the running steps finish. Such a program cannot prompt either.
  package static func program(
    _ name: String, _ arguments: [String], setting own: [String: String] = [:],
    detached: Bool = false
  ) async -> Configuration {
    var options = PlatformOptions()
    options.createSession = detached
    // Given only the name, Subprocess would spawn a process for each directory before the right one.
    return await Configuration(
      executable: installed(name) ?? .name(name), arguments: Arguments(arguments),
      environment: environment(of: name, setting: own), platformOptions: options)
  }

  package static func installed(_ name: String) async -> Executable? {
    try? await .path(Executable.name(name).resolveExecutablePath(in: .inherit))
  }

  private static func environment(of name: String, setting own: [String: String]) -> Environment {
    // The operator's ssh_config may name any variable, and start any program, as a ProxyCommand.
    // The dcos CLI and the browser are the operator's too.
    guard !["ssh", "dcos", "xdg-open"].contains(name) else { return .inherit }
    let variables = variables(of: name, from: ProcessInfo.processInfo.environment).merging(own) {
      $1
    }
    return .custom(
      Dictionary(uniqueKeysWithValues: variables.map { (.init(stringLiteral: $0.key), $0.value) }))
  }

  static func variables(of tool: String, from all: [String: String]) -> [String: String] {
    var variables = all.filter { name, _ in
      general.contains(name)
        || tool == "curl" && (network.contains(name) || name.lowercased().hasSuffix("_proxy"))
    }
    // Messages are parsed in English, and tar escapes non-ASCII names unless the locale has UTF-8.
    variables["LC_ALL"] = "C.UTF-8"
    return variables
  }
}
