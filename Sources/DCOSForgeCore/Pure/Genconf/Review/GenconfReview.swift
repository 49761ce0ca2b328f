import Algorithms
import ForgeConfiguration
import ForgeDCOS
import ForgeModel
import ForgeRedaction
import ForgeSupport

/// A search for problems in a configuration that DC/OS's own validation accepts. The checks are
/// based on how the units and programs in `dcos/dcos` use the values. They never change DC/OS's
/// predicted verdict.
struct GenconfReview {
  let version: DCOSVersion
  /// The DC/OS version that the nodes run before an upgrade.
  let installed: DCOSVersion?
  let document: PythonYAML.Document
  /// The values that the file sets, by parameter.
  let given: [String: String]
  /// The values that DC/OS resolved, by parameter. Empty if the installer would crash.
  let values: [String: String]
  /// The parameters for which DC/OS's own validation already reports errors.
  let reported: Set<String>
  let contents: GenconfContents
  let cluster: ClusterSpec?
  let causes: GenconfCauses
  let isSSH: Bool

  static let maximumFindingsPerID = 100

  func findings() -> [GenconfFinding] {
    let all =
      keys() + notationFindings() + cloud() + durations() + names() + bootstrap() + masters()
      + resolvers() + urls() + proxies() + zooKeeperFindings() + overlaps() + importedOverlaps()
      + vacantAddresses() + services() + credentials() + generation() + templates() + scripts()
      + staleValueFindings()
    var counts: [String: Int] = [:]
    let shown = all.filter { finding in
      counts[finding.id, default: 0] += 1
      return counts[finding.id, default: 0] <= Self.maximumFindingsPerID
    }
    let more = counts.filter { $0.value > Self.maximumFindingsPerID }.sorted { $0.key < $1.key }
    return shown
      + more.map { id, count in
        GenconfFinding(
          id: id, severity: .warning,
          message: "\(count - Self.maximumFindingsPerID) more of this kind",
          fix: "fix these first", source: .dcosforge)
      }
  }

  func finding(
    _ id: String, _ parameter: String, item: String? = nil, error: Bool = false,
    _ message: String, _ fix: String = ""
  ) -> GenconfFinding {
    GenconfFinding(
      id: id, severity: error ? .error : .warning, parameter: parameter,
      position: item.map { document.place(of: $0, in: parameter) }
        ?? document.place(of: parameter), message: message, fix: fix, source: .dcosforge)
  }

  func list(_ name: String) -> [String] {
    guard !reported.contains(name), let text = values[name] ?? given[name] else { return [] }
    return (try? GenconfRule.texts(text)) ?? []
  }

  static let maximumSuggestions = 50

  // MARK: Keys

  private func keys() -> [GenconfFinding] {
    var findings = document.repeated.map { name, position in
      var repeated = finding(
        "repeated-key", name, "set more than once; the last value wins", "keep only one")
      repeated.position = position
      return repeated
    }
    let known = GenconfParameters.known(in: version).map(\.name)
    let isKnown = Set(known)
    var unknowns = 0
    let installers = isSSH ? [] : installerKeys()
    if !installers.isEmpty { findings.append(installer(of: installers)) }
    for name in given.keys.sorted() where !installers.contains(name) {
      if !isKnown.contains(name) {
        unknowns += 1
        let candidates = unknowns <= Self.maximumSuggestions ? known : []
        findings.append(unknown(name, among: candidates))
      } else if reported.isEmpty, !values.isEmpty, values[name] == nil {
        let remedy = causes.remedy(for: name)
        findings.append(
          finding(
            "unused-parameter", name, "has no effect with the current settings",
            remedy.isEmpty ? "remove it" : "remove it, or set \(remedy)"))
      } else if Self.internals.contains(name), !reported.contains(name) {
        findings.append(
          finding("internal-parameter", name, "internal to DC/OS", "remove it"))
      }
    }
    return findings
  }

  private func installerKeys() -> [String] {
    (GenconfParameters.sshInstaller.map(\.name) + ["extra_ssh_options"])
      .filter { given[$0] != nil }.sorted { one, other in
        switch (document.keys[one], document.keys[other]) {
        case (let first?, let second?): first < second
        default: one < other
        }
      }
  }

  /// Returns one finding for all keys of DC/OS's SSH installer, because they share one cause.
  private func installer(of names: [String]) -> GenconfFinding {
    let others = names.dropFirst().joined(separator: ", ")
    return finding(
      "ssh-installer", names[0],
      (others.isEmpty ? "" : "like \(others), ")
        + "read only by DC/OS's own SSH installer (up to 1.13), which dcosforge does not use",
      "remove \(others.isEmpty ? "it" : "them"): the cluster file defines the nodes and SSH access")
  }

  private static let internals: Set<String> = [
    "bootstrap_id", "bootstrap_variant", "zk_client_port", "check_config", "dns_bind_ip_reserved",
    "ip_detect_contents", "ip_detect_public_contents", "ip6_detect_contents",
    "dcos_overlay_network_json", "_superuser_service_account_public_key_json",
  ]

