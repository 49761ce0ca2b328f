import Algorithms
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
    let state = observations.map(\.state).max() ?? .unknown
    let worst = observations.filter { $0.state == state }
    let seen = worst.map(\.seen).uniqued().filter { !$0.isEmpty }
    var merged = Observation(state, seen.joined(separator: "; "), worst.flatMap(\.codes))
    merged.mount = worst.lazy.compactMap(\.mount).first
    return merged.about(worst.flatMap(\.units))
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
