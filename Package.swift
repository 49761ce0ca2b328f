// swift-tools-version: 6.3
import Glibc
import PackageDescription

// In CI warnings are errors; those of a newer compiler must not stop a user's build.
let refusesWarnings = Context.environment["DCOSFORGE_CI"] != nil

// The tests that need root or other programs; `make test` sets it, and `swift test` leaves them out.
let buildsIntegrationTests = Context.environment["DCOSFORGE_INTEGRATION"] != nil

// The directories and files of tests to build, with only the modules that they need. `make test
// ONLY=`, `make lint` and the sanitizers set it.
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

// Debug information slows the compiler down, most of all on macros; DCOSFORGE_DEBUGGER=1 keeps it.
// LLVM's verifier only looks for faults of the compiler, and takes a twentieth of its time.
let quick: [SwiftSetting] = [
  .unsafeFlags(
    ["-index-ignore-system-modules", "-Xfrontend", "-disable-llvm-verify"]
      + (Context.environment["DCOSFORGE_DEBUGGER"] == nil
        ? ["-Xfrontend", "-gnone"] : []),
    .when(configuration: .debug))
]
let quickLinker: [LinkerSetting] = [.unsafeFlags(["-use-ld=lld"], .when(configuration: .debug))]

// A C library of the system (whose apt package the package manager names when it is missing) and
// our shims over it, so that a changed shim header rebuilds what includes it. Without `pkgConfig`
// it is not linked: its shim loads it when it is needed.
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

let argumentParser: Target.Dependency = .product(
  name: "ArgumentParser", package: "swift-argument-parser")
let subprocess: Target.Dependency = .product(name: "Subprocess", package: "swift-subprocess")
let systemPackage: Target.Dependency = .product(name: "SystemPackage", package: "swift-system")

// Every test spends time in these modules, and they rarely change, so debug builds optimize them.
// DCOSFORGE_OPTIMIZE=1 adds all others, for long simulation runs.
let optimizesAll = Context.environment["DCOSFORGE_OPTIMIZE"] != nil
let optimized: Set = ["Support", "Model"]

/// Names are those of the modules without `Forge`, such as `Model Operations TestHosts`.
func targets(_ names: String) -> [Target.Dependency] {
  let irregular = ["Operations": "DCOSForgeCore", "CLI": "DCOSForge"]
  return names.split(whereSeparator: \.isWhitespace).map {
    .target(name: irregular[String($0)] ?? "Forge" + $0)
  }
}

/// `directory` is relative to `Sources/DCOSForgeCore`, and `uses` lists modules for `targets`.
func module(
  _ directory: String, as target: String? = nil, uses: String = "",
  _ others: [Target.Dependency] = [],
  exclude: [String] = [], resources: [Resource] = [], plugins: [Target.PluginUsage] = []
) -> Target {
  let name = String(directory.split(separator: "/")[1])
  let optimization = SwiftSetting.unsafeFlags(
    ["-O", "-whole-module-optimization", "-num-threads", "2"], .when(configuration: .debug))
  return .target(
    name: target ?? "Forge" + name, dependencies: targets(uses) + others,
    path: "Sources/DCOSForgeCore/" + directory, exclude: exclude, resources: resources,
    swiftSettings: strict + quick
      + (optimizesAll || optimized.contains(name) ? [optimization] : []), plugins: plugins)
}

