import Foundation
import PackagePlugin

/// A plugin that embeds the scripts in a target's `Scripts/` directory in the executable.
///
/// They become `embeddedScripts`, by their file names. SwiftPM's `embedInCode` writes an integer
/// literal for each byte, which takes half a minute to compile.
@main struct EmbedScripts: BuildToolPlugin {
  private static let generator = #"""
    exec >"$0"
    echo 'let embeddedScripts: [String: String] = ['
    for file; do
      printf '"%s": ########"""\n' "$(basename "$file")"
      cat "$file"
      printf '\n"""%s,\n' '########'
    done
    echo ']'
    """#

  func createBuildCommands(context: PluginContext, target: any Target) throws -> [Command] {
    let directory = target.directoryURL.appending(path: "Scripts")
    let scripts = try FileManager.default.subpathsOfDirectory(atPath: directory.path)
      .filter { $0.hasSuffix(".sh") || $0.hasSuffix(".py") }.sorted().map {
        directory.appending(path: $0)
      }
    let output = context.pluginWorkDirectoryURL.appending(path: "EmbeddedScripts.swift")
    return [
      .buildCommand(
        displayName: "Embedding the node scripts", executable: URL(filePath: "/bin/sh"),
        arguments: ["-ec", Self.generator, output.path] + scripts.map(\.path),
        inputFiles: scripts, outputFiles: [output])
    ]
  }
}
