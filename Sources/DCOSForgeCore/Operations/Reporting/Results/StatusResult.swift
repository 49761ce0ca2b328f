package import ForgeHealth
package import ForgeModel

package struct StatusResult: PrintedResult {
  private let text: StatusText
  private let isShort: Bool
  package let record: StatusRecord

  package init(_ spec: ClusterSpec, _ health: ClusterHealth, at time: Int64, isShort: Bool) {
    self.isShort = isShort
    text = StatusText(spec, health)
    record = StatusRecord(spec, health, at: time)
  }

  package var lines: [String] { isShort ? [text.short] : text.lines }
}
