import ArgumentParser

struct SecretOptions: ParsableArguments {
  @Flag(help: "Print passwords and other secrets instead of [redacted].")
  var showSecrets = false
}
