import Testing

@testable import ForgeEvents
@testable import ForgeKeys
@testable import ForgeNodeProtocol
@testable import ForgeRedaction
@testable import ForgeTestBasics
@testable import ForgeTestSamples
@testable import ForgeWorkflows

/// Tests that every known form of secret is redacted, and that other text is unchanged.
@Suite(.limited(.cpu)) struct RedactionTests {
  @Test(
    arguments: Samples.secrets.indices,
    [
      "", "2024-01-01T00:00:00+0000 lxzk01 dcos-net[12]: ", "2024-01-01T00:00:00.1234Z ",
      "[ 1.25] ",
    ]
  ) func everySampleSecretIsRedactedAfterAnyLogPrefix(_ index: Int, _ head: String) {
    let secret = Samples.secrets[index].secret
    let text = Samples.secrets[index].text.split(separator: "\n").map { head + $0 }
      .joined(separator: "\n")
    let redacted = Redaction().text(text)
    #expect(text.contains(secret))
    #expect(!redacted.contains(secret), "\(redacted)")
    #expect(redacted.contains(Redaction.placeholder) || redacted.contains(Redaction.keyPlaceholder))
    #expect(
      redacted.split(separator: "\n").count == text.split(separator: "\n").count, "\(redacted)")
  }

  @Test(arguments: [
    "oauth_enabled: 'false'", "exhibitor_admin_password_enabled: true", "the token is gone",
    "ssh_authorized_keys: [a]", "ssh-ed25519 AAAAC3NzaC1lZDI1NTE5AAAAIAABAgMEBQYHCAkKCwwNDg8 me",
    "-----BEGIN CERTIFICATE-----\nMIIBszCCARygAwIBAgIBATANBgkqhkiG9w0BAQsFADAA\n"
      + "-----END CERTIFICATE-----",
    "GET http://10.1.1.49:8181/exhibitor/v1/cluster/status 200", "qemu+ssh://root@host/system",
    "keyboard: us", "passing test 5/5", "cookie jar", "author: me", "secretary=none of these",
    "costs $1$2", "uuid 0e7b2b3e-1111-8888-9999-000000000000", "tokens: 5", "\tindented\n  lines",
    "", "\n\n",
  ]) func textWithoutSecretsIsUnchanged(_ text: String) {
    #expect(Redaction().text(text) == text)
  }

  @Test func textAroundARedactedSecretIsLeftUnchanged() {
    #expect(
      Redaction().text(#"{"user":"x","password":"y","b":1}"#)
        == #"{"user":"x","password":"[redacted]","b":1}"#)
    #expect(
      Redaction().text("Environment=A=1 DB_PASSWORD=hunter2 B=2")
        == "Environment=A=1 DB_PASSWORD=[redacted] B=2")
    #expect(Redaction().text("GET http://u:p@h/x") == "GET http://u:[redacted]@h/x")
    #expect(Redaction().text("password: |\n  a\nnext: 1") == "password: |\n  [redacted]\nnext: 1")
  }

  private static let pair = KeyPair(
    seed: (0..<32).map { UInt8(truncatingIfNeeded: $0 &* 37 &+ 11) }, comment: "c")
  private static let file = Samples.must(pair).privateKeyFile
  private static let body = file.split(separator: "\n").dropFirst().dropLast().map(String.init)

  @Test func multilinePrivateKeyIsRedacted() {
    for prefix in ["", "    ", "2024-01-01T00:00:00 lxzk01 app[7]: "] {
      let text =
        "before\n"
        + Self.file.split(separator: "\n").map { prefix + $0 }
        .joined(separator: "\n") + "\nafter it all.\npassword=x"
      let redacted = Redaction().text(text)
      for line in Self.body { #expect(!redacted.contains(line)) }
      #expect(redacted.hasPrefix("before\n"))
      #expect(redacted.hasSuffix("\nafter it all.\npassword=[redacted]"), "\(redacted)")
    }
  }

  /// A log may start or end anywhere in a key, whose lines may be separate entries or one text.
  @Test(arguments: ["", "  ", "2024-01-01T00:00:00 lxzk01 app[7]: ", "INFO  "])
  func anyRangeOfAPrivateKeysLinesIsRedacted(_ head: String) {
    let lines = Self.file.split(separator: "\n").map(String.init)
    for first in lines.indices {
      for last in lines[first...].indices {
        let part = ["some words."] + lines[first...last] + ["an end."]
        let text = part.map { head + $0 }.joined(separator: "\n")
        var redactor = LogRedactor(Redaction())
        var stream = Redaction.Stream(Redaction())
        let shown = [
          Redaction().text(text), stream.texts([text])[0],
          redactor.redacted(part.map { Self.entry(head + $0) }).map(\.message)
            .joined(separator: "\n"),
        ]
        for shown in shown {
          // A key line that is logged alone after a prefix such as `INFO` need not be redacted,
          // because the key's short last line cannot be recognized there.
          for line in Self.body where !(head == "INFO  " && first == last) {
            #expect(!shown.contains(line), "\(first) \(last) \(shown)")
          }
          #expect(shown.hasPrefix(head + "some words.\n") && shown.hasSuffix("\n\(head)an end."))
        }
      }
    }
  }

  /// When a log is followed, each line is printed as it arrives and cannot be redacted later.
  @Test func privateKeyIsRedactedWhenItsLinesArriveOneAtATime() {
    let lines = Self.file.split(separator: "\n").map(String.init)
    for first in lines.indices {
      var redactor = LogRedactor(Redaction())
      for line in lines[first...] {
        let shown = redactor.redacted([Self.entry(line)])[0].message
        #expect(shown.hasPrefix("[redacted"), "\(first) \(shown)")
      }
      #expect(redactor.redacted([Self.entry("an end.")])[0].message == "an end.")
    }
  }

  private static func entry(_ text: String, _ unit: String = "leaky") -> LogEntry {
    LogEntry(node: Samples.name("a"), microseconds: 0, unit: unit, message: text)
  }

  @Test func clustersOwnPrivateKeyIsRedactedInBase64AndHex() throws {
    let redaction = Redaction(privateKeys: ["no key", Self.file])
    let seed = (0..<32).map { UInt8(truncatingIfNeeded: $0 &* 37 &+ 11) }
    let hexadecimal = seed.map { String($0 >> 4, radix: 16) + String($0 & 15, radix: 16) }.joined()
    for form in Self.body.filter({ $0.count >= 20 }) + [hexadecimal, hexadecimal.uppercased()] {
      for text in ["\(form).", "x=\(form); y", "'\(form)' y", "A\(form)B."] {
        #expect(text.contains(form) && !redaction.text(text).contains(form.dropFirst()))
        // A redactor that does not know the cluster's keys may recognize only the first line of the
        // key file's body as a secret.
        let isKnown = !Redaction().text(text).contains(Redaction.placeholder)
        #expect(isKnown || form == Self.body[0])
      }
    }
    // The key is also found at any alignment inside a longer base64 text.
    for shift in 0..<3 {
      let text = base64([UInt8](repeating: 9, count: 5 + shift) + seed + [1, 2, 3])
      #expect(redaction.text("blob \(text) end").contains(Redaction.placeholder), "\(shift)")
      #expect(redaction.text("blob \(text) end").hasSuffix(" end"))
    }
    let other = try KeyPair.generate(comment: "other")
    #expect(redaction.text(other.publicLine) == other.publicLine)
    #expect(
      redaction.text(Samples.must(Self.pair).publicLine) == Samples.must(Self.pair).publicLine)
  }

  private func base64(_ bytes: [UInt8]) -> String { SampleBase64.text(bytes) }

  /// Each line of the key is a separate entry, interleaved with those of other units.
  @Test func privateKeySpreadOverSeveralJournalEntriesIsRedacted() {
    let lines = Self.file.split(separator: "\n").map(String.init)
    var redactor = LogRedactor(Redaction())
    let shown = redactor.redacted(
      lines.flatMap { [Self.entry($0), Self.entry("AbCdEf\nAbCdEf", "other")] }
        + [Self.entry("it is fine.")])
    #expect(shown.count == 2 * lines.count + 1 && shown.last?.message == "it is fine.")
    for entry in shown.dropLast() {
      let isOther = entry.unit == "other"
      #expect(isOther ? entry.message == "AbCdEf\nAbCdEf" : entry.message.hasPrefix("[redacted"))
    }
  }

  @Test func passwordOptionValueIsRedactedEvenAfterAnEmptyEntry() {
    var redactor = LogRedactor(Redaction())
    let shown = redactor.redacted(["- --password\n", "", "- hunter2"].map { Self.entry($0) })
    #expect(shown.map(\.message) == ["- --password\n", "", "[redacted]"])
  }

  /// The redactor must track each program's unfinished secret separately.
  @Test func interleavedPrivateKeysOfTwoProgramsAreBothRedacted() throws {
    let other = try KeyPair.generate(comment: "other").privateKeyFile.split(separator: "\n")
    let one = Self.file.split(separator: "\n")
    var lines: [String] = []
    for (number, (left, right)) in zip(one, other).enumerated() {
      let time = "2024-01-01T00:00:0\(number % 10)+0000 lxzk01 "
      lines += [
        time + "one[1]: \(left)", time + "talk[7]: some words, and a stop.",
        time + "two[2]: \(right)",
      ]
    }
    for cut in [0, 4] {
      let text = Redaction().text(lines.dropFirst(cut).joined(separator: "\n"))
      for line in one.dropFirst().dropLast() + other.dropFirst().dropLast() {
        #expect(!text.contains(line), "\(cut) \(line)")
      }
      #expect(text.contains("talk[7]: some words, and a stop."))
    }
  }

  @Test func redactingRandomTextPreservesItsLineBreaks() {
    let parts =
      Samples.secrets.flatMap { $0.text.split(separator: " ").map(String.init) } + [
        " ", "\n", "\r", "\t", "\"", "'", "\\", "\"\"\"", "{", "}", "[", "]", "(", ")", "<", ">",
        "</",
        ":", "=", ",", "%22", "%3D", "-u", "-p", "curl", "mysql", "login", "name", "value", "é",
        "://", "@", "-----BEGIN", "-----END", " PRIVATE KEY-----", "QUJDabCD12QUJDabCD12QUJD",
      ]
    var numbers = SeededNumbers(seed: 7)
    for _ in 0..<TestSize.fuzzInputs(default: 2000) {
      let text = (0...numbers.below(9)).map { _ in parts[numbers.below(parts.count)] }.joined()
      let ends = { (text: String) in text.utf8.filter { $0 == 0x0A || $0 == 0x0D } }
      #expect(ends(Redaction().text(text)) == ends(text), "\(text.debugDescription)")
    }
  }
}
