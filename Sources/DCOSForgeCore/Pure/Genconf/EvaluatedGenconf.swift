import ForgeConfiguration
package import ForgeModel

/// A genconf directory validated by DC/OS's checks and dcosforge's, before anything is created.
package struct EvaluatedGenconf: Sendable {
  /// The result, whose findings point into the file as the operator wrote it.
  package let evaluation: GenconfEvaluation
  /// The configuration that the installer receives, or nil if validated without a cluster.
  package let filled: FilledGenconf?

  /// Validates the directory after adding the parameters that follow from the cluster file.
  /// `contents` are the files next to `config`, and `installed` is the version before an upgrade.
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

  package init(
    config: [UInt8], file: String, contents: GenconfContents, version: DCOSVersion,
    installed: DCOSVersion? = nil, silenced: Set<String> = []
  ) {
    evaluation = GenconfEvaluator(version: version, installed: installed).evaluate(
      config: config, file: file, files: contents, silenced: silenced
    ).redacted(of: config)
    filled = nil
  }

  package func findings(of config: [UInt8], _ version: DCOSVersion) -> [Finding] {
    SourceText(config).quote(
      in: evaluation.findings.map { finding in
        let prefix = finding.source == .dcos ? "DC/OS \(version) rejects " : ""
        let subject = finding.parameter.isEmpty ? "the file" : finding.parameter
        return Finding(
          id: finding.id, severity: finding.severity, "\(prefix)\(subject): \(finding.message)",
          hint: finding.fix, at: finding.position)
      })
  }
}

extension GenconfEvaluation {
  /// Returns the evaluation without secrets, with a hint if an invisible character broke the YAML.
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
