import Foundation
import Testing

@testable import ForgeLibvirtXML
@testable import ForgeModel
@testable import ForgePlanning
@testable import ForgeTestBasics
@testable import ForgeTestHosts
@testable import ForgeTestPlans
@testable import ForgeTestSamples
@testable import ForgeTestSandboxes

/// Tests of commands with an empty state directory against a cluster on libvirt's test driver.
@Suite(.limited(.io), .needs(.isolatedState)) struct OwnershipCommandTests {
  private func run(_ line: String, subnet: String, hasID: Bool = true) async throws
    -> (text: String, exit: String)
  {
    let idEdit = hasID ? "s/^id:.*/id: north/" : "/^id:/d"
    let blueprint = Blueprint(Samples.wanted())
    let domains = Samples.spec.nodes.map { node in
      var metadata = blueprint.metadata(node)
      metadata.record(.loggedIn)
      metadata.clusterID = hasID ? "north" : nil
      let xml = DomainXML.metadataXML(metadata).replacing(/<(\/?)/) { "<\($0.1)f:" }
        .replacing("<f:node ", with: "<f:node xmlns:f='urn:dcosforge:mark:1' ")
      return """
        <domain type='test'><name>\(blueprint.identity.domainName(node.name))</name>
        <uuid>\(blueprint.identity.domainUUID(node.name, generation: 1))</uuid>
        <metadata>\(xml)</metadata><memory>1024</memory><os><type>hvm</type></os></domain>
        """
    }
    var text = ""
    try await Executable.inDirectory { tool in
      try tool.write("<node>\(domains.joined())</node>", to: "host.xml")
      let script = """
        exec 2>&1; export HOME=$PWD DCOSFORGE_STATE_DIR=$PWD/state
        "$1" init --name \(Samples.spec.name) --cidr \(subnet).0/24 2>/dev/null
        sed -i "s|qemu:///system|test://$PWD/host.xml|; /^ *url:/d; \(idEdit)" dcosforge.yaml
        status=0; "$1" \(line) || status=$?
        ! grep -rs 'PRIVATE KEY' state
        echo $status
        """
      text = try await tool.runScriptWithoutNetwork(script, []).standardOutput
    }
    #expect(!text.contains(/PRIVATE KEY|dcosforge (wipe|destroy)|expected key/), "\(text)")
    return (text, String(text.split(separator: "\n").last ?? ""))
  }

  @Test(arguments: [
    "destroy --yes", "wipe --all --force --yes", "up --yes", "stop --force --yes",
    "repair --auto --yes", "snapshot restore one --yes", "adopt", "console lxb001", "plan",
  ])
  func commandsRefuseToActOnAnotherClusterThatHasTheSameName(_ line: String) async throws {
    let (text, exit) = try await run(line, subnet: "10.2.0")
    #expect(exit == "8" && text.contains("choose another name"), "\(text)")
  }

  @Test(arguments: [
    "destroy --yes", "wipe --all --force --yes", "stop --force --yes", "disks delete --all --yes",
  ])
  func commandsRefuseWithNeitherTheKeysNorAnID(_ line: String) async throws {
    let (text, exit) = try await run(line, subnet: "10.1.1", hasID: false)
    #expect(exit == "8" && text.contains("if the cluster is yours"), "\(text)")
  }

  @Test(arguments: [
    ("up --yes", 8), ("wipe lxb001 --yes", 8), ("repair --auto --yes", 8), ("stop --yes", 2),
    ("restart --yes", 8),
    ("start", 2), ("destroy --yes", 2), ("disks delete --all --yes", 0),
    ("snapshot create one --yes", 8),
    ("snapshot restore one --yes", 8), ("snapshot delete one --yes", 8),
  ])
  func dryRunPrintsPlanAndWritesNoState(_ line: String, _ status: Int) async throws {
    let (text, exit) = try await run(
      "\(line) --dry-run -o json || status=$?; test ! -e state", subnet: "10.1.1")
    #expect(exit == "\(status)" && text.contains(#""refusals" : ["#), "\(text)")
  }

  @Test(arguments: [
    ("status", 12), ("diagnose", 12), ("doctor", 1), ("plan", 8), ("up --yes", 8), ("repair", 2),
    ("restart lxb001 --yes", 8), ("exec lxb001 -- true", 5), ("logs lxb001", 5), ("nodes", 5),
    ("backup", 8), ("wipe lxb001 --yes", 8), ("snapshot create one --yes", 8),
    ("wait --timeout 1s", 7), ("ssh --config", 0),
    ("destroy --yes", 0),
  ])
  func commandsReportMissingSSHKeysWithoutGeneratingNewOnes(_ line: String, _ status: Int)
    async throws
  {
    let (text, exit) = try await run(line, subnet: "10.1.1")
    #expect(exit == "\(status)" && text.contains("does not have the cluster's SSH keys"), "\(text)")
  }
}
