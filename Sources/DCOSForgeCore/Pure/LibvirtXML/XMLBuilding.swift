import Foundation
package import FoundationXML

extension XMLElement {
  package convenience init(
    _ name: String, _ attributes: KeyValuePairs<String, String> = [:],
    _ children: [XMLElement?] = []
  ) {
    self.init(name: name)
    for (name, value) in attributes { add(name, value) }
    for child in children.compactMap(\.self) { addChild(child) }
  }

  package convenience init(
    _ name: String, _ attributes: KeyValuePairs<String, String> = [:], text: String
  ) {
    self.init(name, attributes)
    stringValue = text
  }

  package func add(_ name: String, _ value: String) {
    let attribute = XMLNode(kind: .attribute)
    attribute.name = name
    attribute.stringValue = value
    addAttribute(attribute)
  }

  package var rendered: String { xmlString(options: .nodePrettyPrint) }
}
