import ForgeDCOS
import ForgeHealth
import ForgeModel
import ForgeNodeProtocol
import ForgeSupport
import ForgeWorkflows

extension ClusterPage {
  /// The maximum number of nodes shown, of which the least healthy are chosen.
  static let nodeLimit = 200

  private var shownNodes: [NodeHealth] {
    let all = diagnosis.health.nodes
    guard all.count > Self.nodeLimit else { return all }
    let worst = all.indices.sorted { one, other in
      (all[other].state, one) < (all[one].state, other)
    }
    return worst.prefix(Self.nodeLimit).sorted().map { all[$0] }
  }

  private var omittedNodesNote: [HTML] {
    let count = diagnosis.health.nodes.count - shownNodes.count
    guard count > 0 else { return [] }
    let words = "\(count.of("more node")) not shown; see \(AdvisedCommand.dcosforge("status"))"
    return [HTML.tag("p", ["class": "quiet"], [text(words)])]
  }

  // MARK: the map

  var nodes: HTML {
    let byHost = Dictionary(grouping: shownNodes, by: hypervisor)
    let hosts = spec.hypervisors.compactMap { host -> HTML? in
      guard let nodes = byHost[host.name] else { return nil }
      let uri = HTML.tag("span", ["class": "quiet"], [text(host.uri)])
      return self.host([text(host.name.isEmpty ? "Hypervisor" : host.name), " ", uri], nodes)
    }
    let elsewhere = byHost[nil].map { [host(["Not on a reachable hypervisor"], $0)] } ?? []
    let survival = [StatusText(spec, diagnosis.health).masterFailure, diagnosis.health.survival]
      .compactMap(\.self).map { HTML.tag("p", [:], [text($0)]) }
    return section("Nodes", survival + hosts + elsewhere + omittedNodesNote)
  }

  private func hypervisor(of node: NodeHealth) -> String? {
    if node.machine == .existing { return nil }
    guard spec.hypervisors.count > 1 else { return spec.hypervisors.first?.name }
    return node.hypervisor.isEmpty ? nil : node.hypervisor
  }

  private func host(_ title: [HTML], _ nodes: [NodeHealth]) -> HTML {
    let titles: [(HTML, NodeRole)] = [
      ("Masters", .master), ("Agents", .agent), ("Public agents", .publicAgent),
      ("Bootstrap", .bootstrap),
    ]
    let groups = titles.flatMap { title, role -> [HTML] in
      let members = nodes.filter { $0.role == role }
      return members.isEmpty
        ? []
        : [HTML.tag("h4", [:], [title]), HTML.tag("ul", ["class": "nodes"], members.map(card))]
    }
    return HTML.tag("div", ["class": "host"], [HTML.tag("h3", [:], title)] + groups)
  }

  private func card(_ node: NodeHealth) -> HTML {
    let wanted = spec.node(node.node)
    var words = [node.machine.word]
    if let part = node.zooKeeper { words.append("ZooKeeper \(part.rawValue)") }
    let state = Self.state(of: node)
    if state != .ok { words.append(Self.word(state)) }
    return HTML.tag(
      "li", ["class": Self.cssClass(state)],
      [
        HTML.tag("b", [:], [text(node.node.description)]),
        HTML.tag("span", [:], [text(wanted?.address.description ?? "")]),
        HTML.tag("div", ["class": "quiet"], [text(words.joined(separator: ", "))]),
      ])
  }

  /// Returns the worst state among the node's components, except ignored ones and those that fail
  /// because of a failure elsewhere. A node with only such failures is unknown, not failed.
  private static func state(of node: NodeHealth) -> HealthState {
    let own =
      node.components.filter { $0.waitsOn == nil && $0.state != .ignored }
      .map(\.state).max() ?? .unknown
    return own == .ok && node.state != .ok ? .unknown : own
  }

  private static func word(_ state: HealthState) -> String {
    switch state {
    case .ok: "healthy"
    case .ignored: "ignored"
    case .warn: "warning"
    case .unknown: "waiting or unknown"
    case .fail: "failed"
    }
  }

  private static func cssClass(_ state: HealthState) -> HTML {
    switch state {
    case .ok: "ok"
    case .ignored: "ignored"
    case .warn: "warn"
    case .unknown: "unknown"
    case .fail: "fail"
    }
  }

  // MARK: the checks

  var checks: HTML {
    let components = HealthComponent.allCases.filter { component in
      shownNodes.contains { $0[component] != nil }
    }
    let header = HTML.tag(
      "tr", [:],
      [HTML.tag("td")]
        + components.map { component in
          HTML.tag("th", ["scope": "col"], [HTML.tag("span", [:], [text(component.rawValue)])])
        })
    let rows = shownNodes.map { node in
      HTML.tag(
        "tr", [:],
        [HTML.tag("th", ["scope": "row"], [text(node.node.description)])]
          + components.map { cell(node[$0]) })
    }
    let matrix = HTML.tag(
      "table", ["class": "checks"],
      [HTML.tag("thead", [:], [header]), HTML.tag("tbody", [:], rows)])
    let parts = shownNodes.flatMap { node in node.components.map { (node.node, $0) } }
    let problems = parts.filter { $0.1.found != .ok && $0.1.waitsOn == nil }
    let waiting = parts.count { $0.1.waitsOn != nil }
    let more = waiting == 0 ? [] : [text("\(waiting.of("more check")) blocked by these.")]
    return section(
      "Checks",
      [scrolling(matrix)]
        + (problems.isEmpty ? [] : [HTML.tag("h3", [:], ["Problems"]), resultsTable(problems)])
        + more.map { HTML.tag("p", ["class": "quiet"], [$0]) }
        + [details("All check results", [resultsTable(parts)])])
  }

  private func cell(_ part: ComponentHealth?) -> HTML {
    guard let part else { return HTML.tag("td") }
    let (sign, cssClass): (HTML, HTML) =
      switch part.state {
      case _ where part.waitsOn != nil: ("…", "waits")
      case .ok: ("✓", "ok")
      case .ignored: ("–", "ignored")
      case .warn: ("!", "warn")
      case .unknown: ("?", "unknown")
      case .fail: ("✗", "fail")
      }
    return HTML.tag(
      "td", ["class": cssClass, "title": text(part.evidence)],
      [
        HTML.tag("span", ["aria-hidden": "true"], [sign]),
        HTML.tag("span", ["class": "heard"], [cssClass]),
      ])
  }

  private func resultsTable(_ parts: [(NodeName, ComponentHealth)]) -> HTML {
    table(
      ["Node", "Check", "State", "Details"],
      parts.map { node, part in
        let state = part.waitsOn.map { "waiting on \($0)" } ?? part.state.rawValue.lowercased()
        return [
          text(node.description), text(part.component.rawValue), text(state), text(part.evidence),
        ]
      })
  }
}
