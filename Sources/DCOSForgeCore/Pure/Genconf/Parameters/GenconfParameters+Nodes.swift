/// The parameters for login and the UI, Docker, Mesos, Marathon, Metronome and node checks.
extension GenconfParameters {
  static let interface: [Row] = [
    Row(
      "oauth_enabled", .boolean, .preset("true"),
      .when("custom_auth", is: "false", and: "oauth_available", is: "true"), rule: .boolean,
      "login through an external provider",
      "the default provider no longer exists; false turns authentication off, so anyone who can "
        + "reach a master can run tasks"),
    Row(
      "oauth_available", .boolean, .preset("true"), .when("custom_auth", is: "false"),
      rule: .boolean, "whether login is available at all"),
    Row(
      "oauth_issuer_url", .text, .preset("https://dcos.auth0.com/"),
      "the provider's token issuer URL"),
    Row(
      "oauth_client_id", .text, .preset("3yF5TOSzdlI45Q1xspxzeoGBe9fNxm9m"),
      "the OAuth client ID"),
    Row(
      "oauth_auth_redirector", .text, .preset("https://auth.dcos.io"), "the provider's redirector"),
    Row(
      "oauth_auth_host", .text, .preset("https://dcos.auth0.com"),
      .when("custom_auth", is: "false", and: "oauth_available", is: "true"), "the provider's host"),
    Row(
      "adminrouter_auth_enabled", .boolean, .computed(.copy(of: "oauth_enabled")),
      "whether Admin Router requires a login",
      "leave it unset: it follows oauth_enabled; false turns authentication off"),
    Row(
      "auth_cookie_secure_flag", .boolean, .preset("false"),
      .varying([(.before(.v1_13), .indirectly), (.all, .always)]), rule: boolean(in: .v1_13),
      "whether the login cookie is sent over HTTPS only"),
    Row(
      "telemetry_enabled", .boolean, .preset("true"), rule: .boolean,
      "whether usage data is sent to the vendor",
      "set false: the telemetry service no longer exists"),
    Row(
      "intercom_enabled", .boolean, .preset("true"), in: .v1_12,
      "the vendor's support chat in the UI",
      "set false"),
    Row(
      "ui_update_enabled", .boolean, .preset("true"), in: .v1_13,
      "whether the UI offers to update itself", "set false: updates are no longer published"),
    Row("ui_tracking", .boolean, .preset("true"), .indirectly, "not used"),
    Row("ui_banner", .boolean, .preset("false"), "a banner in the UI"),
    Row("ui_banner_background_color", .text, .preset("#1E232F"), "the banner's background color"),
    Row("ui_banner_foreground_color", .text, .preset("#FFFFFF"), "the banner's text color"),
    Row(
      "ui_banner_header_title", .text, .preset("null"), "the banner's title",
      "a JSON string, including its double quotes"),
    Row(
      "ui_banner_header_content", .text, .preset("null"), "the banner's header",
      "a JSON string, including its double quotes"),
    Row(
      "ui_banner_footer_content", .text, .preset("null"), "the banner's footer",
      "a JSON string, including its double quotes"),
    Row(
      "ui_banner_image_path", .text, .preset("null"), "the banner's image",
      "a JSON string, including its double quotes"
    ),
    Row(
      "ui_banner_dismissible", .text, .preset("null"), "whether the banner can be dismissed",
      "true, false or null in JSON"),
    Row(
      "superuser_service_account_uid", .text, .preset(""), in: .v1_13,
      "the superuser service account, for automation"),
    Row(
      "superuser_service_account_public_key", .text, .preset(""), .indirectly, in: .v1_13,
      "the superuser service account's RSA public key in PEM format",
      "set both the uid and the key, or neither"),
  ]

