// swift-tools-version: 6.3
import PackageDescription

// MARK: settings
// docs/performance.md has the measurements behind them.

let environment = Context.environment

// Warnings are errors only in CI, because those of a newer compiler must not stop a user's build.
let refusesWarnings = environment["DCOSFORGE_CI"] != nil

// A debug build skips the compiler's checks of itself, and its hash of the generated code. It has
// debug information only with DCOSFORGE_DEBUG_INFO=1, which a debugger needs.
let shortcuts =
  ["-sil-verify-none", "-disable-llvm-verify", "-disable-incremental-llvm-codegen"]
  + (environment["DCOSFORGE_DEBUG_INFO"] == nil ? ["-gnone"] : [])

let settings: [SwiftSetting] =
  (refusesWarnings ? [.treatAllWarnings(as: .error)] : []) + [
    .swiftLanguageMode(.v6),
    .strictMemorySafety(),
    .enableUpcomingFeature("ExistentialAny"),
    .enableUpcomingFeature("InternalImportsByDefault"),
    .enableUpcomingFeature("MemberImportVisibility"),
    .enableUpcomingFeature("InferIsolatedConformances"),
    .enableUpcomingFeature("NonisolatedNonsendingByDefault"),
    .enableUpcomingFeature("ImmutableWeakCaptures"),
    .unsafeFlags(shortcuts.flatMap { ["-Xfrontend", $0] }, .when(configuration: .debug)),
  ]

// Optimizing a module takes four times as long, which pays only for Support's loops over bytes.
// DCOSFORGE_OPTIMIZE=1 optimizes all modules, for long simulation runs.
func optimization(of module: String) -> [SwiftSetting] {
  let flags = ["-O", "-whole-module-optimization", "-disable-batch-mode", "-num-threads", "2"]
  return environment["DCOSFORGE_OPTIMIZE"] != nil || module == "Support"
    ? [.unsafeFlags(flags, .when(configuration: .debug))] : []
}

// MARK: sources

let argumentParser: Target.Dependency = .product(
  name: "ArgumentParser", package: "swift-argument-parser")
let algorithms: Target.Dependency = .product(name: "Algorithms", package: "swift-algorithms")
let heap: Target.Dependency = .product(name: "HeapModule", package: "swift-collections")
let subprocess: Target.Dependency = .product(name: "Subprocess", package: "swift-subprocess")
let systemPackage: Target.Dependency = .product(name: "SystemPackage", package: "swift-system")

/// Returns a C library of the system, and our shim over it.
///
/// Without `pkgConfig` the library is not linked, and its shim loads it when it is needed.
func shim(
  _ name: String, in directory: String = "Sources", pkgConfig: String?, apt: String, yum: String
) -> [Target] {
  [
    .systemLibrary(
      name: name + "System", path: "\(directory)/\(name)/System", pkgConfig: pkgConfig,
      providers: [.apt([apt]), .yum([yum])]),
    .target(
      name: name, dependencies: [.target(name: name + "System")], path: "\(directory)/\(name)",
      exclude: ["System"], cSettings: refusesWarnings ? [.treatAllWarnings(as: .error)] : []),
  ]
}

let shims =
  shim("CLibvirt", pkgConfig: nil, apt: "libvirt-dev", yum: "libvirt-devel")
  + shim("CSSH2", pkgConfig: "libssh2", apt: "libssh2-1-dev", yum: "libssh2-devel")
  + shim("CYAML", pkgConfig: "yaml-0.1", apt: "libyaml-dev", yum: "libyaml-devel")
  + shim(
    "CCrypto", in: "Sources/DCOSForgeCore/Pure/Support", pkgConfig: "libcrypto", apt: "libssl-dev",
    yum: "openssl-devel")
  + [
    .target(name: "CKeys", path: "Sources/DCOSForgeCore/Adapters/Keys/CKeys"),
    .systemLibrary(name: "CZlib", providers: [.apt(["zlib1g-dev"]), .yum(["zlib-devel"])]),
  ]

/// Returns the module `ForgeX` for the directory `Sources/DCOSForgeCore/GROUP/X`.
func module(
  _ directory: String, uses: [Target.Dependency], exclude: [String] = [],
  resources: [Resource] = [], plugins: [Target.PluginUsage] = []
) -> Target {
  let name = String(directory.split(separator: "/")[1])
  return .target(
    name: "Forge" + name, dependencies: uses, path: "Sources/DCOSForgeCore/" + directory,
    exclude: exclude, resources: resources, swiftSettings: settings + optimization(of: name),
    plugins: plugins)
}

