/// The warnings about attributes that Mesos accepts, but that Marathon's placement constraints
/// would not match as written (Constraints.scala).
extension ClusterRules {
  mutating func checkAttributes(_ attributes: [String], at path: String) {
    guard decoder.isValid(path) else { return }
    var names: Set<Substring> = []
    for (index, attribute) in attributes.enumerated() {
      let id = "unmatched-attribute"
      let item = "\(path)[\(index)]"
      let name = attribute.prefix { $0 != ":" }
      let value = attribute.dropFirst(name.count + 1)
      if !names.insert(name).inserted {
        warn(
          id, ofItem: item, "repeats the name \(name); Marathon's constraints see only one value",
          hint: "give each value a name of its own")
      } else if name == "hostname" {
        warn(
          id, ofItem: item, "is hidden: a constraint on hostname matches the agent's address",
          hint: "choose another name")
      } else if value.drop(while: { $0 != "," }).contains(":") {
        warn(
          id, ofItem: item, "is one attribute with the value \(value)",
          hint: "write one list item per attribute")
      } else if Double(value) != nil,
        value.wholeMatch(of: /-?(?:0|[1-9][0-9]*)(?:\.[0-9]{0,2}[1-9])?/) == nil
      {
        warn(
          id, ofItem: item, "is a number to Mesos, so constraints do not see it as \(value)",
          hint: "start the value with a letter, such as \(name):v\(value)")
      }
    }
  }
}
