import ForgeKeys
import ForgeModel
import ForgePrograms
import ForgeSupport
internal import FoundationEssentials
internal import Subprocess

/// The output of `docker save`, possibly compressed, as inspected with GNU tar.
struct DockerArchive: Codable {
  private struct Image: Decodable {
    enum CodingKeys: String, CodingKey {
      case tags = "RepoTags"
      case config = "Config"
    }

    var tags: [String]?
    var config: String?
  }

  private struct Config: Decodable {
    var architecture: String
  }

  private enum Member {
    case content(Data)
    case absent
    /// A file that could not be read, with the damage if tar's output shows it.
    case unreadable(FileStructure.Damage?)
  }

  private var damage: FileStructure.Damage?
  private var hasImages = true
  /// The image's CPU architecture, or nil unless the archive has exactly one image.
  private var architecture: String?
  /// The images' tags, or nil without a manifest, which Docker 1.10 and later writes.
  private(set) var tags: [String]?

  /// Inspects an archive. The result for a complete one is saved in the file `cache`, because
  /// decompressing it takes seconds.
  init(_ path: String, cache: String, isReadOnly: Bool = false) async {
    if let bytes = try? PrivateFile.read(cache), let known: Self = Self.decode(Data(bytes)) {
      self = known
      return
    }
    switch await Self.member("manifest.json", of: path) {
    case .unreadable(let found): damage = found
    case .absent:
      switch await Self.member("repositories", of: path) {
      case .content(let list): hasImages = list.first == UInt8(ascii: "{")
      case .absent, .unreadable: hasImages = false
      }
    case .content(let manifest):
      let images: [Image] = Self.decode(manifest) ?? []
      tags = images.isEmpty ? nil : images.flatMap { $0.tags ?? [] }
      if images.count == 1, let name = images[0].config,
        case .content(let config) = await Self.member(name, of: path)
      {
        architecture = (Self.decode(config) as Config?)?.architecture
      }
      if !isReadOnly { try? PrivateFile.write(JSONEncoder().encode(self), to: cache) }
    }
  }

  /// Returns an error if the bootstrap node could not load or run the image.
  func fault(_ what: String, on place: String) -> ForgeError? {
    if let damage { return damage.error(what, on: place) }
    let seen: String
    if !hasImages {
      seen = "has no manifest.json at its top level, so it is not the output of `docker save`"
    } else if let architecture, !["amd64", "386", ""].contains(architecture) {
      seen = "has an image for \(architecture.excerpt), not amd64"
    } else {
      return nil
    }
    let advice =
      "create it with `docker pull --platform linux/amd64 IMAGE` and `docker save -o FILE IMAGE`"
    return ForgeError(
      .configuration, "\(what) \(seen)", on: place, next: [.external(.provideFile, advice)])
  }

  private static func decode<Value: Decodable>(_ json: Data) -> Value? {
    try? JSONDecoder().decode(Value.self, from: json)
  }

  private static func member(_ name: String, of path: String) async -> Member {
    guard !name.contains("\0"),
      let result = try? await Subprocess.run(
        .program("tar", ["-xO", "--force-local", "-f", path, "--", name]),
        output: .bytes(limit: 1 << 20), error: .string(limit: 1 << 20))
    else { return .unreadable(nil) }
    if result.terminationStatus.isSuccess { return .content(Data(result.standardOutput)) }
    let errors: String = result.standardError
    let damage = FileStructure.Damage(reportedIn: errors)
    guard damage == nil, errors.contains("Not found in archive") else { return .unreadable(damage) }
    // Retry with a `./` prefix, which `tar -C DIR -c .` writes and Docker also accepts.
    if name.hasPrefix("./") { return .absent }
    return await member("./" + name, of: path)
  }
}
