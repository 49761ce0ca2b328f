import ArgumentParser
import DCOSForgeCore
import ForgeModel
import ForgePlanning

/// The options that say how far a run goes.
struct ExtentOptions: ParsableArguments {
  @Option(help: ArgumentHelp("The last stage.", valueName: "stage"))
  var until = Stage.health

  @OptionGroup(title: NodeSelection.narrowing) var selection: NodeSelection

  /// The extent; throws category `configuration` for names that are not in the file.
  func extent(of spec: ClusterSpec) throws(ForgeError) -> RunExtent {
    guard !selection.isEmpty, !selection.all else { return .cluster(until: until) }
    return .nodes(try selection.nodes(of: spec).map(\.name), until: until)
  }
}
