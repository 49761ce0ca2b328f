import Foundation

@testable import ForgeTestSamples

extension Executable {
  /// Calls the body in a directory whose cluster file names a hypervisor that does not exist.
  static func withUnreachableCluster(_ body: (Executable) async throws -> Void) async throws {
    try await inDirectory { tool in
      try tool.write(SampleFiles.unreachableCluster, to: "dcosforge.yaml")
      try await body(tool)
    }
  }

  /// Calls the body in a directory with `g/ip-detect` and this `g/config.yaml`.
  static func withGenconf(_ config: String, _ body: (Executable) async throws -> Void) async throws
  {
    try await inDirectory { tool in
      try FileManager.default.createDirectory(
        at: tool.directory.appending(path: "g"), withIntermediateDirectories: true)
      try tool.write(config, to: "g/config.yaml")
      try tool.write("#!/bin/sh\necho 10.1.1.49\n", to: "g/ip-detect")
      try await body(tool)
    }
  }
}
