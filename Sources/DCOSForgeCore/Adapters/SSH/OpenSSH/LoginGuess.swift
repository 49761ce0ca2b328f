package import ForgeModel

/// A guess of how to log in to a cluster's other nodes, from the login to the first. Mesos
/// identifies nodes by address, so the ssh_config settings for the first node's alias do not apply
/// to the others. The guess copies those settings, and the user and port from the command line,
/// except where the ssh_config has a node's own.
package struct LoginGuess: Sendable {
  /// The login with all guessed settings and an empty host.
  package private(set) var common: OperatorLogin
  /// The login without the guessed settings.
  private var plain: OperatorLogin
  /// The settings that the ssh_config applies to every host.
  private let general: [String: [String]]
  /// The first node's further identity files. A login in a cluster file can name only one.
  private var otherKeys: [String] = []

  private static let maxConcurrentQueries = 8

  /// Derives the guess from the first node's login. Throws if `ssh` rejects its configuration.
  package init(from login: OperatorLogin) async throws(ForgeError) {
    var common = login
    var plain = login
    common.host = ""
    plain.user = nil
    plain.port = nil
    let general = (try? await OpenSSH.settings(of: plain.at("0.0.0.0"))) ?? [:]
    if IPv4Address(login.host) == nil {
      let own = try await OpenSSH.settings(of: plain.at(login.host))
      func particular(_ name: String) -> String? {
        own[name]?.first { general[name]?.contains($0) != true }
      }
      common.user = login.user ?? particular("user")
      common.port = login.port ?? particular("port").flatMap { Int($0) }
      if login.identityFile == nil {
        let keys = (own["identityfile"] ?? []).filter {
          general["identityfile"]?.contains($0) != true
        }
        .map { Self.expand($0, for: login, own) }
        common.identityFile = keys.first
        otherKeys = Array(keys.dropFirst())
      }
      // `ssh -G` puts every jump host address in brackets, so remove them from IPv4 addresses.
      common.jumpHost =
        login.jumpHost ?? particular("proxyjump")?.replacing(/\[([0-9.]+)\]/) { $0.1 }
    }
    self.common = common
    self.plain = plain
    self.general = general
  }

  /// Expands the `%` tokens of ssh_config(5) in a path. `ssh -G` prints them unexpanded, and `ssh
  /// -i` would look for a file with that literal name.
  private static func expand(
    _ path: String, for login: OperatorLogin, _ settings: [String: [String]]
  ) -> String {
    let tokens: [Substring: String?] = [
      "%d": "~", "%n": login.host, "%h": settings["hostname"]?.first,
      "%r": login.user ?? settings["user"]?.first, "%p": settings["port"]?.first,
    ]
    return path.replacing(/%./) { tokens[$0.0].flatMap(\.self) ?? String($0.0) }
  }

  package mutating func route(through jumpHost: String) {
    common.jumpHost = jumpHost
    plain.jumpHost = jumpHost
  }

  /// Returns the logins to try for each host, in order. A host's own user or port is preserved.
  package func logins(to hosts: [OperatorLogin]) async -> [[OperatorLogin]] {
    var all: [[OperatorLogin]] = []
    await withTaskGroup(of: (Int, [OperatorLogin]).self) { group in
      for (index, host) in hosts.enumerated() {
        all.append([])
        if index >= Self.maxConcurrentQueries, let (done, logins) = await group.next() {
          all[done] = logins
        }
        group.addTask { (index, await logins(to: host)) }
      }
      for await (done, logins) in group { all[done] = logins }
    }
    return all
  }

  private func logins(to host: OperatorLogin) async -> [OperatorLogin] {
    let unguessed = plain.at(host.host, user: host.user, port: host.port)
    var guessed = common.at(host.host, user: host.user, port: host.port)
    guard guessed != unguessed else { return [guessed] }
    let own = general.isEmpty ? nil : try? await OpenSSH.settings(of: plain.at(host.host))
    func isSet(_ names: String...) -> Bool {
      own.map { own in names.contains { own[$0] != general[$0] } } ?? false
    }
    guard isSet("user", "port", "identityfile", "proxyjump", "proxycommand") else {
      return withEachKey(guessed) + [unguessed]
    }
    if isSet("user") { guessed.user = unguessed.user }
    if isSet("port") { guessed.port = unguessed.port }
    if isSet("proxyjump", "proxycommand") { guessed.jumpHost = unguessed.jumpHost }
    return guessed == unguessed ? [unguessed] : [unguessed] + withEachKey(guessed)
  }

  private func withEachKey(_ login: OperatorLogin) -> [OperatorLogin] {
    [login]
      + otherKeys.map { key in
        var other = login
        other.identityFile = key
        return other
      }
  }
}
