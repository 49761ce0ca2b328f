// swift-tools-version: 6.2
import PackageDescription

// In CI warnings are errors; those of a newer compiler must not stop a user's build.
let refusesWarnings = Context.environment["DCOSFORGE_CI"] != nil

// The sanitizers' shorter builds set it: the directories and files of tests to build, without the
// executable.
let partOfTests = Context.environment["DCOSFORGE_PART_OF_TESTS"]?.split(separator: " ")

// What the newest language mode will demand, switched on early.
let strict: [SwiftSetting] =
  (refusesWarnings ? [.treatAllWarnings(as: .error)] : []) + [
    .swiftLanguageMode(.v6),
    .strictMemorySafety(),
    .enableUpcomingFeature("ExistentialAny"),
    .enableUpcomingFeature("InternalImportsByDefault"),
    .enableUpcomingFeature("MemberImportVisibility"),
    .enableUpcomingFeature("InferIsolatedConformances"),
    .enableUpcomingFeature("NonisolatedNonsendingByDefault"),
    .enableUpcomingFeature("ImmutableWeakCaptures"),
  ]

// A C library of the system (whose apt package the package manager names when it is missing) and
// our shims over it, so that a changed shim header rebuilds what includes it. Without `pkgConfig`
// it is not linked: its shim loads it when it is needed.
func shim(
  _ name: String, in folder: String = "Sources", pkgConfig: String?, apt: String, yum: String
) -> [Target] {
  [
    .systemLibrary(
      name: name + "System", path: "\(folder)/\(name)/System", pkgConfig: pkgConfig,
      providers: [.apt([apt]), .yum([yum])]),
    .target(
      name: name, dependencies: [.target(name: name + "System")], path: "\(folder)/\(name)",
      exclude: ["System"], cSettings: refusesWarnings ? [.treatAllWarnings(as: .error)] : []),
  ]
}

let argumentParser: Target.Dependency = .product(
  name: "ArgumentParser", package: "swift-argument-parser")
let subprocess: Target.Dependency = .product(name: "Subprocess", package: "swift-subprocess")
let systemPackage: Target.Dependency = .product(name: "SystemPackage", package: "swift-system")

// Simulation runs spend their time in these modules, so debug builds optimize them too. The others,
// and the tests, would take longer to compile than they save.
let optimized: Set = [
  "Support", "Model", "Redaction", "DCOS", "NodeProtocol", "Health", "Planning", "Ports", "Events",
  "Engine", "Simulation",
]

/// The target of one directory of `Sources/DCOSForgeCore`; `uses` names other such directories.
func module(
  _ name: String, as target: String? = nil, uses: String = "", _ others: [Target.Dependency] = [],
  exclude: [String] = [], resources: [Resource] = []
) -> Target {
  let optimization = SwiftSetting.unsafeFlags(
    ["-O", "-whole-module-optimization", "-num-threads", "2"], .when(configuration: .debug))
  return .target(
    name: target ?? "Forge" + name,
    dependencies: uses.split(whereSeparator: \.isWhitespace).map {
      .target(name: $0 == "Operations" ? "DCOSForgeCore" : "Forge" + $0)
    } + others,
    path: "Sources/DCOSForgeCore/" + name, exclude: exclude, resources: resources,
    swiftSettings: strict + (optimized.contains(name) && partOfTests == nil ? [optimization] : []))
}

// From the bottom up; docs/architecture.md describes them.
let modules: [Target] = [
  module("Support", ["CCrypto"], exclude: ["CCrypto"]),
  module("Model", uses: "Support"),
  module("Redaction", uses: "Model"),
  module("DCOS", uses: "Support Model"),
  module("Configuration", uses: "Support Model Redaction DCOS", ["CYAML", systemPackage]),
  // The files that `init` writes and the scripts that nodes run are compiled into the executable.
  module(
    "Genconf", uses: "Support Model Redaction DCOS Configuration",
    resources: [.embedInCode("Shipped")]),
  module("NodeProtocol", uses: "Support Model DCOS", resources: [.embedInCode("Scripts")]),
  module("Health", uses: "Support Model DCOS NodeProtocol"),
  module("LibvirtXML", uses: "Model"),
  module("Planning", uses: "Support Model DCOS Genconf NodeProtocol"),
  module("Ports", uses: "Support Model NodeProtocol"),
  module("Keys", uses: "Support Model", ["CKeys", systemPackage], exclude: ["CKeys"]),
  module("Events", uses: "Support Model Redaction Health Planning Keys", [systemPackage]),
  module(
    "Libvirt", uses: "Support Model LibvirtXML Ports Keys",
    ["CLibvirt", subprocess, systemPackage]),
  module(
    "SSH", uses: "Support Model NodeProtocol Ports Keys", ["CSSH2", subprocess, systemPackage]),
  module(
    "Simulation", uses: "Support Model DCOS NodeProtocol LibvirtXML Planning Ports Keys Events"),
  module("Engine", uses: "Support Model Redaction Planning Ports Events"),
  module(
    "State",
    uses: """
      Support Model DCOS Configuration Genconf NodeProtocol Planning Ports Keys Events Engine
      """,
    [subprocess, systemPackage]),
  module("ClusterAccess", uses: "Support Model NodeProtocol Health Planning Ports Engine State"),
  module(
    "Steps",
    uses: """
      Support Model Redaction DCOS NodeProtocol Health Planning Ports Keys Events Engine State
      ClusterAccess
      """),
  module(
    "Operations", as: "DCOSForgeCore",
    uses: """
      Support Model Redaction DCOS Configuration Genconf NodeProtocol Health Planning
      Ports Keys Events SSH Engine State ClusterAccess Steps
      """, [subprocess, systemPackage]),
  module(
    "Rehearsal",
    uses: """
      Support Model Redaction DCOS NodeProtocol Planning Ports Events Simulation Engine State
      ClusterAccess Operations
      """),
  module(
    "Reporting",
    uses: """
      Support Model Redaction DCOS Configuration Genconf NodeProtocol Health Planning Events
      Simulation Engine State Operations Rehearsal
      """, [systemPackage]),
]
let moduleNames: [Target.Dependency] = modules.map { .target(name: $0.name) }

