import ForgeConfiguration
package import ForgeModel

/// What is to be said of a genconf folder before anything is made: DC/OS's answer and this tool's
/// own.
package struct EvaluatedGenconf: Sendable {
  /// The evaluation; positions lead into the operator's file.
  package let evaluation: GenconfEvaluation
  /// What the installer gets.
  package let filled: FilledGenconf?

  /// Reviews the folder of a planned cluster: what follows from its nodes is filled in first.
  ///
  /// `config` and `file` are the operator's configuration and its name, `contents` the files beside
  /// it. `installed` is the release that the nodes have, before an upgrade.
  package init(
    config: [UInt8], file: String, contents: GenconfContents, for cluster: ClusterSpec,
    installed: DCOSVersion? = nil, silenced: Set<String> = []
  ) {
    let filled = FilledGenconf(config: config, file: file, cluster: cluster)
    let evaluation = GenconfEvaluator(version: cluster.dcos.version, installed: installed)
      .evaluate(
        config: filled.config, file: file, files: contents, cluster: cluster, silenced: silenced,
        written: config)
    self.evaluation = evaluation.redacted(of: config)
    self.filled = filled
  }

  /// Reviews a folder by itself, for a release.
  package init(
    config: [UInt8], file: String, contents: GenconfContents, version: DCOSVersion,
    installed: DCOSVersion? = nil, silenced: Set<String> = []
  ) {
    evaluation = GenconfEvaluator(version: version, installed: installed).evaluate(
      config: config, file: file, files: contents, silenced: silenced
    ).redacted(of: config)
    filled = nil
  }

  /// The findings with the lines of the operator's file; DC/OS's own say so.
  package func findings(of config: [UInt8], _ version: DCOSVersion) -> [Finding] {
    SourceText(config).quote(
      in: evaluation.findings.map { finding in
        let speaker = finding.source == .dcos ? "DC/OS \(version) rejects " : ""
        let subject = finding.parameter.isEmpty ? "the file" : finding.parameter
        return Finding(
          id: finding.id, severity: finding.severity, "\(speaker)\(subject): \(finding.message)",
          hint: finding.fix, at: finding.position)
      })
  }
}

extension GenconfEvaluation {
  /// The evaluation without the secrets of the file in its messages, and with the hidden characters
  /// that explain an error.
  fileprivate func redacted(of config: [UInt8]) -> GenconfEvaluation {
    let source = SourceText(config)
    let secrets = source.secrets(for: findings.compactMap(\.position))
    var evaluation = self
    evaluation.findings = findings.map { finding in
      var finding = finding
      finding.message = secrets.removed(from: finding.message, at: finding.position)
      finding.fix = secrets.removed(from: finding.fix, at: finding.position)
      if finding.id == "invalid-yaml", finding.fix.isEmpty {
        finding.fix =
          finding.position.flatMap { source.hiddenCharacter(near: $0, orBefore: true) } ?? ""
      }
      return finding
    }
    return evaluation
  }
}
