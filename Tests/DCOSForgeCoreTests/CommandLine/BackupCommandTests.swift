import ArgumentParser
import Foundation
import Testing

@testable import DCOSForge
@testable import ForgeModel
@testable import ForgeTestBasics
@testable import ForgeTestHosts

/// Tests that a guess at the command line writes no file of secrets.
@Suite(.limited(.io)) struct BackupCommandTests {
  /// A cluster whose hypervisor has no socket, and whose nodes have no keys.
  private static let file = """
    version: 1
    cluster: c
    hypervisor: {uri: "qemu+unix:///system?socket=/nonexistent"}
    network: {cidr: 192.0.2.0/24}
    nodes:
      - {names: boot, role: bootstrap, address: 192.0.2.2}
      - {names: m1, role: master, address: 192.0.2.3}
    """

  @Test(
    arguments: [
      ("backup list", 0, "c: no backups"), ("backup list -o json", 0, #""backups" : ["#),
      ("backup ls", 3, "write ./ls"), ("backup -o text list", 3, "directly after backup"),
      ("backup --keep 0", 3, "at least 1"), ("backup a.tar.gz --keep 2", 3, "omit the file"),
      ("backup -", 3, "write ./-"), ("cp m1:/etc/hosts -", 3, "write ./-"),
      ("cp - m1:/tmp/", 3, "write ./-"), ("logs --bundle -", 3, "write ./-"),
      ("export -", 3, "write ./-"), ("report -", 3, "write ./-"),
    ] as [(String, Int32, String)])
  func subcommandsAndDashesAreNotTakenForFileNames(line: String, status: Int32, text: String)
    async throws
  {
    try await Executable.inDirectory { tool in
      try tool.write(Self.file, to: "dcosforge.yaml")
      let result = try await tool.run(
        line.split(separator: " ").map(String.init),
        environment: ["DCOSFORGE_STATE_DIR": tool.directory.path + "/state"])
      let output = result.standardOutput + result.standardError
      #expect(result.status == .exited(status) && output.contains(text), "\(output)")
      let files = try FileManager.default.contentsOfDirectory(atPath: tool.directory.path)
      #expect(files == ["dcosforge.yaml"])
    }
  }

  @Test(arguments: ["backup ./list -c a", "backup -c a ./list", "backup create ./list -c a"])
  func backupWithoutASubcommandCreatesOne(line: String) throws {
    let command = try DCOSForge.parseAsRoot(line.split(separator: " ").map(String.init))
    #expect((command as? BackupCreateCommand)?.file == "./list")
  }
}