// From the bottom up; docs/architecture.md describes them.
let modules: [Target] = [
  module("Pure/Support", uses: ["CCrypto", algorithms], exclude: ["CCrypto"]),
  module("Pure/Model", uses: ["ForgeSupport", systemPackage]),
  module("Pure/Redaction", uses: ["ForgeModel"]),
  module("Pure/DCOS", uses: ["ForgeSupport", "ForgeModel"]),
  module(
    "Pure/Configuration",
    uses: [
      "ForgeSupport", "ForgeModel", "ForgeRedaction", "ForgeDCOS", "CYAML", systemPackage,
      algorithms,
    ]),
  // The files that `init` writes and the scripts that nodes run are compiled into the executable.
  module(
    "Pure/Genconf",
    uses: [
      "ForgeSupport", "ForgeModel", "ForgeRedaction", "ForgeDCOS", "ForgeConfiguration", algorithms,
    ],
    resources: [.embedInCode("Shipped")]),
  module(
    "Pure/NodeProtocol", uses: ["ForgeSupport", "ForgeModel", "ForgeDCOS", algorithms],
    exclude: ["Scripts"],
    plugins: ["EmbedScripts"]
  ),
  module(
    "Pure/Health",
    uses: ["ForgeSupport", "ForgeModel", "ForgeDCOS", "ForgeNodeProtocol", algorithms]),
  module("Pure/LibvirtXML", uses: ["ForgeSupport", "ForgeModel"]),
  module(
    "Pure/Planning",
    uses: [
      "ForgeSupport", "ForgeModel", "ForgeDCOS", "ForgeGenconf", "ForgeNodeProtocol", "ForgeHealth",
      algorithms,
    ]),
  module("Adapters/Ports", uses: ["ForgeSupport", "ForgeModel", "ForgeNodeProtocol"]),
  module("Adapters/Programs", uses: ["ForgeModel", subprocess]),
  module(
    "Adapters/Keys", uses: ["ForgeSupport", "ForgeModel", "CKeys", systemPackage, algorithms],
    exclude: ["CKeys"]),
  module(
    "Adapters/Events",
    uses: [
      "ForgeSupport", "ForgeModel", "ForgeRedaction", "ForgeHealth", "ForgePlanning", "ForgeKeys",
      systemPackage,
    ]),
  module(
    "Adapters/Libvirt",
    uses: [
      "ForgeSupport", "ForgeModel", "ForgeLibvirtXML", "ForgePorts", "ForgePrograms", "ForgeKeys",
      "CLibvirt", subprocess, systemPackage,
    ]),
  module(
    "Adapters/SSH",
    uses: [
      "ForgeSupport", "ForgeModel", "ForgeNodeProtocol", "ForgePorts", "ForgePrograms", "ForgeKeys",
      "CSSH2", subprocess, systemPackage, heap,
    ]),
  module(
    "Simulation/World",
    uses: [
      "ForgeSupport", "ForgeModel", "ForgeDCOS", "ForgeNodeProtocol", "ForgeLibvirtXML",
      "ForgePlanning", "ForgePorts", "ForgeKeys", "ForgeEvents", algorithms, heap,
    ]),
  module(
    "Operations/Engine",
    uses: [
      "ForgeSupport", "ForgeModel", "ForgeRedaction", "ForgeHealth", "ForgePlanning", "ForgePorts",
      "ForgeEvents", heap,
    ]),
  module(
    "Adapters/Files",
    uses: [
      "ForgeSupport", "ForgeModel", "ForgeDCOS", "ForgeConfiguration", "ForgeGenconf",
      "ForgeNodeProtocol", "ForgePlanning", "ForgePorts", "ForgePrograms", "ForgeKeys",
      "ForgeEvents", "ForgeEngine", "CZlib", subprocess, systemPackage,
    ]),
  module(
    "Operations/ClusterAccess",
    uses: [
      "ForgeSupport", "ForgeModel", "ForgeDCOS", "ForgeNodeProtocol", "ForgeHealth",
      "ForgeLibvirtXML", "ForgePlanning", "ForgePorts", "ForgeEngine", "ForgeFiles", algorithms,
    ]),
  module(
    "Operations/Steps",
    uses: [
      "ForgeSupport", "ForgeModel", "ForgeRedaction", "ForgeDCOS", "ForgeNodeProtocol",
      "ForgeHealth", "ForgeLibvirtXML", "ForgePlanning", "ForgePorts", "ForgeKeys", "ForgeEvents",
      "ForgeEngine", "ForgeFiles", "ForgeClusterAccess",
    ]),
  module(
    "Operations/Workflows",
    uses: [
      "ForgeSupport", "ForgeModel", "ForgeRedaction", "ForgeDCOS", "ForgeConfiguration",
      "ForgeGenconf", "ForgeNodeProtocol", "ForgeHealth", "ForgePlanning", "ForgePorts",
      "ForgePrograms", "ForgeKeys", "ForgeEvents", "ForgeSSH", "ForgeEngine", "ForgeFiles",
      "ForgeClusterAccess", "ForgeSteps", subprocess, systemPackage,
    ]),
  module(
    "Simulation/Rehearsal",
    uses: [
      "ForgeSupport", "ForgeModel", "ForgeRedaction", "ForgeDCOS", "ForgeNodeProtocol",
      "ForgePlanning", "ForgePorts", "ForgeEvents", "ForgeWorld", "ForgeEngine", "ForgeFiles",
      "ForgeClusterAccess", "ForgeWorkflows",
    ]),
  module(
    "Operations/Reporting",
    uses: [
      "ForgeSupport", "ForgeModel", "ForgeRedaction", "ForgeDCOS", "ForgeConfiguration",
      "ForgeGenconf", "ForgeNodeProtocol", "ForgeHealth", "ForgePlanning", "ForgeEvents",
      "ForgeWorld", "ForgeEngine", "ForgeFiles", "ForgeWorkflows", "ForgeRehearsal", systemPackage,
      algorithms,
    ]),
]

