extension HTTPReading {
  /// The host that answered in the end.
  var host: String? {
    guard let start = url.firstRange(of: "//")?.upperBound else { return nil }
    let host = url[start...].prefix { $0 != ":" && $0 != "/" }
    return host.isEmpty ? nil : String(host)
  }

  /// Why this list of a Mesos master does not count; nil when it does.
  ///
  /// An elected master without a quorum lists nothing, with status 200. `proof` is the answer to
  /// `GET_MASTER`, which only a leader that has recovered its registry gives
  /// (`Master::Http::api` in `src/master/http.cpp`).
  func leaderFault(proof: HTTPReading) -> String? {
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