  static let docker: [Row] = [
    Row(
      "docker_remove_delay", .duration, .preset("1hrs"), "how long exited containers are kept",
      "a number followed by secs, mins, hrs, days or weeks; the agent does not start with "
        + "anything else"
    ),
    Row(
      "docker_stop_timeout", .duration, .preset("20secs"), "how long a container may take to stop",
      "a number followed by secs, mins, hrs, days or weeks; the agent does not start with "
        + "anything else"
    ),
    Row(
      "dcos_remove_dockercfg_enable", .boolean, .preset("false"), rule: .boolean,
      "whether .dockercfg is removed from sandboxes"),
    Row(
      "cluster_docker_credentials", .dictionary, .preset("{}"),
      .when([
        [GenconfSwitch(name: "cluster_docker_credentials_dcos_owned", value: "true")],
        [
          GenconfSwitch(name: "cluster_docker_credentials_dcos_owned", value: "false"),
          GenconfSwitch(name: "cluster_docker_credentials_write_to_etc", value: "true"),
        ],
      ]), rule: .dictionary, "Docker's config.json for all agents"),
    Row(
      "cluster_docker_credentials_dcos_owned", .boolean, .computed(credentialsOwnerFormula),
      rule: .boolean, "whether DC/OS keeps the credentials in its own directory"),
    Row(
      "cluster_docker_credentials_enabled", .boolean, .preset("false"), rule: .boolean,
      "whether Mesos uses the credentials"),
    Row(
      "cluster_docker_credentials_write_to_etc", .boolean, .preset("false"),
      .when("cluster_docker_credentials_dcos_owned", is: "false"), rule: .boolean,
      "whether the credentials are written to /etc/mesosphere"),
    Row(
      "cluster_docker_registry_url", .text, .preset(""),
      .when("cluster_docker_registry_enabled", is: "true"),
      "the default Docker registry"),
    Row(
      "rexray_config", .dictionary,
      .fixedIf(
        "rexray_config_preset", is: "aws", GenconfFormula([]) { (_) throws(GenconfError) in "{}" },
        .preset("{}")), .indirectly, rule: .dictionary,
      "REX-Ray's configuration for external volumes"),
    Row(
      "rexray_config_preset", .text, .preset(""), .indirectly, "a preset REX-Ray configuration",
      "aws, or leave it unset; anything else is ignored"),
  ]

  static let mesos: [Row] = [
    Row(
      "gc_delay", .duration, .preset("2days"), "how long sandboxes of completed tasks are kept",
      "a number followed by secs, mins, hrs, days or weeks; the agent does not start with "
        + "anything else"
    ),
    Row(
      "mesos_recovery_timeout", .duration, .preset("24hrs"), rule: .recoveryTimeout,
      "how long an agent waits for its executors after a restart"),
    Row(
      "mesos_log_retention_mb", .integer, .preset("4000"), .indirectly, rule: .logRetention,
      "how much Mesos log data is kept, in MB"),
    Row(
      "mesos_container_log_sink", .text,
      .varying([(.v1_13, .preset("fluentbit+logrotate")), (.all, .preset("logrotate"))]),
      "where tasks' output goes",
      "journald, logrotate, journald+logrotate; since 1.13 also fluentbit and fluentbit+logrotate"
    ),
    Row(
      "mesos_max_completed_tasks_per_framework", .integer,
      .varying([(.v2_1, .preset("100")), (.all, .preset(""))]),
      .varying([
        (.v2_1, .always), (.all, .when("has_mesos_max_completed_tasks_per_framework", is: "true")),
      ]), rule: integerFrom21, "how many completed tasks the master keeps per framework"),
    Row(
      "mesos_max_completed_frameworks", .integer, .preset("10"), in: .v2_1, rule: .anyInteger,
      "how many completed frameworks the master keeps"),
    Row(
      "mesos_logrotate_file_size_mb", .integer, .preset("2"), in: .v2_1, rule: .anyInteger,
      "the size at which a task's output is rotated, in MB"),
    Row(
      "mesos_master_work_dir", .path, .preset("/var/lib/dcos/mesos/master"), rule: .absolutePath,
      "the master's work directory"),
    Row(
      "mesos_agent_work_dir", .path, .preset("/var/lib/mesos/slave"), rule: .absolutePath,
      "the agent's work directory"),
    Row(
      "enable_gpu_isolation", .boolean, .preset("true"), .indirectly, rule: .boolean,
      "whether tasks can request GPUs"),
    Row(
      "gpus_are_scarce", .boolean, .preset("true"), rule: .boolean,
      "whether GPU agents are reserved for GPU tasks"),
    Row(
      "log_offers", .boolean, .preset("true"), in: .v1_12, rule: .boolean,
      "whether the master logs offers"),
    Row(
      "mesos_cni_root_dir_persist", .boolean, .preset("false"), in: .backported9, rule: .boolean,
      "whether network state survives a reboot",
      "the DC/OS documentation calls it network_cni_root_dir_persist, which DC/OS ignores"),
    Row(
      "mesos_seccomp_enabled", .boolean,
      .varying([(.v2_0, .preset("true")), (.all, .preset("false"))]), .indirectly, in: .v1_13,
      rule: .boolean, "whether system calls of tasks are filtered"),
    Row(
      "mesos_seccomp_profile_name", .text,
      .varying([(.v2_0, .preset("default.json")), (.all, .preset(""))]),
      .when("has_mesos_seccomp_profile_name", is: "true"), in: .v1_13, "the seccomp profile"),
    Row(
      "mesos_docker_volume_chown", .boolean, .preset("false"), in: .v2_0, rule: .boolean,
      "whether Docker volumes are chowned to the task's user"),
    Row(
      "mesos_disallow_sharing_agent_ipc_namespace", .boolean, .preset("false"), in: .v2_0,
      rule: .boolean, "whether tasks have their own IPC namespace"),
    Row(
      "mesos_default_container_shm_size", .text, .preset(""),
      .when("has_mesos_default_container_shm_size", is: "true"), in: .v2_0,
      rule: GenconfRule("empty, or a whole number followed by B, KB, MB, GB or TB") {
        (_, _) throws(GenconfError) in
      }, "the size of /dev/shm"),
    Row(
      "mesos_cgroups_enable_cfs", .boolean, .preset("true"), in: .v2_1, rule: .boolean,
      "whether CPU shares are hard limits"),
    Row(
      "mesos_http_executor_domain_sockets", .boolean, .preset("true"), in: .v2_1, rule: .boolean,
      "whether executors talk over Unix sockets"),
    Row(
      "enable_mesos_input_plugin", .boolean,
      .varying([(.v1_13, .preset("true")), (.all, .preset("false"))]), in: .v1_12_2, rule: .boolean,
      "whether telegraf reads Mesos's metrics"),
    Row(
      "enable_mesos_ipv6_discovery", .boolean, .preset("false"), in: .v1_12, rule: .boolean,
      "whether Mesos discovers its IPv6 address", "requires ip6_detect_filename"),
    Row(
      "diagnostics_bundles_dir", .path, .preset("/var/lib/dcos/dcos-diagnostics/diag-bundles"),
      in: .v1_11_9, rule: .absolutePath, "the directory for diagnostics bundles"),
  ]