// Only `make build CONFIG=release` sets it, so that other builds do not link again after each
// commit.
let commit = environment["DCOSFORGE_COMMIT"].flatMap { $0.isEmpty ? nil : $0 }

let executable: [Target] = [
  .target(
    name: "CTerminal", path: "Sources/DCOSForge/CTerminal",
    cSettings: commit.map { [.define("DCOSFORGE_COMMIT", to: "\"\($0)\"")] } ?? []),
  .executableTarget(
    name: "DCOSForge",
    dependencies: modules.map { .target(name: $0.name) } + [
      "CTerminal", argumentParser, subprocess, systemPackage,
    ],
    exclude: ["CTerminal"], swiftSettings: settings),
]

// MARK: tests

// The directories or files of tests to build, such as `Planning SSH`, or nil for all. `make lint`
// thus builds one target of tests and no module.
let partOfTests = environment["DCOSFORGE_PART_OF_TESTS"]?.split(separator: " ")

/// Returns the target of a directory of tests, or nil if it is not to be built.
func tests(
  _ name: String, at root: String, _ directory: String, _ uses: [Target.Dependency],
  exclude: [String] = []
) -> Target? {
  let parts = partOfTests?.filter { $0.split(separator: "/")[0] == directory }
  guard parts.map({ !$0.isEmpty }) ?? (directory != "Tidy") else { return nil }
  let files = parts?.map { String($0.dropFirst(directory.count + 1)) }.filter { !$0.isEmpty } ?? []
  return .testTarget(
    name: name, dependencies: uses, path: root + directory, exclude: exclude,
    sources: files.isEmpty ? nil : files, swiftSettings: settings)
}

func unitTests(_ directory: String, uses: [Target.Dependency], exclude: [String] = []) -> Target? {
  tests(
    "Forge\(directory)Tests", at: "Tests/DCOSForgeCoreTests/", directory, uses, exclude: exclude)
}

/// Returns tests that need root or other programs, which `make test` builds and `swift test` does
/// not.
func integrationTests(_ directory: String, uses: [Target.Dependency]) -> Target? {
  guard environment["DCOSFORGE_INTEGRATION"] != nil else { return nil }
  return tests("Forge\(directory)IntegrationTests", at: "Tests/IntegrationTests/", directory, uses)
}

/// Returns helpers that several targets of tests share.
func support(_ directory: String, uses: [Target.Dependency]) -> Target {
  .testTarget(
    name: "ForgeTest" + directory, dependencies: uses,
    path: "Tests/DCOSForgeCoreTests/Support/" + directory, swiftSettings: settings)
}

let testSupport = [
  support("Basics", uses: []),
  support("Samples", uses: ["ForgeGenconf", "ForgeHealth"]),
  support(
    "Hosts", uses: ["ForgeFiles", "ForgeTestBasics", "ForgeTestSamples", subprocess, systemPackage]
  ),
  support("Plans", uses: ["ForgePlanning", "ForgeTestSamples"]),
  support("Hypervisors", uses: ["ForgeLibvirt", "ForgeWorld", "ForgeTestSamples"]),
  support("Simulated", uses: ["ForgeReporting", "ForgeTestBasics", "ForgeTestPlans"]),
  .testTarget(
    name: "ForgeTestSandboxes", dependencies: ["ForgeSSH", "ForgeTestHosts"],
    path: "Tests/IntegrationTests/Support", swiftSettings: settings),
]