// From the bottom up; docs/architecture.md describes them.
let modules: [Target] = [
  module("Pure/Support", ["CCrypto"], exclude: ["CCrypto"]),
  module("Pure/Model", uses: "Support"),
  module("Pure/Redaction", uses: "Model"),
  module("Pure/DCOS", uses: "Support Model"),
  module("Pure/Configuration", uses: "Support Model Redaction DCOS", ["CYAML", systemPackage]),
  // The files that `init` writes and the scripts that nodes run are compiled into the executable.
  module(
    "Pure/Genconf", uses: "Support Model Redaction DCOS Configuration",
    resources: [.embedInCode("Shipped")]),
  module(
    "Pure/NodeProtocol", uses: "Support Model DCOS", exclude: ["Scripts"], plugins: ["EmbedScripts"]
  ),
  module("Pure/Health", uses: "Support Model DCOS NodeProtocol"),
  module("Pure/LibvirtXML", uses: "Model"),
  module("Pure/Planning", uses: "Support Model DCOS Genconf NodeProtocol Health"),
  module("Adapters/Ports", uses: "Support Model NodeProtocol"),
  module("Adapters/Keys", uses: "Support Model", ["CKeys", systemPackage], exclude: ["CKeys"]),
  module("Adapters/Events", uses: "Support Model Redaction Health Planning Keys", [systemPackage]),
  module(
    "Adapters/Libvirt", uses: "Support Model LibvirtXML Ports Keys",
    ["CLibvirt", subprocess, systemPackage]),
  module(
    "Adapters/SSH", uses: "Support Model NodeProtocol Ports Keys",
    ["CSSH2", subprocess, systemPackage]),
  module(
    "Simulation/World", as: "ForgeSimulation",
    uses: "Support Model DCOS NodeProtocol LibvirtXML Planning Ports Keys Events"),
  module("Operations/Engine", uses: "Support Model Redaction Health Planning Ports Events"),
  module(
    "Adapters/State",
    uses: """
      Support Model DCOS Configuration Genconf NodeProtocol Planning Ports Keys Events Engine
      """,
    [subprocess, systemPackage]),
  module(
    "Operations/ClusterAccess",
    uses: "Support Model DCOS NodeProtocol Health LibvirtXML Planning Ports Engine State"),
  module(
    "Operations/Steps",
    uses: """
      Support Model Redaction DCOS NodeProtocol Health LibvirtXML Planning Ports Keys Events Engine
      State ClusterAccess
      """),
  module(
    "Operations/Workflows", as: "DCOSForgeCore",
    uses: """
      Support Model Redaction DCOS Configuration Genconf NodeProtocol Health Planning
      Ports Keys Events SSH Engine State ClusterAccess Steps
      """, [subprocess, systemPackage]),
  module(
    "Simulation/Rehearsal",
    uses: """
      Support Model Redaction DCOS NodeProtocol Planning Ports Events Simulation Engine State
      ClusterAccess Operations
      """),
  module(
    "Operations/Reporting",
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
    exclude: ["CTerminal"], swiftSettings: strict + quick, linkerSettings: quickLinker),
]

/// Helpers that several test targets share.
func support(_ directory: String, uses: String = "", _ others: [Target.Dependency] = []) -> Target {
  .testTarget(
    name: "ForgeTest" + directory, dependencies: targets(uses) + others,
    path: "Tests/DCOSForgeCoreTests/Support/" + directory, swiftSettings: strict + quick)
}

/// The target of a directory of tests, if it is to be built; it may import what `uses` depends on.
func tests(
  _ directory: String, isIntegration: Bool = false, uses: String, exclude: [String] = []
) -> Target? {
  let path = "Tests/\(isIntegration ? "IntegrationTests" : "DCOSForgeCoreTests")/"
  let parts = partOfTests?.filter {
    $0.split(separator: "/")[0] == directory
      && access("\(Context.packageDirectory)/\(path)\($0)", F_OK) == 0
  }
  guard parts.map({ !$0.isEmpty }) ?? (directory != "Tidy") else { return nil }
  let files = parts?.map { String($0.dropFirst(directory.count + 1)) }.filter { !$0.isEmpty } ?? []
  let name = "Forge\(directory)\(isIntegration ? "Integration" : "")Tests"
  return .testTarget(
    name: directory == "Operations" ? "DCOSForgeCoreTests" : name, dependencies: targets(uses),
    path: path + directory,
    exclude: exclude, sources: files.isEmpty ? nil : files, swiftSettings: strict + quick,
    linkerSettings: quickLinker)
}

