import Testing

@testable import ForgeDCOS
@testable import ForgeGenconf
@testable import ForgeModel

/// Tests of how a changed DC/OS parameter is classified for a running cluster.
@Suite struct ParameterChangeTests {
  @Test(arguments: [
    "dns_search", "docker_remove_delay", "gc_delay", "resolvers", "telemetry_enabled", "use_proxy",
    "http_proxy", "https_proxy", "no_proxy", "enable_mesos_input_plugin",
  ])
  func parametersThatDCOSDocumentsAsChangeableAreClassifiedAsDocumented(_ name: String) {
    #expect(ParameterChange.of(name) == .documented)
  }

  /// Each phrase must appear in the explanation of why changing the parameter is risky.
  @Test(arguments: [
    ("docker_stop_timeout", "when it starts"), ("ui_banner", "when it starts"),
    ("mesos_max_completed_frameworks", "when it starts"), ("oauth_client_id", "log in again"),
    ("oauth_enabled", "authentication off"), ("adminrouter_auth_enabled", "authentication off"),
    ("adminrouter_tls_1_2_enabled", "when it starts"),
    ("exhibitor_admin_password", "when it starts"), ("cluster_name", "different cluster name"),
    ("bootstrap_url", "old address"), ("genconf/ip-detect", "same address"),
    ("genconf/check_bins/disk.sh", "when it starts"), ("dcos_l4lb_enable_ipv6", "old network"),
    ("dcos_overlay_mtu", "old network"), ("dcos_overlay_network", "overlays only"),
    ("calico_vxlan_port", "old network"), ("mesos_seccomp_enabled", "old setting"),
    ("installer", "different installer"), ("genconf/own-file", "does not know"),
  ])
  func riskyParameterChangeIsClassifiedWithItsReason(_ name: String, because words: String) throws {
    guard case .risky(let reason) = ParameterChange.of(name) else {
      Issue.record("\(name): \(ParameterChange.of(name))")
      return
    }
    #expect(reason.contains(words))
  }

  @Test(arguments: [
    ("ssh_user", "SSH installer"), ("agent_list", "SSH installer"),
    ("process_timeout", "SSH installer"), ("bootstrap_tmp_dir", "installation"),
    ("cluster_docker_credentials_write_to_etc", "installation"), ("weights", "/weights"),
    ("license_key_contents", "open-source"),
  ])
  func changeToAnInstallTimeParameterIsClassifiedAsAffectingOnlyNewNodes(
    _ name: String, because words: String
  ) {
    guard case .newNodesOnly(let reason) = ParameterChange.of(name) else {
      Issue.record("\(name): \(ParameterChange.of(name))")
      return
    }
    #expect(reason.contains(words))
  }

  @Test(arguments: [
    ("master_list", "quorum"), ("num_masters", "quorum"), ("master_discovery", "quorum"),
    ("exhibitor_address", "quorum"), ("zk_client_port", "quorum"),
    ("exhibitor_storage_backend", "different location"),
    ("exhibitor_zk_path", "different location"),
    ("exhibitor_fs_config_dir", "different location"), ("mesos_master_work_dir", "registry"),
    ("mesos_agent_work_dir", "tasks"), ("provider", "packages"),
  ])
  func forbiddenParameterChangeIsClassifiedWithItsReason(_ name: String, because words: String) {
    guard case .forbidden(let reason) = ParameterChange.of(name) else {
      Issue.record("\(name): \(ParameterChange.of(name))")
      return
    }
    #expect(reason.contains(words))
  }

  /// Computed parameters need no classification, because the installer lets nobody set them.
  @Test func everyParameterThatOperatorsCanSetIsClassifiedByItsEffectOnARunningCluster() {
    let undecided = GenconfParameters.all.filter { parameter in
      !DCOSVersion.newest.allSatisfy {
        !parameter.span.contains($0) || parameter.isFixed(in: $0)
      } && ParameterChange.of(parameter.name) == .unknown
    }
    #expect(undecided.map(\.name) == [])
  }

  /// A row whose name matches no parameter would silently have no effect.
  @Test func tableOfParameterChangeEffectsNamesOnlyKnownDCOSParameters() {
    let known = GenconfParameters.all.map(\.name) + ["installer"]
    for name in ParameterChange.rows.flatMap(\.names) where !name.hasPrefix("genconf/") {
      let row = ParameterChange.Row(.documented, name)
      #expect(known.contains(where: row.covers), "\(name)")
    }
  }
}
