import ForgeConfiguration
package import ForgeModel

/// Validates a genconf directory before anything is created, combining DC/OS's own checks with
/// those of dcosforge.
package struct EvaluatedGenconf: Sendable {
  /// This is the result of validating the DC/OS configuration. Its findings point into the file as
  /// the operator wrote it, before dcosforge added any parameters.
  package let evaluation: GenconfEvaluation
  /// This is the configuration that the installer receives, including the parameters that dcosforge
  /// adds. It is nil if the directory was validated without a cluster.
  package let filled: FilledGenconf?

  /// Validates the genconf directory of a planned cluster, after adding the parameters that follow
  /// from the cluster file, such as `master_list`. `config` and `file` are the operator's
  /// configuration and its file name, and `contents` are the files next to it. `installed` is the
  /// DC/OS version that the nodes run before an upgrade.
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

  /// Validates a genconf directory for a DC/OS version, without a cluster.
  package init(
    config: [UInt8], file: String, contents: GenconfContents, version: DCOSVersion,
    installed: DCOSVersion? = nil, silenced: Set<String> = []
  ) {
    evaluation = GenconfEvaluator(version: version, installed: installed).evaluate(
      config: config, file: file, files: contents, silenced: silenced
    ).redacted(of: config)
    filled = nil
  }

  /// Returns the findings with the source lines of the operator's file. A finding from DC/OS's own
  /// validation says so in its message.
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
  /// Returns the evaluation with the file's secrets removed from its messages. It also adds a hint
  /// if an invisible character explains a YAML error.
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
