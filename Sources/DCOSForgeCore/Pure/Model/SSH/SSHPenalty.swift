/// Describes how OpenSSH 9.8 and later block a client's address (`PerSourcePenalties`, srclimit.c).
///
/// A refused login adds a penalty of 5 s, a connection without a login 1 s, and an expired
/// `LoginGraceTime` 10 s. Penalties accumulate, and expire in real time. Above 15 s, sshd drops
/// every connection from the address until the penalties have expired. A dropped connection adds no
/// penalty.
package enum SSHPenalty {
  /// Refused logins that are at least this far apart never accumulate a penalty.
  package static let pause = Duration.seconds(6)

  /// sshd sends this text instead of its banner to a blocked address, and to connections beyond
  /// `MaxStartups`.
  package static let notice = "Not allowed at this time"

  package static let advice =
    "wait a minute and try again: sshd blocks an address after failed logins "
    + "(PerSourcePenalties), and drops connections beyond MaxStartups"
}
