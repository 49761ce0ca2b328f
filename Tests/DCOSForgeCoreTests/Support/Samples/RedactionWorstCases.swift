/// These are worst-case inputs for secret redaction.
///
/// Each input consists of `head` followed by many repetitions of `part`.
enum RedactionWorstCases {
  static let all: [(name: String, head: String, part: String)] = [
    ("a word of letters", "pass ", "a"),
    ("tokens", "", "eyJhbGciOiJIUzI1.eyJ1aWQiOiJib290.c2lnbmF0dXJl\n"),
    ("a token without dots", "", "eyJhbGciOiJIUzI1"),
    ("a token of dots", "", "eyJaaaaa."),
    ("access log", "GET http://host/?token=", "/path/to_the-page?a=b&c=d%20"),
    ("users without hosts", "", "http://user:key"),
    ("schemes", "key ", "1.1://"),
    ("keys", "", "token="), ("keys of a scheme", "", "token: bearer = "),
    ("lists", "", "password:["), ("headers", "", "authorization: "),
    ("header names", "", "x-token-x-auth-"), ("options", "", "--access-key "),
    ("elements", "", "<password "), ("elements without an end", "", "<password>"),
    ("quoted keys", "", #""password":"#), ("open quotes", "", #"password="\"#),
    ("backslashes", #"password:\\\\\\\\\\\\\\\\\\\\""#, #"\\\\\\\"#),
    ("blanks", "password", " \u{A0}"), ("hashes", "", "$6$"), ("short hashes", "", "$6$abc "),
    ("Docker", "", "auth=abcdefg/"), ("one-line keys", "", "-----BEGIN PRIVATE KEY----- "),
    ("half a key", "-----BEGIN PRIVATE KEY-----", "-----END PRIVATE KEY----"),
    ("a key's kind", "-----BEGIN ", "PRIVATE KEY "),
    ("keys' ends", "", "QUJD\n-----END PRIVATE KEY-----\n"),
    ("keys' lines", "-----BEGIN PRIVATE KEY-----\n", "QUJD\n"),
    ("times", "", "2024-01-01T00:00:00"), ("kernel", "[", "    "),
    ("half this cluster's key", "", "b3BlbnNzaC1rZXktdjEAAAAABG5vbmUAAAAEbm9uZQAAAA"),
    ("blocks", "", "- token: |\n     hunter2\n"), ("lines", "", "a\n"),
    ("labels", "", "name: token"),
    ("elements that hold one", "<name", "=password>"), ("pairs", "", "('token'"),
    ("hosts", "", "://a:"), ("options of curl", "curl", " -u a"),
    ("Scala's maps", "Map(token -> EnvVarString(", "), a"), ("brackets", "(token -> ", ")"),
    ("passwords without hosts", "", "://a:b/"), ("escaped URLs", "", #":\\\/"#),
    ("long texts", "password=", "\"\"\""),
    ("keys that end", "", "-----END PRIVATE KEY----- AbCdEf12\n"), ("names in names", "", "_hash"),
  ]
}
