package import ForgeModel

extension ForgeError {
  /// This copy of the error has the secrets removed from its subject, observed output and findings.
  package var redacted: ForgeError {
    let redaction = Redaction()
    var error = self
    error.subject = redaction.text(subject)
    error.observed = redaction.text(observed)
    for index in findings.indices {
      error.findings[index].detail = redaction.text(findings[index].detail)
    }
    return error
  }
}
