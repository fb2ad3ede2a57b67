import API
import Glibc
import Model
import Store
import TestSupport
import Testing

/// Requests with as many fields as a body can hold: the duration of a write must not grow with the square of their
/// number.
@Suite(.timeLimit(.minutes(5)))
struct ManyFieldsTests {
    private static let path = "\(Sample.secrets)/many"

    private static func data(_ prefix: String, _ count: Int) -> Value {
        var data = Value.Members()
        for index in 0..<count {
            data.append("\(prefix)\(index)", "eA==")
        }
        return ["data": .object(data)]
    }

    @Test("Thousands of fields can be applied, patched and removed with work in proportion to their number")
    func many() async throws {
        let (count, factor) = (Soak.rounds(400, long: 2_000), Soak.rounds(20, long: 10))
        let (few, many) = (try await work(for: count), try await work(for: count * factor))
        // If the work grew with the square, each field of the larger request would take `factor` times as much.
        #expect(2 * many < 7 * factor * few)
    }

    /// The processor time of three writes, which other processes do not lengthen.
    private func work(for count: Int) async throws -> Int {
        let api = try await APIFixture()
        let apply = "application/apply-patch+yaml"
        let start = clock()
        let made = try await api.call("PATCH", "\(Self.path)?fieldManager=a", Self.data("a", count), type: apply)
        #expect(made.status == 201, "\(made.message)")
        let merged = try await api.call(
            "PATCH", Self.path, Self.data("b", count), type: "application/merge-patch+json")
        #expect(merged.json["data"]?.members?.count == 2 * count)
        let left = try await api.call(
            "PATCH", "\(Self.path)?fieldManager=a", ["data": ["a0": "eA=="]], type: apply)
        #expect(left.json["data"]?.members?.count == count + 1, "\(left.message)")
        return clock() - start
    }
}
