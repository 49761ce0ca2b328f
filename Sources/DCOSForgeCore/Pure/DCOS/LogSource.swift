package import ForgeModel
import ForgeSupport

/// A component's name as the operator types it, and the systemd units whose journals it selects.
package struct LogSource: Hashable, Sendable {
  private enum Kind: Hashable {
    case component(HealthComponent)
    case install, generate, serve
    /// A single unit, by its full systemd name.
    case unit(String)
  }

  private let kind: Kind

  package struct Units: Hashable, Sendable {
    package var units: [String]
    package var container: String?

    package var all: [String] { units + (container.map { [$0] } ?? []) }
    package var isEmpty: Bool { units.isEmpty && container == nil }
  }

  /// The names accepted besides those of units, in the order in which messages show them.
  package static let names =
    HealthComponent.allCases.filter(hasJournal).map(\.rawValue)
    + ["install", "dcos-setup", "generate", "serve"]

  private static func hasJournal(_ component: HealthComponent) -> Bool {
    component.isDCOSService || !component.units(for: .master).isEmpty
  }

  /// The units that install DC/OS on a node: DC/OS's three, and dcosforge's wrapper around them.
  static let installUnits = [
    "dcos-download.service", "dcos-link-env.service", "dcos-setup.service",
    "dcosforge-install.service",
  ]
  package static let generateUnit = "dcosforge-generate.service"
  static let servingContainer = "dcosforge-serve"

  /// Parses one of ``names``, a DC/OS unit with or without its suffix and `dcos-` prefix, or any
  /// other unit with its suffix.
  package init(_ name: String, _ version: DCOSVersion) throws(ForgeError) {
    if let component = HealthComponent(rawValue: name), Self.hasJournal(component) {
      kind = .component(component)
    } else if let unit = Self.unit(named: name, version) {
      kind = .unit(unit)
    } else {
      switch name {
      case "install", "dcos-setup": kind = .install
      case "generate": kind = .generate
      case "serve": kind = .serve
      default: throw Self.unknown(name, version)
      }
    }
  }

  private static let unitSuffixes = [
    ".service", ".socket", ".timer", ".target", ".mount", ".path", ".slice", ".scope",
  ]

  private static func unit(named name: String, _ version: DCOSVersion) -> String? {
    let isUnit = unitSuffixes.contains { name.hasSuffix($0) && name.count > $0.count }
    let isPlain = name.utf8.allSatisfy { byte in
      (0x30...0x39).contains(byte) || (0x41...0x5A).contains(byte) || (0x61...0x7A).contains(byte)
        || [0x2D, 0x2E, 0x3A, 0x40, 0x5C, 0x5F].contains(byte)
    }
    if isUnit { return isPlain && name.utf8.count < 256 ? name : nil }
    let known = unitNames(version)
    return [name, "dcos-\(name)"].first { known.contains($0) }.map { $0 + ".service" }
  }

  private static func unitNames(_ version: DCOSVersion) -> [String] {
    let units = NodeRole.allCases.flatMap { services(for: $0, version) }
    return Set(units).sorted().map { String($0.dropLast(".service".count)) }
      .filter { $0 != "dcos-setup" }
  }

  private static func unknown(_ name: String, _ version: DCOSVersion) -> ForgeError {
    let units = unitNames(version)
    let near = nearest(to: name, among: names + units)
    return ForgeError(
      .configuration, "not a component or a unit of DC/OS \(version)", on: name,
      observed: (near.map { "did you mean \($0)?\n" } ?? "")
        + "components: \(names.joined(separator: ", "))\nunits: \(units.joined(separator: ", "))",
      next: [
        .external(
          .changeArguments,
          "specify one of these, or any unit with its suffix, such as sshd.service")
      ])
  }

  // MARK: units by role

  /// Returns a role's services, including those that its timers and sockets start.
  private static func services(for role: NodeRole, _ version: DCOSVersion) -> [String] {
    DCOSUnit.list(for: role, version).map(\.name).filter { $0.hasSuffix(".service") }
  }

  private static func all(for role: NodeRole, _ version: DCOSVersion) -> [String] {
    DCOSUnit.list(for: role, version).map(\.name)
  }

  /// Returns the logs to read when the operator names no source.
  package static func usual(for role: NodeRole, _ version: DCOSVersion) -> Units {
    role == .bootstrap
      ? Units(units: ["docker.service", generateUnit], container: servingContainer)
      : Units(units: (all(for: role, version) + installUnits).sorted(), container: nil)
  }

  package static func units(
    of sources: [LogSource], for role: NodeRole, _ version: DCOSVersion
  ) -> Units {
    let units = Set(sources.flatMap { $0.units(for: role, version) })
    let serves = role == .bootstrap && sources.contains { $0.kind == .serve }
    return Units(units: units.sorted(), container: serves ? servingContainer : nil)
  }

  private func units(for role: NodeRole, _ version: DCOSVersion) -> [String] {
    switch kind {
    case .install: role == .bootstrap ? [] : Self.installUnits
    case .generate: role == .bootstrap ? [Self.generateUnit] : []
    case .serve: []
    case .unit(let name):
      name.hasPrefix("dcos-") ? family(of: name, for: role, version) : [name]
    case .component(let component):
      HealthComponent.list(for: role).contains(component)
        ? Self.units(of: component, for: role, version) : []
    }
  }

  /// Returns a DC/OS unit with its timer or socket, or nothing if it belongs only to other roles.
  private func family(
    of name: String, for role: NodeRole, _ version: DCOSVersion
  ) -> [String] {
    if role == .bootstrap { return [] }
    let known = Self.all(for: role, version) + Self.installUnits
    // A `dcos-` unit that this DC/OS version does not define may be the operator's own, so its
    // journal is read under the name given.
    let isKnown = NodeRole.allCases.contains { other in
      (Self.all(for: other, version) + Self.installUnits).contains(name)
    }
    guard isKnown else { return [name] }
    return known.filter { $0 == name || DCOSUnit.service(of: $0) == name }
  }

  private static func units(
    of component: HealthComponent, for role: NodeRole, _ version: DCOSVersion
  ) -> [String] {
    let all = all(for: role, version)
    let checks = all.filter { $0.hasPrefix("dcos-checks-") }
    switch component {
    case .nodeChecks: return checks
    case .otherUnits:
      let named = Set(
        HealthComponent.list(for: role).filter { $0 != .otherUnits && $0 != .nodeChecks }
          .flatMap { units(of: $0, for: role, version) } + checks)
      return all.filter { !named.contains($0) }
    default:
      let units = component.units(for: role)
      return
        (units + units.map(DCOSUnit.service).filter { all.contains($0) && !units.contains($0) })
        .sorted()
    }
  }
}