  /// Advice for the keys that DC/OS documents but the open-source edition ignores.
  private static let documented: [String: String] = [
    "log_directory": "", "cosmos_config": "", "security": "enterprise only",
    "network_cni_root_dir_persist": "use mesos_cni_root_dir_persist instead",
    "superuser_username": "enterprise only", "superuser_password_hash": "enterprise only",
    "ca_certificate_path": "enterprise only", "ca_certificate_key_path": "enterprise only",
    "ca_certificate_chain_path": "enterprise only", "zk_super_credentials": "enterprise only",
    "zk_master_credentials": "enterprise only", "zk_agent_credentials": "enterprise only",
    "bouncer_expiration_auth_token_days": "enterprise only",
    "dcos_audit_logging": "enterprise only", "adminrouter_auth_cache_enabled": "enterprise only",
    "feature_dcos_storage_enabled": "enterprise only", "iam_ldap_sync_interval": "enterprise only",
    "permissions_cache_ttl_seconds": "enterprise only",
    "external_certificate_validity_days": "enterprise only", "customer_key": "no longer read",
  ]

  /// The current names for keys of DC/OS's web installer, which last shipped in DC/OS 1.10.
  private static let renamed = [
    "ip_detect_path": "ip_detect_filename", "ip_detect_public_path": "ip_detect_public_filename",
  ]

  private func unknown(_ name: String, among known: [String]) -> GenconfFinding {
    if let note = Self.documented[name] {
      return finding(
        "ignored-parameter", name, "documented, but DC/OS \(version) does not read it",
        note.isEmpty ? "remove it" : note)
    }
    if let installed, GenconfParameters.known(in: installed).contains(where: { $0.name == name }) {
      return finding(
        "no-longer-read", name,
        "DC/OS \(installed) reads it, DC/OS \(version) silently ignores it",
        nearest(to: name, among: known).map { "remove it; \($0) may be what you need" }
          ?? "remove it")
    }
    if let other = GenconfParameters.named(name) {
      return finding(
        "other-release", name, "not supported by DC/OS \(version) (versions: \(other.span))",
        "remove it")
    }
    let near = Self.renamed[name] ?? nearest(to: name, among: known)
    return finding(
      "unknown-parameter", name, "unknown parameter; DC/OS silently ignores it",
      near.map { "did you mean \($0)?" } ?? "remove it")
  }

  /// Warns about unquoted values that YAML 1.1 does not read as written, such as octal numbers.
  private func notationFindings() -> [GenconfFinding] {
    document.nodes.keys.sorted().compactMap { name in
      guard case .scalar(let written, .plain)? = document.nodes[name]?.content,
        let text = given[name], text != written
      else { return nil }
      if ["true", "false"].contains(text) {
        guard GenconfParameters.named(name)?.kind != .boolean,
          !["true", "false"].contains(written.lowercased())
        else { return nil }
      }
      guard Redaction().text("\(name): \(written)") == "\(name): \(written)" else {
        return finding("yaml-notation", name, "YAML does not read the value as written", "quote it")
      }
      return finding(
        "yaml-notation", name, "\(written.excerpt) is read as \(text.excerpt)",
        "quote it to keep it as a string, or write \(text.excerpt)")
    }
  }

  // MARK: Values

  /// Reports an empty AWS or Azure key for Exhibitor, which newer DC/OS versions accept.
  private func cloud() -> [GenconfFinding] {
    let needed = [
      ("exhibitor_azure_account_key", values["exhibitor_storage_backend"] == "azure"),
      ("aws_secret_access_key", values["exhibitor_explicit_keys"] == "true"),
    ]
    return needed.compactMap { name, isNeeded in
      guard isNeeded, values[name] == "" else { return nil }
      return finding(
        "empty-key", name, error: true, "empty, so Exhibitor cannot store anything",
        "set the storage backend's key")
    }
  }

  private func durations() -> [GenconfFinding] {
    let units = ["ns", "us", "ms", "secs", "mins", "hrs", "days", "weeks"]
    return ["docker_remove_delay", "docker_stop_timeout", "gc_delay", "mesos_recovery_timeout"]
      .compactMap { name in
        guard let text = given[name], !reported.contains(name) else { return nil }
        let number = text.prefix { $0.isASCII && ($0.isNumber || $0 == ".") }
        // Trailing whitespace after the duration's unit is ignored, because systemd strips it
        // from a value.
        let unit = String(text.dropFirst(number.count).trimmingSuffix(while: \.isWhitespace))
        guard Double(number) == nil || !units.contains(unit) else { return nil }
        return finding(
          "bad-duration", name, error: true,
          "\(text.excerpt) is not a valid Mesos duration; Mesos will fail to start",
          "use a number followed by \(units.joined(separator: ", ")), without a space")
      }
  }

