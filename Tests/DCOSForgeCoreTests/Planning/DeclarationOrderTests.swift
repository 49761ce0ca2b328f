import Testing

@testable import ForgeDCOS
@testable import ForgeHealth
@testable import ForgeModel
@testable import ForgePlanning
@testable import ForgeSupport

struct DeclarationOrderTests {
  private func expectOrder<Value: DeclarationOrdered>(of type: Value.Type) {
    let cases = Array(type.allCases).enumerated()
    for (left, one) in cases {
      for (right, other) in cases { #expect((one < other) == (left < right), "\(one) \(other)") }
    }
  }

  @Test func casesCompareInTheOrderOfTheirDeclaration() {
    expectOrder(of: Stage.self)
    expectOrder(of: ChangeRequirement.self)
    expectOrder(of: HealthComponent.self)
    expectOrder(of: HealthState.self)
  }
}