// `make build CONFIG=release` says it. Other builds would link again after each commit.
let commit = Context.environment["DCOSFORGE_COMMIT"].flatMap { $0.isEmpty ? nil : $0 }

let executable: [Target] = [
  .target(
    name: "CTerminal", path: "Sources/DCOSForge/CTerminal",
    cSettings: commit.map { [.define("DCOSFORGE_COMMIT", to: "\"\($0)\"")] } ?? []),
  .executableTarget(
    name: "DCOSForge",
    dependencies: moduleNames + ["CTerminal", argumentParser, systemPackage],
    exclude: ["CTerminal"],
    swiftSettings: strict),
]

let testSupport = Target.testTarget(
  name: "ForgeTestSupport", dependencies: moduleNames + [subprocess, systemPackage],
  path: "Tests/DCOSForgeCoreTests/Support", swiftSettings: strict)

// A target for each: the compiler's time for `#expect` grows with the square of a module's size.
// With the files that are not sources.
let testDirectories: KeyValuePairs<String, [String]> = [
  "ClusterAccess": [], "CommandLine": [], "Configuration": [], "Contract": [], "DCOS": [],
  "Engine": [], "Genconf": ["Verdicts", "Reports"], "Health": ["messages.tsv"], "Integration": [],
  "Libvirt": [], "LibvirtXML": [], "NodeProtocol": ["Recorded"], "Operations": [], "Planning": [],
  "Rehearsal": [], "Released": ["Recorded"], "Reporting": [], "SSH": [], "Simulation": [],
  "State": [], "Steps": [], "Tidy": [],
]

func tests(_ directory: String, exclude: [String]) -> Target? {
  let parts = partOfTests?.filter { $0.split(separator: "/")[0] == directory }
  guard parts?.isEmpty != true else { return nil }
  let files = parts?.map { String($0.dropFirst(directory.count + 1)) }.filter { !$0.isEmpty } ?? []
  return .testTarget(
    name: directory == "Operations" ? "DCOSForgeCoreTests" : "Forge\(directory)Tests",
    dependencies: moduleNames + ["ForgeTestSupport", subprocess, systemPackage]
      + (directory == "CommandLine" ? ["DCOSForge"] : []),
    path: "Tests/DCOSForgeCoreTests/" + directory, exclude: exclude,
    sources: files.isEmpty ? nil : files, swiftSettings: strict)
}

let package = Package(
  name: "dcosforge",
  products: partOfTests == nil ? [.executable(name: "dcosforge", targets: ["DCOSForge"])] : [],
  dependencies: [
    .package(url: "https://github.com/apple/swift-argument-parser", from: "1.8.2"),
    .package(url: "https://github.com/swiftlang/swift-subprocess", from: "1.0.2"),
    .package(url: "https://github.com/apple/swift-system", from: "1.8.1"),
  ],
  targets: shim("CLibvirt", pkgConfig: nil, apt: "libvirt-dev", yum: "libvirt-devel")
    + shim("CSSH2", pkgConfig: "libssh2", apt: "libssh2-1-dev", yum: "libssh2-devel")
    + shim("CYAML", pkgConfig: "yaml-0.1", apt: "libyaml-dev", yum: "libyaml-devel")
    + shim(
      "CCrypto", in: "Sources/DCOSForgeCore/Support", pkgConfig: "libcrypto", apt: "libssl-dev",
      yum: "openssl-devel")
    + [.target(name: "CKeys", path: "Sources/DCOSForgeCore/Keys/CKeys")] + modules
    + (partOfTests == nil ? executable : [])
    + [testSupport] + testDirectories.compactMap(tests)
)
