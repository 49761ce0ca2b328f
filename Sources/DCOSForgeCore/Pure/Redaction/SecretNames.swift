/// The names that announce a secret, such as `DB_PASSWORD`, `x-api-key` and `Authorization`. The
/// keywords are in a trie that is matched from the end of a name, so a lookup reads only the
/// letters that the name shares with a keyword.
struct SecretNames: Sendable {
  enum Meaning: Sendable {
    /// A name whose value is a secret, such as `DB_PASSWORD`.
    case secret
    /// A name whose secret extends to the end of the text, as in an HTTP header.
    case header
    /// A name whose value is a secret only if quoted or like base64, such as Docker's `auth`.
    case encoded
    /// A name whose value is a secret only in the query of a URL.
    case signature
    /// A suffix such as `_hash`, which leaves the decision to the part of the name before it.
    case addition
    /// A name whose value may be the name of a secret that follows, as in `name: DB_PASSWORD`.
    case label
    case value
    /// An authorization scheme such as `Bearer`, which a base64 secret may follow.
    case scheme
    case begin, end
    /// A name that a secret may follow without `=` or `:`, as in `requirepass hunter2`.
    case directive
    /// A word that a secret's name and value may follow, as in `ENV DB_PASSWORD hunter2`.
    case setting
    /// A name whose value may be an address with a password, such as `user:hunter2@proxy:3128`.
    case proxy
    /// Programs that accept a secret as the argument of a short option.
    case curl, ldap, login, mysql, redis
    /// The `-u` or `--user` option of curl, whose argument may contain a password.
    case user
    /// The word that starts an entry of a `.netrc` file.
    case machine
  }

  /// The part of a name that a keyword must match: any suffix, the last component, or all of it.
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

  /// The trie's edges, indexed by `node << 5 | letter`. A missing edge is 0.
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

  /// Returns the meaning and start of a name's keyword, such as `password`. The match ignores case,
  /// trailing digits, and `_`, `-` and `.` between letters.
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
      if let end = ends[node], matchesPlace(end.place, at: index, of: name, in: bytes) {
        found = (end.meaning, index)
      }
    }
    return found
  }

  private func matchesPlace(
    _ place: Place, at index: Int, of name: Range<Int>, in bytes: [UInt8]
  ) -> Bool {
    switch place {
    case .end: true
    case .lastPart:
      index == name.lowerBound || !bytes[index - 1].isLetter
        || bytes[index - 1].isLowercaseLetter && bytes[index].isUppercaseLetter
    case .whole: bytes[name.lowerBound..<index].allSatisfy { $0 == UInt8(ascii: "-") }
    }
  }
}
