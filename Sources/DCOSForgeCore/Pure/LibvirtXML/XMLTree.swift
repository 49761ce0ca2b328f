import Foundation
import FoundationXML

/// An immutable XML element, parsed from libvirt's output. It uses the streaming parser because
/// `XMLDocument` crashes on some malformed documents, and leaks the memory of well-formed ones.
package struct XMLTree: Hashable, Sendable {
  /// The name, including any namespace prefix.
  private(set) var name: String
  private(set) var attributes: [String: String]
  /// The element's own text, without that of its children.
  package private(set) var text = ""
  private var children: [XMLTree] = []

  fileprivate init(name: String, attributes: [String: String]) {
    self.name = name
    self.attributes = attributes
  }

  init?(_ document: String) {
    let parser = XMLParser(data: Data(document.utf8))
    let builder = Builder()
    parser.delegate = builder
    guard parser.parse(), let root = builder.whole else { return nil }
    self = root
  }

  package init?(_ document: String, root name: String) {
    self.init(document)
    guard self.name == name else { return nil }
  }

  /// Makes FoundationXML install its hook in libxml2, and must be called before libvirt is first
  /// used. libvirt uses libxml2 too. FoundationXML installs the hook in two steps on first use, and
  /// the process crashes if libvirt reads a file between them (seen with swift-corelibs-foundation
  /// 6.3).
  package static func prepare() { _ = isPrepared }

  private static let isPrepared = XMLTree("<x/>") != nil

  var localName: Substring { name.split(separator: ":").last ?? "" }

  package subscript(attribute: String) -> String? { attributes[attribute] }

  /// Returns the attribute if it is in range. Anyone who can write to libvirt can store any number.
  func number<Number: FixedWidthInteger>(
    _ attribute: String, in range: ClosedRange<Number>
  ) -> Number? {
    attributes[attribute].flatMap { Number($0) }.flatMap { range.contains($0) ? $0 : nil }
  }

  package func elements(_ name: String) -> [XMLTree] { children.filter { $0.name == name } }

  package func first(_ name: String) -> XMLTree? { children.first { $0.name == name } }

  func first(localName name: String) -> XMLTree? { children.first { $0.localName == name } }

  func element(in namespace: String) -> XMLTree? {
    children.first { $0.attributes.values.contains(namespace) }
  }

  package var rendered: String { element.rendered }

  var element: XMLElement {
    let element = XMLElement(name: name)
    for (name, value) in attributes.sorted(by: { $0.key < $1.key }) {
      element.add(name, value)
    }
    if children.isEmpty { element.stringValue = text }
    for child in children { element.addChild(child.element) }
    return element
  }

  private final class Builder: NSObject, XMLParserDelegate {
    private var open: [XMLTree] = []
    private var root: XMLTree?

    /// The root, or nil while an element is unclosed, as `XMLParser` accepts a truncated document.
    var whole: XMLTree? { open.isEmpty ? root : nil }

    func parser(
      _ parser: XMLParser, didStartElement elementName: String, namespaceURI: String?,
      qualifiedName: String?, attributes: [String: String]
    ) {
      open.append(XMLTree(name: elementName, attributes: attributes))
    }

    func parser(_ parser: XMLParser, foundCharacters string: String) {
      guard !open.isEmpty else { return }
      open[open.count - 1].text += string
    }

    func parser(_ parser: XMLParser, foundCDATA block: Data) {
      self.parser(parser, foundCharacters: String(decoding: block, as: UTF8.self))
    }

    func parser(
      _ parser: XMLParser, didEndElement elementName: String, namespaceURI: String?,
      qualifiedName: String?
    ) {
      guard let ended = open.popLast() else { return }
      if open.isEmpty {
        root = ended
      } else {
        open[open.count - 1].children.append(ended)
      }
    }
  }
}
