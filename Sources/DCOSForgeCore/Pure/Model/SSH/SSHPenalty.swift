/// How OpenSSH 9.8 and later block a client's address (`PerSourcePenalties`, srclimit.c).
///
/// A refused login costs 5 s, a connection without a login 1 s, and an expired `LoginGraceTime`
/// 10 s. Penalties add up and run down in real time. Above 15 s, sshd drops every connection from
/// the address until they have run down; a dropped connection costs nothing.
package enum SSHPenalty {
  /// Refused logins that are this far apart never add up.
  package static let pause = Duration.seconds(6)

  /// What sshd sends in place of its banner, also beyond `MaxStartups`.
  package static let notice = "Not allowed at this time"

  package static let advice =
    "wait a minute and try again: sshd blocks an address after failed logins "
    + "(PerSourcePenalties), and drops connections beyond MaxStartups"
}