  /// Reports invalid values that DC/OS does not check, such as an unknown log sink.
  private func names() -> [GenconfFinding] {
    let isFluent = GenconfSpan.v1_13.contains(version)
    let sinks =
      ["journald", "logrotate", "journald+logrotate"]
      + (isFluent ? ["fluentbit", "fluentbit+logrotate"] : [])
    let choices = [
      ("mesos_container_log_sink", "unknown-log-sink", sinks, true),
      ("rexray_config_preset", "unknown-rexray-preset", ["", "aws"], false),
      (
        "marathon_gpu_scheduling_behavior", "unknown-gpu-behavior",
        ["restricted", "unrestricted", ""]
          + (GenconfSpan.v2_2.contains(version) ? [] : ["undefined"]), true
      ),
    ]
    var findings = choices.compactMap { name, id, allowed, isError -> GenconfFinding? in
      guard let text = given[name], values[name] != nil, !allowed.contains(text) else { return nil }
      return finding(
        id, name, error: isError, "\(text.excerpt) is not a value that DC/OS supports",
        "use one of \(allowed.filter { !$0.isEmpty }.joined(separator: ", "))")
    }
    if let text = given["cluster_name"], let fault = Self.fault(ofClusterName: text) {
      findings.append(
        finding(
          "odd-cluster-name", "cluster_name", fault,
          text.isEmpty ? "give the cluster a name" : "remove those characters"))
    }
    if values["calico_vxlan_vni"].flatMap(PythonText.integer) == 1024 {
      findings.append(
        finding(
          "vxlan-clash", "calico_vxlan_vni", error: true, "VNI 1024 is already used by the overlay",
          "choose another VNI"))
    }
    return findings
  }

  /// Describes how the cluster name would be altered in an environment file, or returns nil if it
  /// stays intact.
  ///
  /// The name becomes MESOS_CLUSTER in /opt/mesosphere/etc/mesos-master-provider
  /// (gen/dcos-config.yaml of dcos/dcos). According to EnvironmentFile in systemd.exec(5),
  /// surrounding whitespace and quotes are stripped, and a backslash escapes the next character.
  /// The installer has no locale, so it writes only ASCII.
  private static func fault(ofClusterName text: String) -> String? {
    let lost = "DC/OS stores the name in an environment file, where"
    if text.isEmpty { return "empty" }
    if text.hasPrefix(" ") || text.hasSuffix(" ") {
      return "\(lost) leading and trailing spaces are lost"
    }
    if text.hasPrefix("'") || text.hasPrefix("\"") {
      return "\(lost) a leading quote is lost"
    }
    if text.contains("\\") { return "\(lost) a backslash is lost" }
    let isPlain = text.unicodeScalars.allSatisfy { $0 == "\n" || ("\u{20}"..."~").contains($0) }
    return isPlain
      ? nil : "\(text.excerpt) has characters that the installer cannot write to its files"
  }

  private func services() -> [GenconfFinding] {
    var findings = login()
    if values["telemetry_enabled"] == "true" {
      findings.append(
        finding(
          "dead-telemetry", "telemetry_enabled",
          "usage data is sent to a service that no longer exists",
          "set telemetry_enabled: 'false'"))
    }
    return findings
  }

  private func login() -> [GenconfFinding] {
    guard values["oauth_enabled"] == "true" else { return [] }
    let keys = ["oauth_issuer_url", "oauth_auth_redirector", "oauth_auth_host"]
    let gone = keys.filter { name in
      ["dcos.auth0.com", "auth.dcos.io"].contains { values[name]?.contains($0) == true }
    }
    guard !gone.isEmpty else { return [] }
    let names = gone.joined(separator: ", ")
    let isPartly = gone.count < keys.count
    let place = (["oauth_enabled"] + keys).first { document.keys[$0] != nil } ?? "oauth_enabled"
    return [
      finding(
        "dead-login", place,
        "login uses a provider that no longer exists\(isPartly ? " (\(names))" : ""); "
          + (version.hasBouncer
            ? "only local users and service accounts can log in" : "nobody can log in"),
        (version.hasBouncer ? "create a local user, or " : "")
          + "configure your own provider in \(names); oauth_enabled: 'false' turns authentication "
          + "off, so anyone who can reach a master can run tasks")
    ]
  }

  /// Warns about Docker credentials that Mesos ignores because they are not enabled
  /// (`MESOS_DOCKER_CONFIG` in gen/dcos-config.yaml). Credentials that are written to
  /// /etc/mesosphere get no warning, because other programs may use them.
  private func credentials() -> [GenconfFinding] {
    let name = "cluster_docker_credentials"
    guard let text = values[name], given[name] != nil, text != "{}",
      values["cluster_docker_credentials_enabled"] == "false",
      values["cluster_docker_credentials_dcos_owned"] == "true"
    else { return [] }
    return [
      finding(
        "unused-parameter", name, "the credentials are not enabled, so Mesos does not use them",
        "set cluster_docker_credentials_enabled: 'true'")
    ]
  }
}
