extension HTTPResult {
  /// The host that finally responded, after redirects.
  var host: String? {
    guard let start = url.firstRange(of: "//")?.upperBound else { return nil }
    let host = url[start...].prefix { $0 != ":" && $0 != "/" }
    return host.isEmpty ? nil : String(host)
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
