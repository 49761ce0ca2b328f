import ForgeDCOS

/// Checks for values that break the files into which DC/OS inserts them without escaping. The
/// sources are gen/dcos-config.yaml, gen/dcos-services.yaml and gen/build_deploy/bash.py of
/// dcos/dcos.
extension GenconfReview {
  /// Reports values that pass DC/OS's validation but break the rendering of its templates.
  func generation() -> [GenconfFinding] {
    var findings: [GenconfFinding] = given.keys.sorted().compactMap { name in
      guard let text = given[name], values[name] != nil, !Self.reencodedParameters.contains(name)
      else {
        return nil
      }
      let fails = "DC/OS accepts it but then fails to write its files"
      if text.unicodeScalars.contains(where: { !$0.isASCII }) {
        return finding(
          "generation-fails", name, error: true, "contains a non-ASCII character: \(fails)",
          "use ASCII only")
      }
      let hasInnerNewline = text.dropLast().contains("\n")
      let hasHarmfulFinalNewline = text.hasSuffix("\n") && breaksOnLastNewline(name)
      guard hasInnerNewline || hasHarmfulFinalNewline, !isScalar(text, of: name) else { return nil }
      return finding(
        "generation-fails", name, error: true, "contains a newline: \(fails)",
        "use a single line, with |- or quotes instead of |")
    }
    if values["exhibitor_tls_required"] == "true" {
      findings.append(
        finding(
          "generation-fails", "exhibitor_tls_required", error: true,
          "the open-source edition has no TLS for Exhibitor: it accepts the value and then fails",
          "remove it"))
    }
    return findings
  }

  /// The parameters that DC/OS parses or encodes before it inserts them into a template.
  private static let reencodedParameters: Set<String> = [
    "superuser_service_account_public_key", "rexray_config", "custom_checks", "check_config",
    "no_proxy", "agent_list", "public_agent_list",
  ]

  /// Returns whether the value is an inline detect script written as a quoted YAML scalar. DC/OS
  /// inserts it after `content: `, where a quoted scalar may span lines.
  private func isScalar(_ text: String, of name: String) -> Bool {
    guard DetectScripts.parameters.contains(where: { $0.text == name }),
      text.hasPrefix("'") || text.hasPrefix("\""),
      case .string? = DetectScripts.value(of: Array(text.utf8))
    else { return false }
    return true
  }

  private func breaksOnLastNewline(_ name: String) -> Bool {
    name == "cluster_name" ? version.hasTelegraf : Self.brokenByLastNewline.contains(name)
  }

  private static let brokenByLastNewline: Set<String> = [
    "adminrouter_tls_cipher_suite", "bootstrap_id", "bootstrap_tmp_dir", "bootstrap_url",
    "dcos_cni_data_dir", "dcos_overlay_network6_default_name", "diagnostics_bundles_dir",
    "dcos_ucr_default_bridge_network_name", "exhibitor_admin_password", "intercom_enabled",
    "mesos_container_log_sink", "oauth_auth_host", "platform", "ui_banner", "ui_update_enabled",
    "ui_banner_background_color", "ui_banner_dismissible", "ui_banner_footer_content",
    "ui_banner_foreground_color", "ui_banner_header_content", "ui_banner_header_title",
    "ui_banner_image_path",
  ]

  /// The kinds of file into which DC/OS inserts parameters, with the special characters of each.
  private static let contexts: [(place: String, characters: String, parameters: [String])] = [
    (
      "between quotes in a JSON file", "\"\\\t",
      [
        "platform", "ui_banner_background_color", "ui_banner_foreground_color", "oauth_auth_host",
        "superuser_service_account_uid", "dcos_cni_data_dir", "diagnostics_bundles_dir",
        "dcos_ucr_default_bridge_network_name", "dcos_overlay_network_default_name",
        "dcos_overlay_network6_default_name",
      ]
    ),
    ("between quotes in dcos_install.sh", "\"$`\\", ["mesos_agent_work_dir"]),
    ("into a systemd command line", " \"'\\$%", ["bootstrap_url", "bootstrap_tmp_dir"]),
    (
      "into an environment file", "\\",
      [
        "http_proxy", "https_proxy", "weights", "mesos_master_work_dir", "marathon_java_args",
        "cluster_docker_registry_url", "mesos_seccomp_profile_name", "oauth_issuer_url",
        "oauth_client_id", "oauth_auth_redirector", "exhibitor_address", "aws_region", "s3_bucket",
        "master_external_loadbalancer", "s3_prefix", "exhibitor_fs_config_dir", "dns_search",
        "exhibitor_zk_hosts", "exhibitor_zk_path", "exhibitor_azure_prefix",
      ]
    ),
    ("into a list in a Java properties file", ",\\", ["exhibitor_admin_password"]),
    ("into nginx's configuration", " ;{", ["adminrouter_tls_cipher_suite"]),
    ("between quotes in nginx's configuration", "\"$", ["adminrouter_x_frame_options"]),
  ]

  /// The parameters that DC/OS inserts verbatim as JSON values in ui-config.json.
  private static let json = [
    "ui_banner", "ui_banner_header_title", "ui_banner_header_content", "ui_banner_footer_content",
    "ui_banner_image_path", "ui_banner_dismissible", "intercom_enabled", "ui_update_enabled",
  ]

  /// Warns about values that render without error but corrupt or alter a file on the nodes.
  func templates() -> [GenconfFinding] {
    func used(_ name: String) -> String? {
      values[name] == nil || reported.contains(name) ? nil : given[name]
    }
    func pasted(_ name: String, _ texts: [String], _ place: String, _ characters: String)
      -> GenconfFinding?
    {
      guard let character = texts.joined().first(where: characters.contains) else { return nil }
      let shown = [" ": "a space", "\t": "a tab"][character] ?? String(character)
      return finding(
        "unescaped-value", name,
        "DC/OS inserts the value \(place) without escaping, where \(shown) breaks the syntax",
        "remove that character")
    }
    var findings = Self.contexts.flatMap { place, characters, names in
      names.map { name in used(name).flatMap { pasted(name, [$0], place, characters) } }
    }
    findings.append(pasted("no_proxy", list("no_proxy"), "between quotes", "\"\\"))
    if version.hasTelegraf, let name = used("cluster_name") {
      findings.append(pasted("cluster_name", [name], "between quotes in telegraf.conf", "\"$"))
    }
    for name in Self.json {
      guard let text = used(name), (try? PythonJSON.load(text)) == nil else { continue }
      findings.append(
        finding(
          "unescaped-value", name,
          "DC/OS inserts the value into ui-config.json verbatim, but it is not valid JSON",
          "put strings in double quotes inside single quotes: '\"text\"'"))
    }
    return findings.compactMap(\.self)
  }

  func scripts() -> [GenconfFinding] {
    DetectScripts(given: given).paths.flatMap { parameter, path -> [GenconfFinding] in
      guard let bytes = contents.text(at: path),
        GenconfParameters.known(in: version).contains(where: { $0.name == parameter })
      else { return [] }
      let errors = IPDetectScript.findings(bytes).map {
        finding("ip-detect", parameter, error: true, "\(path): \($0)")
      }
      // Text in a detect script that looks like an unfilled placeholder is only a warning, because
      // it may be part of a message or pattern.
      guard let word = IPDetectScript.placeholder(in: bytes) else { return errors }
      let message = "\(path): \(word) looks like a placeholder"
      return errors + [finding("ip-detect", parameter, message, "replace it with your value")]
    }
  }
}
