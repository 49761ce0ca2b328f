/// The blocking of a client's address by OpenSSH 9.8 and later (`PerSourcePenalties`, srclimit.c).
///
/// A refused login adds a penalty of 5 s, a connection without a login 1 s, and an expired
/// `LoginGraceTime` 10 s. Penalties accumulate, and expire in real time. Above 15 s, sshd drops
/// every connection from the address until the penalties have expired. A dropped connection adds no
/// penalty.
package enum SSHPenalty {
  /// A pause between logins that outlasts the penalty for a refused one, so that none adds up.
  package static let pause = Duration.seconds(6)

  /// The text that sshd sends in place of its banner to a blocked address, or past `MaxStartups`.
  /// The second is that of OpenSSH 8.2 to 9.7.
  package static let notices = ["Not allowed at this time", "Exceeded MaxStartups"]

  package static let advice =
    "wait a minute and try again: sshd blocks an address after failed logins "
    + "(PerSourcePenalties), and drops connections beyond MaxStartups"
}
