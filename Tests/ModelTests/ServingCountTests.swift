import Model
import Testing

struct ServingCountTests {
    @Test(
        "A member that cannot be observed counts neither as serving nor as down",
        arguments: [
            (2, 3, 0, "2 of 3 members serve"), (1, 3, 2, "1 member serves, 2 cannot be observed"),
            (3, 6, 2, "3 members serve, 1 does not, 2 cannot be observed"),
        ])
    func words(serving: Int, total: Int, hidden: Int, text: String) {
        #expect(ServingCount(serving, of: total, hidden: hidden).description == text)
    }
}
