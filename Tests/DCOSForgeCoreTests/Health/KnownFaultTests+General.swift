@testable import ForgeDCOS
@testable import ForgeEngine
@testable import ForgeEvents
@testable import ForgeGenconf
@testable import ForgeHealth
@testable import ForgeModel
@testable import ForgeNodeProtocol
@testable import ForgePlanning
@testable import ForgePorts
@testable import ForgeRedaction
@testable import ForgeSSH
@testable import ForgeSteps
@testable import ForgeTestBasics
@testable import ForgeTestPlans
@testable import ForgeTestSamples
@testable import ForgeTestSimulated
@testable import ForgeWorkflows
@testable import ForgeWorld

extension KnownFaultTests {
  /// Returns a fault that makes a node's script print `record` instead of its real one of that
  /// kind.
  private static func reports(
    _ node: NodeName, _ kind: String, _ record: some Encodable & Hashable
  ) -> Fault {
    .reports(node, record: kind, json: String(NodeReport.line(kind, record).dropLast()))
  }

  private static func reports(_ node: NodeName, _ kind: String, _ text: String) -> FaultInjection {
    .faults([reports(node, kind, HealthReport.OutcomeRecord(text: text))])
  }

  private static func unit(_ node: NodeName, _ name: String, _ state: String) -> FaultInjection {
    reports(node, "units", "Id=\(name)\nLoadState=loaded\nActiveState=\(state)\nSubState=x\n")
  }

  private static func answers(_ node: NodeName, _ kind: HealthProbe.Kind, _ text: String)
    -> FaultInjection
  {
    .faults([
      reports(
        node, "probe",
        HealthReport.ProbeRecord(name: kind, reading: HTTPResult(url: "", text: text)))
    ])
  }

  private static func ssh(_ error: (NodeEndpoint) -> ForgeError) -> FaultInjection {
    let endpoint = NodeEndpoint(
      node: agent, address: Samples.address("10.1.1.13"), port: 22, user: "root",
      hostKey: [UInt8](repeating: 1, count: 32))
    let error = error(endpoint)
    return .seen { $0.seen[agent]?.reading = .failure(error) }
  }

  private static func machine(_ state: NodeObservation.Machine) -> FaultInjection {
    .seen { sample in
      sample.kill(agent.description)
      sample.seen[agent]?.machine = state
    }
  }

  private static func prerequisite(_ item: String, _ detail: String) -> FaultInjection {
    let report = PrerequisiteRecord(
      item: item, state: .failed, detail: detail, cause: item == "docker" ? "yum" : nil)
    return .error(
      PrepareReport(items: [report]).failure(on: agent) ?? ForgeError(.internalFault, "no failure"))
  }

  private static func libvirt(_ message: String) -> FaultInjection {
    .error(ForgeError(.hypervisor, "cannot start the network", observed: message))
  }

  /// Returns a local error whose `text` matches a different known fault than its `code` does.
  private static func local(_ category: ForgeError.Category, _ text: String, _ code: FaultCode)
    -> FaultInjection
  {
    .error(ForgeError(category, "failed", observed: text, code: code))
  }

