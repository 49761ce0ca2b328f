import ForgeDCOS
import ForgeModel

extension NodeScript {
  static func install(_ installation: Installation) -> NodeScript {
    NodeScript(
      installation.variables + [
        ("stages", .text(installation.usesStagedPackages ? "1" : "0")),
        ("digests", .text(installation.files.listing)),
      ],
      files: [
        PackageResources.capture_sh, PackageResources.dcos_sh, PackageResources.detached_sh,
        PackageResources.installer_sh, PackageResources.served_sh, PackageResources.stage_sh,
        PackageResources.install_sh,
      ])
  }
}

extension Installation {
  var variables: [(name: String, value: NodeScript.Value)] {
    [
      ("role", .text(role.installerArgument ?? "")), ("url", .text(bootstrapURL)),
      ("installer", .text(files.installer.description)), ("inputs", .text(inputs)),
      ("attributes", .text(mesosAttributes)), ("region", .text(region)), ("zone", .text(zone)),
      ("fails_with_network_manager", .text(version.failsWithNetworkManager ? "1" : "0")),
    ]
  }

  /// The value of `MESOS_ATTRIBUTES`, or empty to keep DC/OS's default. It replaces the value that
  /// DC/OS gives public agents, so it has to repeat `public_ip:true`.
  package var mesosAttributes: String {
    guard !attributes.isEmpty else { return "" }
    return (attributes + (role == .publicAgent ? ["public_ip:true"] : [])).joined(separator: ";")
  }
}
