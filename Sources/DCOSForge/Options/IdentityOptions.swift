import ArgumentParser
import ForgeKeys
import ForgeModel

/// The option of the commands that bring old disks back.
struct IdentityOptions: ParsableArguments {
  @Option(
    name: .shortAndLong,
    help: ArgumentHelp(
      "A private key for a snapshot or kept disk from before your adopt.",
      discussion: "It must have been in ssh.authorized_keys at that time.", valueName: "file"),
    completion: .file())
  var identity: String?

  func added(to session: Session) throws(ForgeError) -> Session {
    var session = session
    if let identity { session.spareKey = try KeyPair.identity(at: identity.asPath) }
    return session
  }
}
