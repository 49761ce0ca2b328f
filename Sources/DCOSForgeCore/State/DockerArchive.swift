import ForgeKeys
internal import FoundationEssentials
internal import Subprocess

/// What GNU tar finds in the output of `docker save`, compressed or not.
struct DockerArchive {
  private struct Image: Decodable {
    enum CodingKeys: String, CodingKey { case tags = "RepoTags" }

    var tags: [String]?
  }

  private(set) var damage: FileStructure.Damage?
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
      damage = Self.diagnose(result.standardError.lowercased())
      guard result.terminationStatus.isSuccess else { return }
      manifest = result.standardOutput
      try? PrivateFile.write(Data(result.standardOutput), to: cache)
    }
    let images = (try? JSONDecoder().decode([Image].self, from: Data(manifest ?? []))) ?? []
    tags = images.isEmpty ? nil : images.flatMap { $0.tags ?? [] }
  }

  /// Reads the messages of gzip, xz, bzip2 and then tar, which only sees their output end.
  private static func diagnose(_ errors: String) -> FileStructure.Damage? {
    let signs: [(text: String, damage: FileStructure.Damage)] = [
      ("unexpected end of", .truncated), ("ends unexpectedly", .truncated),
      ("invalid compressed data", .malformed), ("data is corrupt", .malformed),
      ("data integrity error", .malformed), ("unexpected eof", .truncated),
      ("not look like a tar archive", .malformed), ("skipping to next header", .malformed),
    ]
    return signs.first { errors.contains($0.text) }?.damage
  }
}
