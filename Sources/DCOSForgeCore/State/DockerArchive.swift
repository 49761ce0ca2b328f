import ForgeKeys
internal import FoundationEssentials
internal import Subprocess

/// What GNU tar finds in the output of `docker save`, compressed or not.
struct DockerArchive {
  private struct Image: Decodable {
    enum CodingKeys: String, CodingKey { case tags = "RepoTags" }

    var tags: [String]?
  }

  private(set) var isTruncated = false
  /// Nil without a manifest, which Docker writes from 1.10 on.
  private(set) var tags: [String]?

  /// `cache` keeps the manifest of a complete archive, because decompressing takes seconds.
  init(_ path: String, cache: String) async {
    var manifest = try? PrivateFile.read(cache)
    if manifest == nil,
      let result = try? await Subprocess.run(
        .name("tar"),
        arguments: ["-xO", "--force-local", "--no-anchored", "-f", path, "manifest.json"],
        environment: .inherit.updating(["TAR_OPTIONS": "", "LC_ALL": "C"]),
        output: .bytes(limit: 1 << 20), error: .string(limit: 1 << 20))
    {
      // The words of tar; of gzip and xz; of bzip2.
      isTruncated = ["unexpected eof", "unexpected end of", "ends unexpectedly"].contains {
        result.standardError.lowercased().contains($0)
      }
      guard result.terminationStatus.isSuccess else { return }
      manifest = result.standardOutput
      try? PrivateFile.write(Data(result.standardOutput), to: cache)
    }
    let images = (try? JSONDecoder().decode([Image].self, from: Data(manifest ?? []))) ?? []
    tags = images.isEmpty ? nil : images.flatMap { $0.tags ?? [] }
  }
}
