import ForgeModel

extension NodeScript {
  static func ask(_ question: ClusterQuestion, _ address: IPv4Address) -> NodeScript {
    requests(
      question.requests.map {
        ($0.kind.rawValue, "http://\(address):\($0.port)\($0.path)", $0.body)
      },
      PackageResources.ask_sh, isExact: question == .workloads)
  }

  /// Returns a script that sends HTTP requests and prints each response as a record named after its
  /// request.
  ///
  /// If `isExact` is true, the bodies are encoded in Base64.
  static func requests(
    _ requests: [(name: String, url: String, body: String)], _ task: [UInt8], isExact: Bool = false
  ) -> NodeScript {
    NodeScript(
      [
        ("names", .list(requests.map(\.name))), ("urls", .list(requests.map(\.url))),
        ("bodies", .list(requests.map(\.body))),
      ] + (isExact ? [("room", .text("\(Workloads.byteLimit)"))] : []),
      files: [
        PackageResources.capture_sh,
        isExact ? PackageResources.bodies_sh : PackageResources.requests_sh, task,
      ])
  }
}
