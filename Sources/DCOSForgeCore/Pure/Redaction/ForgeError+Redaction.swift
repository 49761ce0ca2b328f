package import ForgeModel

extension ForgeError {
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
