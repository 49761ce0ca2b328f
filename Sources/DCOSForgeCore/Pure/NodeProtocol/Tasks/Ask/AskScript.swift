import ForgeModel

extension NodeScript {
  static func ask(_ question: ClusterQuery, _ address: IPv4Address) -> NodeScript {
    requests(
      question.requests.map {
        ($0.kind.rawValue, "http://\(address):\($0.port)\($0.path)", $0.body)
      },
      PackageResources.ask_sh, encodesBodiesAsBase64: question == .workloads)
  }

  static func requests(
    _ requests: [(name: String, url: String, body: String)], _ task: [UInt8],
    encodesBodiesAsBase64: Bool = false
  ) -> NodeScript {
    NodeScript(
      [
        ("names", .list(requests.map(\.name))), ("urls", .list(requests.map(\.url))),
        ("bodies", .list(requests.map(\.body))),
      ] + (encodesBodiesAsBase64 ? [("room", .text("\(Workloads.byteLimit)"))] : []),
      files: [
        PackageResources.capture_sh,
        encodesBodiesAsBase64 ? PackageResources.bodies_sh : PackageResources.requests_sh, task,
      ])
  }
}
