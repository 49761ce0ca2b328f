import Foundation
import Testing

@testable import ForgeFiles
@testable import ForgeModel
@testable import ForgePlanning
@testable import ForgeTestBasics
@testable import ForgeTestHosts
@testable import ForgeTestSamples

/// Tests of fetching images and installers, and of caching their checksums.
@Suite(.limited(.io)) struct ArtifactsTests {
  private func sum(_ text: String, in scratch: Scratch, _ artifacts: Artifacts) async throws
    -> SHA256Sum
  {
    let path = scratch.file("image")
    try (Data(SampleFiles.qcow2) + Data(text.utf8)).write(to: URL(filePath: path))
    // Keep the modification time fixed, as `cp -p`, `rsync -t` or deliberate tampering would.
    try FileManager.default.setAttributes(
      [.modificationDate: Date(timeIntervalSince1970: 1_700_000_000)], ofItemAtPath: path)
    return try await artifacts.fetch(ArtifactSource(path), as: .image).sum
  }

  @Test func changedFileWithTheSameSizeAndModificationTimeGetsANewChecksum() async throws {
    let scratch = try Scratch()
    let artifacts = Artifacts(cache: scratch.file("cache"))
    let first = try await sum("one", in: scratch, artifacts)
    #expect(try await sum("two", in: scratch, artifacts) != first)
    #expect(try await sum("one", in: scratch, artifacts) == first)
    let error = await #expect(throws: ForgeError.self) {
      _ = try await sum("two", in: scratch, artifacts)
      _ = try await artifacts.fetch(
        ArtifactSource(scratch.file("image"), sha256: first), as: .image)
    }
    #expect(error?.code == .imageChecksum && error?.advice.contains(".source") == false)
  }

  @Test(arguments: [
    ("http://mirror/a", true), ("https://downloads.dcos.io/a", true), ("https://mirror/a", false),
    ("https://jo@Downloads.Mesosphere.com.:443/a", true), ("/local/a", false),
  ])
  func downloadFromPlainHTTPOrTheVendorNeedsAChecksum(url: String, isRefused: Bool) throws {
    for artifact in [Artifact.image, .installer, .nginxArchive] {
      let refusal = artifact.refusal(of: Samples.sum, from: ArtifactSource(url))
      #expect((refusal?.advice.hasSuffix("sha256: \(Samples.sum)") == true) == isRefused)
      let pinned = ArtifactSource(url, sha256: Samples.sum)
      #expect(artifact.refusal(of: Samples.sum, from: pinned) == nil)
    }
    let published = try #require(
      SHA256Sum("f42800c773a79c8fa4b5ae837626805ac67420d388433bbc9891520b17668ba9"))
    #expect(Artifact.installer.refusal(of: published, from: ArtifactSource(url)) == nil)
  }

  @Test func fetchRejectsAFIFOWithoutBlocking() async throws {
    let scratch = try Scratch()
    let artifacts = Artifacts(cache: scratch.file("cache"))
    let path = scratch.file("fifo")
    #expect(unsafe mkfifo(path, 0o600) == 0)
    await expectError(.configuration, "the node image is not a regular file") {
      _ = try await artifacts.fetch(ArtifactSource(path), as: .image)
    }
  }

  @Test(arguments: [
    ("https://user:secret@host/a", "https://host/a"), ("http://u@h:1?x=@", "http://h:1?…"),
    ("http://h/i.qcow2?token=S&sig=S", "http://h/i.qcow2?…"), ("http://h/a#key@b", "http://h/a?…"),
    ("https://host/a@b", "https://host/a@b"), ("/a/b@c", "/a/b@c"),
  ])
  func displayedURLOmitsCredentialsQueryAndFragment(_ location: String, _ place: String) {
    #expect(ArtifactSource(location).place == place)
  }

  @Test func corruptCachedChecksumIsRecomputed() async throws {
    let scratch = try Scratch()
    let artifacts = Artifacts(cache: scratch.file("cache"))
    let first = try await sum("one", in: scratch, artifacts)
    let record = URL(filePath: scratch.file("cache/checksums.json"))
    let text = try String(contentsOf: record, encoding: .utf8)
    for garbled in ["zz", ""] {
      try Data(text.replacingOccurrences(of: first.description, with: garbled).utf8)
        .write(to: record)
      let again = try await artifacts.fetch(ArtifactSource(scratch.file("image")), as: .image)
      #expect(again.sum == first)
      let mended = try String(contentsOf: record, encoding: .utf8)
      #expect(mended.contains(first.description))
    }
  }

  /// The whole query is removed, because any parameter may be a signature. A `#` that starts a YAML
  /// comment is not a URL fragment, so the comment stays.
  @Test func queriesAndFragmentsOfHTTPURLsAreRemovedForTheDiagnosticBundle() {
    let file = """
      image: {source: "http://h/i.qcow2?a=1&sig=S3cr3tS", sha256: ab} # http://h/b
      installer: https://h/x#S3cr3tS
      uri: qemu+ssh://root@h/system?keyfile=/k

      """
    #expect(
      ArtifactSource.withoutQueries(file) == """
        image: {source: "http://h/i.qcow2?… sha256: ab} # http://h/b
        installer: https://h/x?…
        uri: qemu+ssh://root@h/system?keyfile=/k

        """)
  }

  @Test func curlIsRestrictedToHTTPSAndGetsNoCredentialsInItsArguments() {
    let words = Download(source: ArtifactSource("https://u:p@h/x"), what: "", path: "/t")
      .curlArguments(from: 0)
    #expect(words.contains("=https") && !words.joined().contains("u:p"))
    #expect(words.contains("--globoff"))
    #expect(
      Download(source: ArtifactSource("http://h/\"\\"), what: "", path: "/t").curlConfiguration
        == "url = \"http://h/\\\"\\\\\"\n")
  }
}
