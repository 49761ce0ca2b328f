/// The effect of changing each parameter. The first matching row wins.
///
/// The documented changes come from "Modifying DC/OS configuration" on DC/OS's "Patching" page. The
/// rest comes from `gen/dcos-config.yaml`, `gen/cloud-config.yaml` and `gen/dcos-services.yaml` at
/// the tags 1.11.2, 1.13.9 and 2.2.1 of `dcos/dcos`, and from the services that read the rendered
/// files.
extension ParameterChange {
  static let rows = documentedRows + riskyRows + networkRows + newNodeRows + forbiddenRows

  private static let documentedRows = [
    Row(
      .documented, "dns_search", "docker_remove_delay", "enable_mesos_input_plugin", "gc_delay",
      "http_proxy", "https_proxy", "no_proxy", "resolvers", "telemetry_enabled", "use_proxy")
  ]

  private static let riskyRows = [
    Row(
      .risky(
        "false turns authentication off, so anyone who can reach a master can run tasks; with "
          + "true, all users must log in again"),
      "adminrouter_auth_enabled", "oauth_enabled"),
    Row(.risky("all users must log in again"), "oauth_*"),
    Row(
      .risky("the service reads it when it starts, but DC/OS does not document changing it"),
      "_superuser_service_account_public_key_json", "adminrouter_*", "auth_cookie_secure_flag",
      "check_config", "check_time", "cluster_docker_credentials",
      "cluster_docker_credentials_dcos_owned", "cluster_docker_credentials_enabled",
      "cluster_docker_registry_url", "custom_checks", "dcos_dns_push_ops_timeout",
      "dcos_net_push_ops_timeout", "dcos_net_rest_enable", "dcos_net_watchdog",
      "dcos_remove_dockercfg_enable", "diagnostics_bundles_dir", "dns_bind_ip_*",
      "dns_forward_zones", "docker_stop_timeout", "exhibitor_admin_password",
      "genconf/check_bins/*", "genconf/ip-detect-public", "gpus_are_scarce", "intercom_enabled",
      "ip_detect_public_*", "log_offers", "marathon_*", "master_dns_bindall",
      "master_external_loadbalancer", "mesos_container_log_sink", "mesos_dns_*",
      "mesos_log_retention_mb", "mesos_logrotate_file_size_mb", "mesos_max_completed_*",
      "mesos_recovery_timeout", "metronome_*", "superuser_service_account_*", "ui_*"),
    Row(
      .risky("monitoring and other external tools will see a different cluster name"),
      "cluster_name"),
    Row(
      .risky("agents start or stop deleting unused Docker images and containers"),
      "enable_docker_gc"),
    Row(
      .risky("running nodes also remember the old address: keep serving from it"),
      "bootstrap_url"),
    Row(
      .risky(
        "the script must print the same address as before on every node, or dcos-net does not "
          + "start"),
      "genconf/ip-detect", "ip_detect_contents", "ip_detect_filename"),
    Row(
      .risky("the nodes get packages from a different installer of the same version"), "installer"),
    Row(
      .risky(
        "REX-Ray restarts with the new configuration and must still find the volumes that tasks "
          + "use"),
      "rexray_config*"),
    Row(.risky("it is only a label in telemetry reports"), "platform"),
    Row(
      .risky("Exhibitor stops if the new key cannot access its storage"), "aws_access_key_id",
      "aws_secret_access_key", "exhibitor_azure_account_key", "exhibitor_explicit_keys"),
    Row(
      .risky("running tasks keep the old setting"), "enable_gpu_isolation", "mesos_cgroups_*",
      "mesos_cni_root_dir_persist", "mesos_default_container_shm_size",
      "mesos_disallow_sharing_agent_ipc_namespace", "mesos_docker_volume_chown",
      "mesos_http_executor_domain_sockets", "mesos_seccomp_*"),
  ]

  private static let networkRows = [
    Row(
      .risky("add overlays only: the masters remember the old ones, which must not change"),
      "dcos_overlay_network", "dcos_overlay_network_json"),
    Row(
      .risky("nodes do not share DNS names and addresses until all of them have the change"),
      "dcos_dns_store_modes", "dcos_net_cluster_identity"),
    Row(
      .risky("running containers keep the old network, which may not reach the new one"),
      "calico_*", "dcos_cni_data_dir", "dcos_l4lb_*",
      "dcos_overlay_*", "dcos_ucr_default_bridge_*", "enable_ipv6", "enable_lb",
      "enable_mesos_ipv6_discovery", "genconf/ip6-detect", "ip6_detect_*"),
  ]

  private static let newNodeRows = [
    Row(
      .newNodesOnly("only read during node installation"), "bootstrap_tmp_dir",
      "cluster_docker_credentials_write_to_etc"),
    Row(
      .newNodesOnly(
        "the masters keep their own list, which is changed through the Mesos /weights endpoint"),
      "weights"),
    Row(
      .newNodesOnly("only DC/OS's own SSH installer reads it, which dcosforge does not use"),
      "agent_list", "process_timeout", "public_agent_list", "ssh_*"),
    Row(
      .newNodesOnly("the open-source edition does not read it on premises"),
      "aws_masters_have_public_ip", "channel_name", "custom_auth_json",
      "exhibitor_bootstrap_ca_url",
      "exhibitor_tls_*", "fault_domain_detect_*", "genconf/fault-domain-detect",
      "genconf/license.txt", "license_key_contents", "os_type"),
  ]

  private static let forbiddenRows = [
    Row(
      .forbidden("the masters would split into two ensembles, or lose their quorum"),
      "exhibitor_address", "master_discovery", "master_list", "num_masters", "zk_client_port"),
    Row(
      .forbidden(
        "Exhibitor would look for the ensemble in a different location and start a new one"),
      "aws_region", "exhibitor_*", "s3_*"),
    Row(
      .forbidden("the masters would lose their registry of agents and tasks"),
      "mesos_master_work_dir"),
    Row(
      .forbidden("every agent would register as a new agent and lose its tasks"),
      "mesos_agent_work_dir"),
    Row(
      .forbidden("nodes would look for packages that no installer of this version provides"),
      "bootstrap_id", "bootstrap_variant", "provider"),
  ]
}