  static let generalInjections: [(id: String, plant: FaultInjection)] = [
    // These faults concern VMs, addresses and SSH access.
    (
      "machine-gone",
      .domain { hypervisor, uuid in
        try await hypervisor.destroyDomain(uuid: uuid)
        try await hypervisor.undefineDomain(uuid: uuid)
      }
    ),
    ("machine-off", .domain { try await $0.destroyDomain(uuid: $1) }),
    ("machine-paused", machine(.domain(.paused))), ("machine-crashed", machine(.domain(.crashed))),
    ("node-open", .seen { $0.change("lxb001") { $0.packetFilter = .absent } }),
    ("access-not-revoked", reports(agent, "packet-filter", "loaded other-list")),
    ("filter-failed", reports(agent, "packet-filter", "failed")),
    (
      "site-firewall-failed",
      .seen {
        $0.change("lxb001") {
          $0.units.merge(UnitState.parse("Id=iptables.service\nActiveState=failed\n")) { $1 }
        }
      }
    ),
    ("filter-unloaded", reports(agent, "packet-filter", "unloaded")),
    (
      "filter-outdated",
      reports(agent, "packet-filter", "loaded old\(PacketFilter(Samples.spec).digest)")
    ),
    ("machine-foreign", machine(.foreign)),
    ("majority-lost", .error(ForgeError(.refused, "lost", code: .majorityLost))),
    ("masters-lost", .error(ForgeError(.refused, "lost", code: .mastersLost))),
    ("other-cluster", .error(ForgeError(.refused, "taken", code: .otherCluster))),
    ("keys-missing", .error(Samples.wanted().keys.missingHostKey(of: agent))),
    ("first-login-failed", .error(ForgeError(.timeout, "refused", code: .firstLoginFailed))),
    ("boot-failed", .error(ForgeError(.unreachable, "cannot boot", code: .bootFailed))),
    ("saved-state-unloadable", .error(ForgeError(.hypervisor, "", code: .savedStateUnloadable))),
    ("bridge-left-over", libvirt("error creating bridge interface dcfa3673938: File exists")),
    ("vm-detached", .error(ForgeError(.hypervisor, "", code: .vmDetached))),
    ("bridge-unusable", .error(ForgeError(.hypervisor, "", code: .bridgeUnusable))),
    ("forwarding-off", .error(ForgeError(.hypervisor, "", code: .forwardingOff))),
    ("forwarding-dropped", .error(ForgeError(.hypervisor, "", code: .forwardingDropped))),
    ("ssh-forwarding-off", .error(ForgeError(.hypervisor, "", code: .sshForwardingOff))),
    ("download-failed", local(.configuration, "returned error: 407", .downloadFailed)),
    ("temporary-directory", local(.hypervisor, "No space left on device", .temporaryDirectory)),
    ("clock-offset", .seen { $0.sleep(seconds: 28_800, isNoticed: true) }),
    ("clock-differs", .seen { $0.sleep(seconds: 28_800, isNoticed: false) }),
    ("path-mtu", .seen { $0.loseLargePackets(from: "lxzk01", to: "lxb001") }),
    ("link-down", .seen { $0.seen[agent]?.isLinkDown = true }),
    (
      "address-elsewhere",
      .seen { sample in
        sample.kill(agent.description)
        sample.seen[agent]?.knownAddresses = [Samples.address("10.1.1.77")]
      }
    ),
    (
      "address-twice",
      .seen { $0.change("lxb001") { $0.addresses?.append(Samples.address("10.1.1.14")) } }
    ),
    (
      "address-twice",
      .seen { sample in
        sample.change("lxzk01") {
          let line = "10.1.1.13 dev eth0 lladdr 52:54:00:01:02:03 REACHABLE"
          $0.neighbours = [HealthReport.Neighbour(line)].compactMap(\.self)
        }
      }
    ),
    ("route-conflict", .seen { $0.hideMaster(from: "lxb001") }),
    ("detect-ip-wrong", .faults([.wrongDetectedIP(master, "10.1.1.77")])),
    ("detect-ip-wrong", logs(.dnsForwarder, "dcos-net.service", "Bad detect_ip: 1.2.3.4 5.6.7.8")),
    (
      "detect-ip-fails", .faults([reports(master, "detect", HealthReport.OutcomeRecord(status: 3))])
    ),
    (
      "exhibitor-other-address", answers(master, .exhibitor, #"[{"hostname":"10.1.1.9","code":3}]"#)
    ),
    (
      "host-key-changed",
      ssh { SSHErrors.wrongHostKey($0, shown: [UInt8](repeating: 2, count: 32)) }
    ),
    ("login-refused", ssh { SSHErrors.loginRefused($0, fingerprint: "SHA256:x") }),
    (
      "sshd-stopped",
      ssh { SSHErrors.cannotConnect($0, SSHLibraryError(code: 111, text: "Connection refused")) }
    ),
    (
      "not-ssh",
      ssh {
        SSHErrors.handshakeFailed(
          $0, SSHLibraryError(code: -1, text: ""), head: Array("HTTP/1.1 400\r\n".utf8))
      }
    ),
    ("ssh-throttled", ssh { SSHErrors.throttled($0, notice: "") }),
    ("login-slow", ssh { SSHErrors.loginTimedOut($0, .seconds(5)) }),
    ("node-silent", ssh { SSHErrors.connectTimedOut($0, .seconds(5), during: "connecting") }),
    (
      "ssh-algorithms",
      ssh { endpoint in
        SSHErrors.unreachable(
          endpoint.node, "no common algorithms with \(endpoint.place)", observed: "offered x",
          code: .sshAlgorithms)
      }
    ),
    // These faults concern a node's operating system.
    (
      "cgroup-v2",
      prerequisite(
        "cgroups", "no cgroup v1 hierarchy for cpu cpuacct memory: Mesos cannot isolate")
    ),
    (
      "cgroup-v2",
      logs(
        .mesosAgent, "dcos-mesos-slave.service",
        "Failed to create a containerizer: Failed to mount cgroups hierarchy at "
          + "'/sys/fs/cgroup/cpu': Device or resource busy", on: agent)
    ),
    (
      "cgroup-v2",
      prerequisite(
        "docker:service", "Error starting daemon: Devices cgroup isn't mounted; was failed")
    ),
    (
      "clock-apart",
      .seen { sample in
        sample.change("lxb001") {
          $0.time = .init(began: 11_500, ended: 12_500)
        }
      }
    ),
    (
      "clock-unsynchronised",
      .faults([
        reports(
          master, "clock",
          ClockRecord(isSynchronised: false, errorMilliseconds: 16000, source: "nothing"))
      ])
    ),
    (
      "clock-unsynchronised",
      logs(
        .dnsForwarder, "dcos-net.service", "Time is not synchronized / marked as bad by the kernel."
      )
    ),
    (
      "clock-inaccurate",
      .faults([
        reports(
          master, "clock",
          ClockRecord(isSynchronised: true, errorMilliseconds: 250, source: "chronyd"))
      ])
    ),
    ("read-only", reports(agent, "disk", "read-only /\n/ 1000 500 1000 900 ext2/ext3\n")),
    ("io-error", reports(agent, "disk", "io-error /opt\n/opt 1000 500 1000 900 xfs\n")),
    ("not-mounted", reports(agent, "disk", "not-mounted /data\n/ 1000 500 1000 900 xfs\n")),
    ("inodes-gone", reports(agent, "disk", "/ 1000 500 1000 0 ext2/ext3\n")),
    ("disk-full", reports(master, "disk", "/ 1000 0 1000 900 xfs\n")),
    (
      "disk-full",
      logs(.exhibitor, "dcos-exhibitor.service", "java.io.IOException: No space left on device")
    ),
    ("probe-failed", .seen { $0.answer("lxzk02", .marathon) { $0.status = 127 } }),
    ("probe-timeout", .seen { $0.answer("lxzk02", .marathon) { $0.status = 28 } }),
    ("mount-hangs", .seen { $0.change("lxzk02") { $0.disks = [] } }),
    ("docker-stopped", unit(agent, "docker.service", "inactive")),
    ("docker-fails", unit(agent, "docker.service", "failed")),
    (
      "docker-stuck",
      .faults([
        reports(
          agent, "docker", HealthReport.OutcomeRecord(status: 28, error: "curl: (28) timed out"))
      ])
    ),
    ("docker-chains-gone", reports(agent, "filter", "-P INPUT ACCEPT\n")),
    ("firewalld-on", unit(agent, "firewalld.service", "active")),
    (
      "packet-loss",
      reports(
        master, "filter",
        "-N DOCKER\n-A INPUT -s 10.1.1.49/32 -m statistic --mode random "
          + "--probability 0.30000000004 -j DROP\n")
    ),
    ("lossy-link", reports(master, "echoes", PacketLossTests.replies(from: 49, [1, 4, 9]))),
    (
      "filter-rule",
      reports(master, "filter", "-N DOCKER\n-A INPUT -p tcp -m tcp --dport 2888:3888 -j DROP\n")
    ),
    (
      "ports-silent",
      .seen { sample in
        sample.change("lxzk02") { reading in
          reading.zooKeeper = .notServing
          reading.failedPortProbes = [
            .init(server: "10.1.1.49", port: 2181, status: 0),
            .init(server: "10.1.1.49", port: 3888, status: 124),
          ]
        }
      }
    ),
    ("path-blocked", .faults([.pathBlocked(from: master, to: agent, port: 5051)])),
    // These faults concern DC/OS components.
    ("tasks-fail-to-start", .faults([.executorsFail(agent)])),
    ("exhibitor-starting", .seen { $0.exhibitor("lxzk02", code: 1) }),
    (
      "mesos-dns-stale",
      .seen { $0.answer("lxzk02", .leaderName) { $0.text = #"[{"ip":"10.1.1.51"}]"# } }
    ),
    (
      "framework-not-subscribed",
      .seen { $0.answer("lxzk01", .mesosSummary) { $0.text = #"{"frameworks":[]}"# } }
    ),
    (
      "zookeeper-hangs",
      .seen { sample in
        sample.change("lxzk01") { $0.zooKeeper = .hanging }
        sample.change("lxzk01") { $0.time = .init(began: 1500, ended: 31_500) }
      }
    ),
    (
      "two-zookeeper-leaders",
      .faults([
        reports(
          master, "zookeeper", ZooKeeperResponse.Record(server: "10.1.1.50", text: "Mode: leader\n")
        ),
        reports(
          Samples.name("lxzk01"), "zookeeper",
          ZooKeeperResponse.Record(server: "10.1.1.49", text: "Mode: leader\n")),
      ])
    ),
    (
      "no-zookeeper-leader",
      .faults([
        reports(
          master, "zookeeper",
          ZooKeeperResponse.Record(
            server: "10.1.1.50", text: "This ZooKeeper instance is not currently serving requests"))
      ])
    ),
    ("exhibitor-down", .faults([.componentFails(master, .exhibitor)])),
    (
      "exhibitor-memory",
      logs(.exhibitor, "dcos-exhibitor.service", "java.lang.OutOfMemoryError: Java heap space")
    ),
    (
      "exhibitor-noexec",
      logs(
        .exhibitor, "dcos-exhibitor.service", "libjna.so: failed to map segment from shared object")
    ),
    ("address-changed", logs(.dnsForwarder, "dcos-net.service", "IP address was changed")),
    ("replicated-log", answers(master, .mesosMaster, #"{"registrar/log/recovered":0.0}"#)),
    (
      "replicated-log-lost",
      .seen { sample in
        for name in ["lxzk02", "lxzk03"] {
          sample.answer(name, .mesosMaster) { $0.text = #"{"registrar/log/recovered":0.0}"# }
          sample.change(name) { $0.hasEmptyReplica = true }
        }
      }
    ),
    (
      "no-mesos-leader",
      .seen {
        $0.answer("lxzk01", .mesosMaster) {
          $0.text = #"{"registrar/log/recovered":1.0,"master/elected":0.0}"#
        }
      }
    ),
    ("mesos-master-down", .faults([.componentFails(master, .mesosMaster)])),
    ("mesos-dns-no-leader", answers(master, .leaderName, #"[{"ip":""}]"#)),
    ("mesos-dns-down", .faults([.componentFails(master, .mesosDNS)])),
    ("port-53-taken", logs(.dnsForwarder, "dcos-net.service", "{badmatch,{error,eaddrinuse}}")),
    (
      "net-modules",
      logs(.dnsForwarder, "dcos-net.service", "modprobe: FATAL: Module ip_vs_wlc not found.")
    ),
    (
      "zookeeper-names",
      logs(
        .marathon, "dcos-marathon.service",
        "java.net.UnknownHostException: zk-1.zk: Name or service not known")
    ),
    (
      "zookeeper-names",
      logs(
        .mesosDNS, "dcos-mesos-dns.service",
        "Failed to connect to zk-5.zk:2181: dial tcp: lookup zk-5.zk on 198.51.100.1:53: "
          + "no such host")
    ),
    (
      "hostname-unresolvable",
      logs(.marathon, "dcos-marathon.service", "java.net.UnknownHostException: lxzk02")
    ),
    ("dnsmasq-down", .faults([.dnsmasqDies])),
    ("unit-down", unit(master, "dcos-cosmos.service", "inactive")),
    (
      "name-server-silent",
      .faults([
        reports(
          master, "name-server", HealthReport.NameServerRecord(server: "192.0.2.53", status: 142))
      ])
    ),
    ("dns-forwarder-down", .faults([.componentFails(agent, .dnsForwarder)])),
    ("marathon-no-leader", answers(master, .marathon, "{}")),
    ("jobs-down", .faults([.componentFails(master, .jobs)])),
    (
      "router-other-release",
      .seen { $0.answer("lxb001", .agentRouter) { $0.text = #"{"version":"1.13.0"}"# } }
    ),
    ("router-down", .faults([.componentFails(master, .adminRouter)])),
    ("agent-not-registered", answers(agent, .mesosAgent, #"{"slave/registered":0.0}"#)),
    ("agent-down", .faults([.componentFails(agent, .mesosAgent)])),
    (
      "not-installed",
      .seen { $0.change("lxb003") { $0.installation = InstallationRecord(state: "absent") } }
    ),
    // These faults occur while a cluster is being built.
    ("leftovers", prerequisite("leftovers", "an earlier installation left /opt/mesosphere")),
    ("docker-misread", .error(preflight("docker version requirement (>= 1.6)", "0.18.0"))),
    ("selinux", prerequisite("selinux", "Enforcing now, permissive after a reboot")),
    (
      "xfs-ftype",
      prerequisite(
        "xfs",
        "XFS with ftype=0 under /var/lib/docker: overlay2 needs ftype=1; rebuild the image")
    ),
    (
      "repositories",
      prerequisite("package:unzip", "yum failed: Cannot find a valid baseurl for repo: base")
    ),
    ("nogroup", prerequisite("group:nogroup", "no such group")),
    ("generation-rejected", .error(generation)),
    ("yum-failed", prerequisite("docker", "Error in PREIN scriptlet in rpm package")),
    (
      "installation-not-served",
      thrown { try FetchedInstaller(url: "", sum: "", http: 404).check(installation, on: agent) }
    ),
    ("installation-torn", install("torn")), ("installation-failed", install("failed")),
    ("libvirt-out-of-reach", .error(ForgeError(.hypervisor, "", code: .libvirtOutOfReach))),
    ("network-in-use", libvirt("internal error: Network is already in use by interface virbr0")),
    ("image-checksum", .error(ForgeError(.configuration, "", code: .imageChecksum))),
    ("disk-too-small", .error(ForgeError(.hypervisor, "", code: .diskTooSmall))),
    (
      "cloud-init",
      thrown {
        _ = try CloudInitRequest(for: Samples.spec.nodes[4]).report(
          of: CommandResult(status: .exited(1)), on: Samples.spec.nodes[4].name)
      }
    ),
  ]

  private static func thrown(_ body: () throws -> Void) -> FaultInjection {
    do { try body() } catch let error as ForgeError { return .error(error) } catch {}
    return .error(ForgeError(.internalFault, "no failure"))
  }

  private static let installation = Blueprint(Samples.wanted())
    .installation(Samples.spec.nodes[4], files: Samples.served)

  private static func install(_ state: String) -> FaultInjection {
    let text = InstallReport.text(.init(state: state, dcos: "absent", roles: ""))
    let result = CommandResult(status: .exited(0), standardOutput: text)
    return thrown { _ = try InstallRequest(installation).report(of: result, on: agent) }
  }

  private static func preflight(_ check: String, _ detail: String) -> ForgeError {
    let finding = PreflightFinding(check, .failed, detail: detail).withFix(for: installation)
    return ForgeError(.step, "", observed: finding.line, code: finding.code)
  }

  /// The error of an `up` in which DC/OS's configuration generator rejects a parameter.
  private static var generation: ForgeError {
    let cluster = SimulatedCluster(
      seed: 1, faults: [.generationRejected(parameter: "master_list", message: "Must be IPv4")])
    let report = try? Simulated.up(on: cluster).report
    return report?.records.compactMap(\.failure).first ?? ForgeError(.internalFault, "no failure")
  }
}
