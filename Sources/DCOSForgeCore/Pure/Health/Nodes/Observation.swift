import ForgeModel

/// The result of one health probe.
struct Observation {
  var state: HealthState
  var seen: String
  var codes: [FaultCode]
  /// The units that caused the warning or failure.
  var units: [String] = []
  /// The mount point of the file system that is short of space or inodes.
  var mount: String?

  init(_ state: HealthState, _ seen: String, _ codes: [FaultCode] = []) {
    self.state = state
    self.seen = seen
    self.codes = codes
  }

  static func ok(_ seen: String = "") -> Observation { Observation(.ok, seen) }

  static func warn(_ seen: String, _ codes: FaultCode...) -> Observation {
    Observation(.warn, seen, codes)
  }

  static func unknown(_ seen: String, _ codes: FaultCode...) -> Observation {
    Observation(.unknown, seen, codes)
  }

  static func fail(_ seen: String, _ codes: FaultCode...) -> Observation {
    Observation(.fail, seen, codes)
  }

  static func worst(of observations: [Observation]) -> Observation {
    var merged = Observation(observations.map(\.state).max() ?? .unknown, "")
    var seen: [String] = []
    var known: Set<String> = []
    for one in observations where one.state == merged.state {
      if !one.seen.isEmpty, known.insert(one.seen).inserted { seen.append(one.seen) }
      if !one.codes.isEmpty { merged.codes += one.codes }
      if !one.units.isEmpty { merged.units += one.units }
      merged.mount = merged.mount ?? one.mount
    }
    merged.seen = seen.joined(separator: "; ")
    return merged.about(merged.units)
  }

  func about(_ units: [String]) -> Observation {
    var observation = self
    observation.units = state == .ok ? [] : units
    return observation
  }

  func coded(_ code: FaultCode?) -> Observation {
    var observation = self
    if state != .ok, let code { observation.codes.append(code) }
    return observation
  }
}
