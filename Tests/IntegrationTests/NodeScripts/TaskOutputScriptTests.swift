import Testing

@testable import ForgeModel
@testable import ForgeNodeProtocol
@testable import ForgeTestBasics
@testable import ForgeTestSamples
@testable import ForgeTestSandboxes

/// Tests of the script that reads the files in a task's sandbox.
@Suite(.limited(.io), .needs(.sandbox)) struct TaskOutputScriptTests {
  private let node: NodeSandbox

  init() throws {
    node = try NodeSandbox()
    try node.link(["base64", "mkfifo"])
  }

  private func read(
    _ request: TaskOutputRequest = Samples.taskOutputRequest(), before: String = ""
  ) async throws -> [TaskOutput] {
    let result = try await node.run(request.script, before: before)
    return try request.report(of: result, on: Samples.name("lxb001"))
  }

  @Test func newestLinesAreReadAcrossARotation() async throws {
    try node.write("run/1/stdout.1", "a\nb\nc")
    try node.write("run/1/stdout", "d\n\"\0é")
    try node.write("run/1/stderr", "")
    let outputs = try await read(Samples.taskOutputRequest(lines: 3))
    #expect(outputs.map(\.lines) == [["b", "cd", "\"\0é"], []])
    #expect(outputs.map(\.isTruncated) == [false, false])
  }

  @Test func containerOfAPodIsReadInItsOwnSandboxEvenBelowALinkedDirectory() async throws {
    try node.write("run/real/stdout", "executor\n")
    try node.write("run/real/containers/c/stdout", "container\n")
    let outputs = try await read(
      before: "cd /run; ln -s real 1; mkdir 1/tasks; ln -s /run/1/containers/c 1/tasks/web.1")
    #expect(outputs.map(\.lines) == [["container"], nil])
  }

  @Test func lineThatTheByteLimitCutsIsOmitted() async throws {
    try node.write("run/1/stdout", "password=Hunter2Hunter2\nlast\n")
    let output = try await read(Samples.taskOutputRequest(room: 30))[0]
    #expect(output.lines == ["last"] && output.isTruncated)
  }

  @Test(arguments: [
    "", "mkdir /run/1; ln -s /run/10/stdout /run/1/stdout; mkfifo /run/1/stderr",
    "mkdir -p /run/1/tasks; ln -s /run/10 /run/1/tasks/web.1",
  ])
  func onlyRegularFilesInsideTheSandboxAreRead(_ setup: String) async throws {
    try node.write("run/10/stdout", "another task's\n")
    try node.write("stdout", "the node's\n")
    #expect(try await read(before: setup).map(\.lines) == [nil, nil])
  }
}
