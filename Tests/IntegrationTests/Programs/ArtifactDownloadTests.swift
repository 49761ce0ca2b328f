import ForgeKeys
import ForgeSupport
import Foundation
import Testing

@testable import ForgeFiles
@testable import ForgeModel
@testable import ForgePlanning
@testable import ForgeTestBasics
@testable import ForgeTestHosts
@testable import ForgeTestSamples
@testable import ForgeTestSandboxes

/// Tests of downloads with the real curl from a local web server.
@Suite(.limited(.io), .needs(.curl, .python), .timeLimit(.minutes(5))) struct ArtifactDownloadTests
{
  /// A web server for one file, whose behavior the URL's path selects. `/slow` pauses in the middle
  /// of the file, and `/held` also pauses there, but first waits until `releaseFile` exists. `/cut`
  /// ends the response in the middle. `/ranges` supports byte ranges, and sends at most a third of
  /// the file per request. `requests` lists the byte offset at which each response started.
  private final class Server: Sendable {
    private static let program = #"""
      import hashlib, http.server, os, re, sys, time
      class Handler(http.server.BaseHTTPRequestHandler):
          def do_GET(self):
              body = open(sys.argv[1], "rb").read()
              path = self.path.split("?")[0]
              asked = re.match(r"bytes=(\d+)-", self.headers.get("Range", ""))
              tag = '"%s"' % hashlib.md5(body).hexdigest()
              resumes = asked and path == "/ranges" and self.headers.get("If-Range", tag) == tag
              start = int(asked[1]) if resumes else 0
              print(start, file=open(sys.argv[1] + ".requests", "a"), flush=True)
              if start and start >= len(body):
                  self.send_error(416)
                  return
              self.send_response(206 if start else 200)
              if start:
                  self.send_header(
                      "Content-Range", "bytes %d-%d/%d" % (start, len(body) - 1, len(body)))
              self.send_header("Content-Length", str(len(body) - start))
              if path == "/ranges":
                  self.send_header("ETag", tag)
              if path == "/wordy":  # more than curl's stream buffers
                  self.send_header("X-Padding", "x" * 20000)
              self.end_headers()
              if path == "/ranges":
                  self.wfile.write(body[start:start + len(body) // 3 + 1])
                  return
              half = start + (len(body) - start) // 2
              self.wfile.write(body[start:half])
              self.wfile.flush()
              while path == "/held" and not os.path.exists(sys.argv[1] + ".release"):
                  time.sleep(0.05)
              if path in ("/slow", "/held"):
                  time.sleep(2)
              if path != "/cut":
                  self.wfile.write(body[half:])
          def log_message(self, *rest):
              pass
      server = http.server.ThreadingHTTPServer(("127.0.0.1", 0), Handler)
      print(server.server_port, flush=True)
      server.serve_forever()
      """#

    let url: String
    private let scratch: Scratch
    private let pid: pid_t

    init(serving content: [UInt8]) async throws {
      scratch = try Scratch()
      let log = scratch.file("port")
      try Data(content).write(to: URL(filePath: scratch.file("served")))
      pid = try await LocalProgram.start(
        ["/usr/bin/env", "python3", "-c", Self.program, scratch.file("served")], log: log)
      var port: Int?
      for _ in 0..<15_000 where port == nil {
        let text = try String(contentsOfFile: log, encoding: .utf8)
        if text.hasSuffix("\n") { port = Int(text.dropLast()) }
        try await Task.sleep(for: .milliseconds(20))
      }
      url = "http://127.0.0.1:\(try #require(port))"
    }

    var releaseFile: String { scratch.file("served.release") }

    var requests: [Int] {
      let text = try? String(contentsOfFile: scratch.file("served.requests"), encoding: .utf8)
      return (text ?? "").split(separator: "\n").compactMap { Int($0) }
    }

    deinit { kill(pid, SIGKILL) }
  }

  /// Returns a fake qcow2 image that is larger than the buffers of curl and of a socket.
  private static func image(_ filling: UInt8) -> [UInt8] {
    SampleFiles.qcow2 + [UInt8](repeating: filling, count: 3_000_000)
  }

  private let new = Self.image(2)
  private let scratch: Scratch
  private var cache: String { scratch.file("cache") }

  init() throws {
    scratch = try Scratch()
    try FileManager.default.createDirectory(
      atPath: scratch.file("cache"), withIntermediateDirectories: true,
      attributes: [.posixPermissions: 0o700])
  }

  /// Downloads without a checksum, and returns the one that the refusal then shows.
  private func fetch(_ url: String) async throws -> SHA256Sum? {
    do throws(ForgeError) {
      _ = try await Artifacts(cache: cache).fetch(ArtifactSource(url), as: .image)
      return nil
    } catch {
      guard let line = error.advice.firstMatch(of: /sha256: (\w{64})/) else { throw error }
      return SHA256Sum(line.1)
    }
  }

  @Test func plainHTTPDownloadIsRefusedUntilItsChecksumIsSetAndIsNotDownloadedAgain() async throws {
    let server = try await Server(serving: new)
    let artifacts = Artifacts(cache: cache)
    let sum = try await fetch(server.url)
    #expect(sum == SHA256Sum(hashing: new))
    #expect(!artifacts.isAvailableLocally(ArtifactSource(server.url, sha256: Samples.sum)))
    #expect(
      try await artifacts.fetch(ArtifactSource(server.url, sha256: sum), as: .image).sum == sum)
    #expect(server.requests == [0])
  }

  private func path(of url: String) -> String {
    "\(cache)/\(Blueprint.digest([url, ""]).prefix(24))"
  }

  private func parts() throws -> [String] {
    try FileManager.default.contentsOfDirectory(atPath: cache).filter {
      $0.contains(".part") || $0.hasSuffix(".headers")
    }
  }

  /// Leaves the first 1,000,000 bytes of a download in the cache, as a killed run would.
  private func leavePartialDownload(_ content: [UInt8], of url: String, tag: String?) throws {
    try PrivateFile.write(Data(content.prefix(1_000_000)), to: path(of: url) + ".partial")
    let headers =
      "HTTP/1.1 302 Found\r\nETag: \"x\"\r\n\r\n"
      + "HTTP/1.1 200 OK\r\nContent-Length: \(content.count)\r\n"
    try Data((headers + (tag.map { "ETag: \"\($0)\"\r\n" } ?? "") + "\r\n").utf8)
      .write(to: URL(filePath: path(of: url) + ".headers"))
  }

  @Test func localWriteErrorIsReportedAsSaveFailureNotURLFailure() async throws {
    let server = try await Server(serving: new)
    let url = server.url + "/wordy"
    try FileManager.default.createSymbolicLink(
      atPath: path(of: url) + ".headers", withDestinationPath: "/dev/full")
    let error = await #expect(throws: ForgeError.self) { try await fetch(url) }
    #expect(error?.summary.hasSuffix("cannot be saved") == true)
    #expect(error?.observed.contains("curl") == true)
    let download = Download(source: ArtifactSource(server.url), what: "it", path: cache)
    #expect(download.saveError("", room: ByteCount(bytes: 0)).observed == "the local disk is full")
  }

  @Test func interruptedDownloadResumesWithRangeRequests() async throws {
    let server = try await Server(serving: new)
    let url = server.url + "/ranges"
    try Data(new).write(to: URL(filePath: scratch.file("new")))
    let sum = try await LocalProgram.run(["/usr/bin/md5sum", scratch.file("new")]).standardOutput
    try leavePartialDownload(new, of: url, tag: String(sum.prefix(32)))
    #expect(try await fetch(url) == SHA256Sum(hashing: new))
    #expect(server.requests == (0...2).map { 1_000_000 + $0 * (new.count / 3 + 1) })
    #expect(try parts().isEmpty)
  }

  /// The server may or may not support ranges, and the partial file has an outdated ETag or none.
  @Test(arguments: ["/ranges", "/plain"], ["old", nil])
  func partialDownloadOfOlderFileVersionIsDiscarded(_ page: String, _ tag: String?) async throws {
    let server = try await Server(serving: new)
    try leavePartialDownload(Self.image(1), of: server.url + page, tag: tag)
    #expect(try await fetch(server.url + page) == SHA256Sum(hashing: new))
    #expect(try parts().isEmpty)
  }

  @Test func downloadReportsProgressWithTotalSize() async throws {
    let server = try await Server(serving: new)
    let seen = Locked<[[Int64]]>([])
    let release = server.releaseFile
    let artifacts = Artifacts(cache: cache) { _, done, total in
      seen.withLock { $0.append([done, total]) }
      if done > 0, total > 0 { _ = FileManager.default.createFile(atPath: release, contents: nil) }
    }
    var source = ArtifactSource(scratch.file("absent"))
    source.fallbackURL = server.url + "/held"
    source.sha256 = SHA256Sum(hashing: new)
    #expect(try await artifacts.fetch(source, as: .image).sum == SHA256Sum(hashing: new))
    #expect(seen.withLock { $0.contains { $0[0] > 0 && $0[1] == Int64(new.count) } })
  }

  /// Two `plan` commands can download the same URL at once, because they take no lock.
  @Test func concurrentDownloadsOfSameURLBothGetCompleteFile() async throws {
    let server = try await Server(serving: new)
    async let first = fetch(server.url + "/slow")
    async let second = fetch(server.url + "/slow")
    #expect(try await [first, second] == [SHA256Sum(hashing: new), SHA256Sum(hashing: new)])
    #expect(try parts().isEmpty)
    let kept = try Data(contentsOf: URL(filePath: path(of: server.url + "/slow")))
    #expect(kept == Data(new))
  }

  /// The curl process of the killed run keeps going, and the next run waits for it.
  @Test func runKilledDuringDownloadLeavesCacheUsableForNextRun() async throws {
    let server = try await Server(serving: new)
    try await Executable.inDirectory { tool in
      try tool.writeArtifacts()
      try tool.write(
        """
        version: 1
        cluster: north
        hypervisor: {uri: "test:///default"}
        image: {source: "\(server.url)/held"}
        dcos: {genconf: g, installer: {source: installer}}

        """, to: "dcosforge.yaml")
      let plan = "plan --state-dir s 2>&1"
      let left = try await tool.runInShell(
        """
        \(plan) >/dev/null &
        for i in $(seq 6000); do [ -s s/north/cache/*.partial ] && break; sleep 0.05; done
        kill -9 $!
        ls s/north/cache/*.partial
        : >\(server.releaseFile)
        """)
      #expect(left.standardOutput.contains(".part"), "\(left)")
      let cache = tool.directory.appending(path: "s/north/cache")
      for _ in 1...2 { _ = try await tool.runInShell(plan) }
      let files = try FileManager.default.contentsOfDirectory(atPath: cache.path())
      let name = String(path(of: server.url + "/held").split(separator: "/").last ?? "")
      #expect(Set(files) == [name, "checksums.json"])
      #expect(try Data(contentsOf: cache.appending(path: name)) == Data(new))
    }
  }

  @Test(arguments: [false, true]) func downloadedInstallerSurvivesDeletionOfCache(wasCached: Bool)
    async throws
  {
    let content = Array(SampleFiles.installer.utf8)
    let server = try await Server(serving: wasCached ? new : content)
    let artifacts = Artifacts(cache: cache)
    let url = server.url + "/installer"
    // A cached installer of an earlier version must also be moved out of the cache, so that it
    // survives the cache's deletion.
    let urls = wasCached ? [url, url + "-old"] : [url]
    for url in urls where wasCached { try PrivateFile.write(content, to: path(of: url)) }
    let found = try await artifacts.fetch(
      ArtifactSource(url, sha256: SHA256Sum(hashing: content)), as: .installer)
    try FileManager.default.removeItem(atPath: cache)
    #expect(found.sum == SHA256Sum(hashing: content))
    #expect(urls.allSatisfy { artifacts.isAvailableLocally(ArtifactSource($0, sha256: found.sum)) })
  }

  @Test func truncatedDownloadFailsAndIsNotCached() async throws {
    let server = try await Server(serving: new)
    let url = server.url + "/cut"
    let error = await #expect(throws: ForgeError.self) { try await fetch(url + "?sig=S") }
    #expect(error?.disposition == .retry)
    #expect(error?.subject == url + "?…")
    #expect(!Artifacts(cache: cache).isAvailableLocally(ArtifactSource(url + "?sig=S")))
  }
}
