package import ForgeModel

/// How to log in to the other nodes of a cluster, given the login to one of them.
///
/// Mesos knows nodes by address, so the settings of an alias do not apply to them. Those settings,
/// and the user and port of the command line, are a guess: the operator's ssh_config comes first.
package struct LoginGuess: Sendable {
  /// With the whole guess, and without a host.
  package private(set) var common: OperatorLogin
  /// Without any guess.
  private var plain: OperatorLogin
  /// What the ssh_config sets for every host.
  private let general: [String: [String]]
  /// The alias's keys after the first; a cluster file names only one.
  private var otherKeys: [String] = []

  /// How many `ssh -G` run at once.
  private static let width = 8

  /// Throws category `configuration` if `ssh` rejects its configuration.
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
      // `ssh -G` puts every address in brackets.
      common.jumpHost =
        login.jumpHost ?? particular("proxyjump")?.replacing(/\[([0-9.]+)\]/) { $0.1 }
    }
    self.common = common
    self.plain = plain
    self.general = general
  }

  /// `ssh -G` prints a path with its tokens, and `ssh -i` looks for that file (ssh_config(5)).
  private static func expand(
    _ path: String, for login: OperatorLogin, _ settings: [String: [String]]
  ) -> String {
    let tokens: [Substring: String?] = [
      "%d": "~", "%n": login.host, "%h": settings["hostname"]?.first,
      "%r": login.user ?? settings["user"]?.first, "%p": settings["port"]?.first,
    ]
    return path.replacing(/%./) { tokens[$0.0].flatMap(\.self) ?? String($0.0) }
  }

  /// Sets a jump host that the operator has named; the first node may be that host itself.
  package mutating func route(through jumpHost: String) {
    common.jumpHost = jumpHost
    plain.jumpHost = jumpHost
  }

  /// For each host the logins to try, in order; a user or port that it has stays.
  package func logins(to hosts: [OperatorLogin]) async -> [[OperatorLogin]] {
    var all: [[OperatorLogin]] = []
    await withTaskGroup(of: (Int, [OperatorLogin]).self) { group in
      for (index, host) in hosts.enumerated() {
        all.append([])
        if index >= Self.width, let (done, logins) = await group.next() { all[done] = logins }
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
