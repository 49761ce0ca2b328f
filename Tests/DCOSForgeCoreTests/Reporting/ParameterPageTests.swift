import Foundation
import Testing

@testable import ForgeGenconf
@testable import ForgeModel
@testable import ForgeReporting
@testable import ForgeTestBasics

@Suite(.limited(.cpu)) struct ParameterPageTests {
  private var text: String {
    let head = """
      # DC/OS parameters

      <!-- Generated from GenconfParameters; DCOSFORGE_RECORD=1 make test regenerates this page. -->

      The configuration parameters that an operator can set in open-source DC/OS 1.11 to 2.2.
      `dcosforge explain NAME` prints a parameter's type, constraint and default, with advice on it.

      | parameter | description | versions |
      |---|---|---|

      """
    return head
      + GenconfParameters.all.filter { !$0.meaning.isEmpty }.map { ParameterResult($0).row + "\n" }
      .joined()
  }

  @Test func parameterReferencePageMatchesTheParameterTable() throws {
    try GeneratedPage.expect(text, is: "docs/reference/parameters.md")
  }

  @Test func everySettableParameterHasADescription() {
    for parameter in GenconfParameters.all where !parameter.isFixed(in: DCOSVersion(2, 2, 1)) {
      #expect(!parameter.meaning.isEmpty, "\(parameter.name)")
    }
  }
}