// Only `make lint` builds Tidy.
let unitTargets = [
  unitTests("ClusterAccess", uses: ["ForgeTestSimulated"]),
  unitTests("CommandLine", uses: ["DCOSForge", "ForgeTestHosts", "ForgeTestPlans"]),
  unitTests("Configuration", uses: ["ForgeTestBasics", "ForgeTestSamples"]),
  unitTests("Contract", uses: ["ForgeTestHosts", "ForgeTestHypervisors", "ForgeTestSimulated"]),
  unitTests(
    "DCOS", uses: ["ForgeGenconf", "ForgeNodeProtocol", "ForgeTestBasics", "ForgeTestSamples"]),
  unitTests("Engine", uses: ["ForgeTestSimulated"]),
  unitTests(
    "Genconf", uses: ["ForgeTestBasics", "ForgeTestSamples"], exclude: ["Verdicts", "Reports"]),
  unitTests("Health", uses: ["ForgeTestHosts", "ForgeTestSimulated"], exclude: ["messages.tsv"]),
  unitTests("Libvirt", uses: ["ForgeTestHosts", "ForgeTestHypervisors", "ForgeTestSimulated"]),
  unitTests("LibvirtXML", uses: ["ForgeLibvirtXML", "ForgeTestBasics", "ForgeTestPlans"]),
  unitTests("Model", uses: ["ForgeKeys", "ForgeTestSamples"]),
  unitTests("NodeProtocol", uses: ["ForgeTestHosts", "ForgeTestSimulated"], exclude: ["Recorded"]),
  unitTests("Operations", uses: ["DCOSForge", "ForgeTestHosts", "ForgeTestSimulated"]),
  unitTests("Planning", uses: ["ForgeReporting", "ForgeTestBasics", "ForgeTestPlans"]),
  unitTests("Rehearsal", uses: ["ForgeTestHosts", "ForgeTestSimulated"]),
  unitTests(
    "Released", uses: ["DCOSForge", "ForgeTestHosts", "ForgeTestSimulated"], exclude: ["Recorded"]),
  unitTests("Reporting", uses: ["ForgeTestHosts", "ForgeTestSimulated"]),
  unitTests("SSH", uses: ["ForgeSSH", "ForgeTestHosts"]),
  unitTests("Simulation", uses: ["ForgeTestSimulated"]),
  unitTests("Files", uses: ["ForgeTestHosts"]),
  unitTests("Steps", uses: ["ForgeTestSimulated"]),
  unitTests("Tidy", uses: ["ForgeTestBasics"]),
]

let integrationTargets = [
  integrationTests("CommandLine", uses: ["DCOSForge", "ForgeTestSandboxes", "ForgeTestPlans"]),
  integrationTests("Large", uses: ["ForgeTestSandboxes", "ForgeTestSimulated"]),
  integrationTests("NodeScripts", uses: ["ForgeTestSandboxes", "ForgeTestSimulated"]),
  integrationTests(
    "Programs",
    uses: ["DCOSForge", "ForgeTestSandboxes", "ForgeTestHypervisors", "ForgeTestSimulated"]),
  integrationTests("Released", uses: ["DCOSForge", "ForgeTestSandboxes", "ForgeTestSimulated"]),
  integrationTests("SSH", uses: ["ForgeLibvirt", "ForgeTestSandboxes", "ForgeTestSimulated"]),
]

// MARK: the package

let libraries = shims + modules + executable + testSupport
let testTargets = (unitTargets + integrationTargets).compactMap(\.self)

// SwiftPM recompiles a target only when a direct dependency has changed, although it may hold the
// memory layout of a type from an indirect one. So the indirect ones become direct.
var reached: [String: Set<String>] = [:]
for target in libraries + testTargets {
  let direct = target.dependencies.compactMap { dependency -> String? in
    switch dependency {
    case .targetItem(let name, _), .byNameItem(let name, _): name
    default: nil
    }
  }
  let indirect = Set(direct.flatMap { reached[$0, default: []] }).subtracting(direct)
  target.dependencies += indirect.sorted().filter { $0.contains("Forge") }.map { .target(name: $0) }
  reached[target.name] = indirect.union(direct)
}
let needed = Set(testTargets.flatMap { reached[$0.name, default: []] })

let package = Package(
  name: "dcosforge",
  products: needed.contains("DCOSForge")
    ? [.executable(name: "dcosforge", targets: ["DCOSForge"])] : [],
  dependencies: [
    .package(url: "https://github.com/apple/swift-algorithms", from: "1.2.1"),
    .package(url: "https://github.com/apple/swift-argument-parser", from: "1.8.2"),
    .package(url: "https://github.com/apple/swift-collections", from: "1.6.0"),
    .package(url: "https://github.com/swiftlang/swift-subprocess", from: "1.0.2"),
    .package(url: "https://github.com/apple/swift-system", from: "1.8.1"),
  ],
  targets: libraries.filter { needed.contains($0.name) } + testTargets
    + [.plugin(name: "EmbedScripts", capability: .buildTool())]
)