let testSupport = [
  support("Basics"),
  support("Samples", uses: "Genconf Health"),
  support("Hosts", uses: "State TestBasics TestSamples", [subprocess, systemPackage]),
  support("Plans", uses: "Planning TestSamples"),
  support("Hypervisors", uses: "Libvirt Simulation TestSamples"),
  support("Simulated", uses: "Reporting TestBasics TestPlans"),
  .testTarget(
    name: "ForgeTestSandboxes", dependencies: targets("SSH TestHosts"),
    path: "Tests/IntegrationTests/Support", swiftSettings: strict + quick),
]

// A target for each: the compiler's time for `#expect` grows with the square of a module's size.
// Only `make lint` builds Tidy.
let unitTests = [
  tests("ClusterAccess", uses: "TestSimulated"),
  tests("CommandLine", uses: "CLI TestHosts TestPlans"),
  tests("Configuration", uses: "TestBasics TestSamples"),
  tests("Contract", uses: "TestHosts TestHypervisors TestSimulated"),
  tests("DCOS", uses: "Genconf NodeProtocol TestBasics"),
  tests("Engine", uses: "TestSimulated"),
  tests("Genconf", uses: "TestBasics TestSamples", exclude: ["Verdicts", "Reports"]),
  tests("Health", uses: "TestHosts TestSimulated", exclude: ["messages.tsv"]),
  tests("Libvirt", uses: "TestHosts TestHypervisors TestSimulated"),
  tests("LibvirtXML", uses: "LibvirtXML TestBasics TestPlans"),
  tests("Model", uses: "Keys"),
  tests("NodeProtocol", uses: "TestHosts TestSimulated", exclude: ["Recorded"]),
  tests("Operations", uses: "CLI TestHosts TestSimulated"),
  tests("Planning", uses: "Reporting TestBasics TestPlans"),
  tests("Rehearsal", uses: "TestSimulated"),
  tests("Released", uses: "CLI TestHosts TestSimulated", exclude: ["Recorded"]),
  tests("Reporting", uses: "TestHosts TestSimulated"),
  tests("SSH", uses: "SSH TestHosts"),
  tests("Simulation", uses: "TestSimulated"),
  tests("State", uses: "TestHosts"),
  tests("Steps", uses: "TestSimulated"),
  tests("Tidy", uses: "TestBasics"),
]

let integrationTests = [
  tests("CommandLine", isIntegration: true, uses: "CLI TestSandboxes TestPlans"),
  tests("Large", isIntegration: true, uses: "TestSandboxes TestSimulated"),
  tests("NodeScripts", isIntegration: true, uses: "TestSandboxes TestSimulated"),
  tests("Programs", isIntegration: true, uses: "CLI TestSandboxes TestHypervisors TestSimulated"),
  tests("Released", isIntegration: true, uses: "CLI TestSandboxes TestSimulated"),
  tests("SSH", isIntegration: true, uses: "Libvirt TestSandboxes TestSimulated"),
]

let testTargets = (unitTests + (buildsIntegrationTests ? integrationTests : [])).compactMap(\.self)

let shims =
  shim("CLibvirt", pkgConfig: nil, apt: "libvirt-dev", yum: "libvirt-devel")
  + shim("CSSH2", pkgConfig: "libssh2", apt: "libssh2-1-dev", yum: "libssh2-devel")
  + shim("CYAML", pkgConfig: "yaml-0.1", apt: "libyaml-dev", yum: "libyaml-devel")
  + shim(
    "CCrypto", in: "Sources/DCOSForgeCore/Pure/Support", pkgConfig: "libcrypto", apt: "libssl-dev",
    yum: "openssl-devel")
  + [.target(name: "CKeys", path: "Sources/DCOSForgeCore/Adapters/Keys/CKeys")]

let libraries = shims + modules + executable + testSupport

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
    .package(url: "https://github.com/apple/swift-argument-parser", from: "1.8.2"),
    .package(url: "https://github.com/swiftlang/swift-subprocess", from: "1.0.2"),
    .package(url: "https://github.com/apple/swift-system", from: "1.8.1"),
  ],
  targets: libraries.filter { needed.contains($0.name) } + testTargets
    + [.plugin(name: "EmbedScripts", capability: .buildTool())]
)
