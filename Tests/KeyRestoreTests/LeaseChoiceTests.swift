import KeyRestore
import Testing

/// The choices for keys with leases.
struct LeaseChoiceTests {
    @Test("The words of the API stay")
    func words() {
        #expect(LeaseChoice.allCases.map(\.rawValue) == ["skip", "keep", "drop"])
    }
}
