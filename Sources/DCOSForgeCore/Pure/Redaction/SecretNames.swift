/// What names say of their values: `DB_PASSWORD`, `x-api-key`, `Authorization`.
///
/// The words are a tree of letters that is read from the end of a name, so that a name costs only
/// the letters that it has in common with a word.
struct SecretNames: Sendable {
  enum Meaning: Sendable {
    /// The value is a secret.
    case secret
    /// A secret that goes on to the end of the text, such as that of a header.
    case header
    /// Only a value in base64 is one: Docker's `auth`.
    case encoded
    /// In the query of a URL.
    case signature
    /// What stands before it decides: `_hash`.
    case addition
    /// The value may be the name of a secret, whose value follows: `name: DB_PASSWORD`.
    case label
    case value
    /// A secret in base64 may follow: `Bearer`.
    case scheme
    case begin, end
    /// A secret may follow without a sign: `requirepass hunter2`.
    case directive
    /// The name of a secret may follow, and its value without a sign: `ENV DB_PASSWORD hunter2`.
    case setting
    /// The value may be an address with a password: `user:hunter2@proxy:3128`.
    case proxy
    /// Programs that take a secret behind a short option.
    case curl, ldap, login, mysql, redis
    /// The option of curl.
    case user
    /// How a line of .netrc begins.
    case machine
  }

  /// Where a word stands in a name.
  private enum Place { case end, lastPart, whole }

  private static let words: [(Meaning, Place, String)] = [
    (
      .secret, .end,
      "password passwd passphrase secret token credential credentials apikey accesskey accesskeyid"
        + " secretkey accountkey privatekey authkey encryptionkey clientkey signingkey sharedkey"
        + " masterkey secretid jsessionid storepass keypass authtok"
        + " superdigest unsealkey licensekeycontents"
    ), (.secret, .lastPart, "pass pwd pw psk"),
    (.directive, .end, "requirepass masterauth bindpw rootpw"), (.setting, .whole, "env"),
    (.proxy, .end, "proxy"), (.machine, .whole, "machine"), (.redis, .whole, "rediscli"),
    (.ldap, .whole, "ldapsearch ldapadd ldapmodify ldapdelete ldappasswd ldapwhoami"),
    (.header, .end, "authorization cookie"),
    (.encoded, .lastPart, "auth"), (.signature, .end, "signature"), (.signature, .whole, "sig"),
    (.addition, .lastPart, "hash data base"), (.label, .whole, "name key"),
    (.value, .whole, "value"), (.scheme, .whole, "basic bearer"), (.begin, .lastPart, "begin"),
    (.end, .lastPart, "end"), (.curl, .whole, "curl"),
    (.login, .whole, "login sshpass ipmitool mongo mongosh mongodump"),
    (.mysql, .whole, "mysql mysqldump mysqladmin mariadb"), (.user, .lastPart, "user u"),
  ]

  static let shared = SecretNames()

  /// For each node and letter the next node; 0 is none.
  private var next = [UInt16](repeating: 0, count: 32)
  private var ends: [(meaning: Meaning, place: Place)?] = [nil]

  private init() {
    for (meaning, place, words) in Self.words {
      for word in words.split(separator: " ") {
        var node = 0
        for letter in word.utf8.reversed() {
          let edge = node << 5 | Int(letter & 31)
          if next[edge] == 0 {
            next[edge] = UInt16(ends.count)
            ends.append(nil)
            next += [UInt16](repeating: 0, count: 32)
          }
          node = Int(next[edge])
        }
        ends[node] = (meaning, place)
      }
    }
  }

  /// What a name means, and where the word begins that says so; nil when it means nothing.
  ///
  /// Case, digits at the end and `_`, `-` and `.` between the letters do not matter.
  func meaning(of name: Range<Int>, in bytes: [UInt8]) -> (Meaning, start: Int)? {
    var found = (Meaning.addition, start: name.upperBound)
    while found.0 == .addition {
      guard let word = lastWord(of: name.lowerBound..<found.start, in: bytes) else {
        return found.start < name.upperBound ? found : nil
      }
      found = word
    }
    return found
  }

  private func lastWord(of name: Range<Int>, in bytes: [UInt8]) -> (Meaning, start: Int)? {
    var found: (Meaning, start: Int)?
    var index = name.upperBound
    while index > name.lowerBound, !bytes[index - 1].isLetter { index -= 1 }
    var node = 0
    while index > name.lowerBound {
      index -= 1
      let byte = bytes[index]
      guard byte.isLetter else {
        if byte.isDigit { break }
        continue
      }
      node = Int(next[node << 5 | Int(byte & 31)])
      if node == 0 { break }
      if let end = ends[node], stands(end.place, at: index, of: name, in: bytes) {
        found = (end.meaning, index)
      }
    }
    return found
  }

  private func stands(
    _ place: Place, at index: Int, of name: Range<Int>, in bytes: [UInt8]
  ) -> Bool {
    switch place {
    case .end: true
    case .lastPart:
      index == name.lowerBound || !bytes[index - 1].isLetter
        || bytes[index - 1].isSmallLetter && bytes[index].isCapitalLetter
    case .whole: bytes[name.lowerBound..<index].allSatisfy { $0 == UInt8(ascii: "-") }
    }
  }
}