  static let schedulers: [Row] = [
    Row(
      "marathon_java_args", .text, .preset(""), in: .v1_11_4,
      "additional arguments for Marathon's JVM"),
    Row(
      "marathon_gpu_scheduling_behavior", .text, .preset("restricted"),
      .when("has_marathon_gpu_scheduling_behavior", is: "true"), in: .v1_13,
      "which tasks Marathon places on GPU agents",
      "restricted, unrestricted or empty; DC/OS does not check it"),
    Row(
      "metronome_gpu_scheduling_behavior", .text, .preset("restricted"),
      .when("has_metronome_gpu_scheduling_behavior", is: "true"), in: .v1_13,
      rule: .choice("restricted", "unrestricted", ""), "which jobs Metronome places on GPU agents"),
    Row(
      "marathon_new_group_enforce_role", .text, .preset("top"),
      .when("has_marathon_new_group_enforce_role", is: "true"), in: .v2_0,
      rule: .choice("top", "off", ""), "whether new groups get their own Mesos role"),
    Row(
      "zk_client_port", .integer, .preset("2181"), .indirectly, in: .v2_1, "ZooKeeper's port",
      "leave it unset"),
  ]

  static let checks: [Row] = [
    Row(
      "custom_checks", .dictionary, .preset("{}"), .indirectly, rule: .checks,
      "custom checks, run alongside the built-in ones"),
    Row(
      "check_config", .dictionary, .computed(checkFormula), .indirectly, rule: .checks,
      "the built-in DC/OS checks", "leave it unset and use custom_checks"),
  ]

  /// Returns a rule that requires a Boolean only in `span`. Older DC/OS versions accept any value.
  private static func boolean(in span: GenconfSpan) -> GenconfRule {
    GenconfRule("true or false") { (value, setting) throws(GenconfError) in
      if span.contains(setting.version) { try GenconfRule.boolean.check(value, setting) }
    }
  }

  /// The integer rule since 2.1. Earlier versions check the value, if set, in a cross-parameter
  /// rule.
  private static let integerFrom21 = GenconfRule("a whole number") {
    (value, setting) throws(GenconfError) in
    if GenconfSpan.v2_1.contains(setting.version) {
      try GenconfRule.anyInteger.check(value, setting)
    }
  }
}
