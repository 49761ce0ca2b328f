import ForgeModel
import ForgeSupport

extension HTTPResult {
  /// The host that finally responded, after redirects.
  var host: String? {
    guard let start = url.firstRange(of: "//")?.upperBound else { return nil }
    let host = url[start...].prefix { $0 != ":" && $0 != "/" }
    return host.isEmpty ? nil : String(host)
  }

  /// The leader's address in this response to `GET_MASTER`, or else the host that responded. A
  /// redirect has the leader's host name, which `MESOS_HOSTNAME` may have changed.
  var leaderAddress: String? {
    let info = ReportText.decode(JSONValue.self, from: text)?["get_master"]?["master_info"]
    return info?["address"]?["ip"]?.text.flatMap { IPv4Address($0) }?.description ?? host
  }

  /// Returns why this list from a Mesos master cannot be trusted, or nil if it can. An elected
  /// master without a quorum returns an empty list with status 200. `proof` is the response to
  /// `GET_MASTER`, which succeeds only on a leader that has recovered its registry
  /// (`Master::Http::api` in `src/master/http.cpp`).
  func leaderProblem(proof: HTTPResult) -> String? {
    if proof.http == 503, proof.text.contains("has not finished recovery") {
      return "the elected master \(proof.host ?? "") has not recovered its registry, "
        + "which needs a quorum of Mesos masters (Master has not finished recovery)"
    }
    if let failed = [self, proof].first(where: { !$0.isGood }) {
      return failed.http == 503 ? "no leader (HTTP 503)" : failed.observation
    }
    return host == proof.host ? nil : "the leader changed during the request"
  }
}
