import Foundation
import Glibc
import Testing

@testable import DCOSForge
@testable import ForgeConfiguration
@testable import ForgeModel
@testable import ForgeSupport
@testable import ForgeTestBasics
@testable import ForgeTestHosts
@testable import ForgeTestSamples
@testable import ForgeTestSandboxes

@Suite(.limited(.io)) struct InterruptsTests {
  /// A script that starts `cp` to a node that never responds, and sends it each signal. The last
  /// `cp` ignores SIGHUP, as it would under `nohup`.
  private static let line = """
    ip link add dcf0 type veth peer name dcf1
    ip address add 10.1.1.1/24 dev dcf0
    ip link set dcf0 up && ip link set dcf1 up
    ip neighbor add 10.1.1.13 lladdr 02:00:00:00:00:01 dev dcf0 || exit 99
    # This makes the keys.
    "$0" destroy --state-dir s -c - <<<'{version: 1, hypervisor: {uri: "test:///default"}}' >&2
    # SIGTERM is caught from the moment that the process waits for signals.
    begun() {
      for i in {1..3000}; do
        mask=$(awk '/^SigCgt/ { print $2 }' /proc/$pid/status) || return
        if [ $((0x$mask & 0x4000)) -ne 0 ]; then return; fi
        sleep 0.1
      done
    }
    for name in INT TERM HUP; do
      "$0" cp --state-dir s file lxb001:/x & pid=$!
      begun; kill -$name $pid; wait $pid; echo $?
    done
    trap '' HUP
    "$0" cp --state-dir s file lxb001:/x & pid=$!
    begun; kill -HUP $pid; sleep 1; kill -0 $pid && echo on
    kill -TERM $pid; wait $pid; echo $?
    """

  @Test(.needs(.virtualNetwork)) func signalsInterruptCommandWithExitCode130UnlessIgnored()
    async throws
  {
    try await Executable.inDirectory { tool in
      try tool.write("x", to: "file")
      let run = try await LocalProgram.run(
        ["/usr/bin/unshare", "--net", "/bin/bash", "-c", Self.line, Executable.path],
        directory: tool.directory.path)
      #expect(run.standardOutput == "130\n130\n130\non\n130\n", "\(run)")
    }
  }

  @Test(.needs(.virtualNetwork)) func commandInterruptedBeforeItsFirstStepSaysSo() async throws {
    let line = """
      echo '{version: 1, hypervisor: {uri: "test:///default"}}' >dcosforge.yaml
      "$0" destroy --state-dir s
      exec 3<s/dcos_gsi/lock && flock 3 || exit 99
      "$0" destroy --state-dir s --lock-timeout 10m 2>said 3<&- & pid=$!
      until [ -s said ]; do sleep 0.1; done
      kill -TERM $pid; wait $pid; echo $?; tail -n 1 said
      """
    try await Executable.inDirectory { tool in
      let run = try await LocalProgram.run(
        ["/usr/bin/unshare", "--net", "/bin/bash", "-c", line, Executable.path],
        directory: tool.directory.path)
      let ending = "130\nStopped before the first step; the nodes are as they were.\n"
      #expect(run.standardOutput.hasSuffix(ending), "\(run)")
    }
  }
}
