import ForgeModel

extension KnownFaults {
  static let workstation: [KnownFault] = [
    KnownFault(
      "download-failed", "this machine cannot download an input file",
      cause:
        "the URL is wrong or gone, or this machine's proxy, trust store or clock stops curl; the "
        + "cluster file's proxy and certificates apply only to the nodes",
      fix:
        "set https_proxy to http://USER:PASSWORD@HOST:PORT, add the CA to the local trust store, "
        + "or name a local copy in the cluster file",
      source: "curl(1): ENVIRONMENT"),
    KnownFault(
      "temporary-directory", "this machine's temporary directory cannot be written",
      cause: "it is full, read-only or missing; each node's seed image needs 400 KiB there",
      fix: "free up space there, or set TMPDIR to another directory", command: .dcosforge("doctor"),
      source: "xorriso(1)"),
  ]
}
