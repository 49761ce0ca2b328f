/// This table recognizes the names that announce a secret, such as `DB_PASSWORD`, `x-api-key` and
/// `Authorization`. The keywords are stored in a trie that is matched from the end of a name, so a
/// lookup reads only the letters that the name shares with a keyword.
struct SecretNames: Sendable {
  enum Meaning: Sendable {
    /// A name with this keyword, such as `DB_PASSWORD`, is followed by a secret value.
    case secret
    /// The value is a secret that extends to the end of the text, as in an HTTP header.
    case header
    /// The value is a secret only if it is quoted or looks like base64, as with Docker's `auth`.
    case encoded
    /// The value after this keyword is a secret only if the name is a query parameter of a URL.
    case signature
    /// The keyword is a suffix such as `_hash`, so the part of the name before it decides whether
    /// the value is a secret.
    case addition
    /// The value may itself be the name of a secret whose value follows, as in `name: DB_PASSWORD`.
    case label
    case value
    /// The word is an authorization scheme such as `Bearer`, which a base64 secret may follow.
    case scheme
    case begin, end
    /// A secret may follow the name without `=` or `:`, as in `requirepass hunter2`.
    case directive
    /// After this keyword, the name and the value of a secret may follow without `=` or `:`, as in
    /// `ENV DB_PASSWORD hunter2`.
    case setting
    /// The value may be an address that contains a password, such as `user:hunter2@proxy:3128`.
    case proxy
    /// These cases name programs that accept a secret as the argument of a short option.
    case curl, ldap, login, mysql, redis
    /// The keyword is curl's `-u` or `--user` option, whose argument may contain a password.
    case user
    /// The word `machine` starts an entry of a `.netrc` file.
    case machine
  }

  /// This says which part of a name a keyword must match: any suffix, the last component, or the
  /// whole name.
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

  /// `next[node << 5 | letter]` is the trie node that follows `node` for that letter, or 0 if there
  /// is none.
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

  /// Classifies the variable or header name at the range `name` by its keyword, such as `password`,
  /// and returns the index at which that keyword starts. Returns nil if the name has no keyword.
  /// The match ignores case, trailing digits, and `_`, `-` and `.` between letters.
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
