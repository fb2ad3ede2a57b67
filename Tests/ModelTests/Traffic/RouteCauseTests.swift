import Model
import Testing

struct RouteCauseTests {
    private static let released: [(String, GatewayRoute.Cause)] = [
        ("a user's request", .user), ("migration orders-move", .migration("orders-move")),
        ("a restore of its data", .restore), ("a switch that the record had lost", .lostSwitch),
        ("migrations are over", .other("migrations are over")), ("", .other("")),
    ]

    @Test("The cause of a route is read and written as released versions store it", arguments: released)
    func stored(text: String, cause: GatewayRoute.Cause) throws {
        let route = try #require(GatewayRoute(annotation: #"{"cluster": "next", "cause": "\#(text)"}"#))
        #expect(route.cause == cause)
        #expect((route.encoded["cause"]?.string ?? "") == text)
    }
}
