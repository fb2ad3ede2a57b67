import Model
import Testing

@testable import Archive

struct RetirementMarkTests {
    @Test("The last mark counts for its incarnation; a repetition stores nothing, and no mark is deleted")
    func marks() async throws {
        let storage = try MemoryStorage()
        let id = ClusterIncarnation(namespace: "shop", name: "orders", incarnation: "a")
        for (isRetired, count) in [(false, 0), (true, 1), (true, 1), (false, 2), (true, 3)] {
            try await RetirementMark.store(isRetired, for: id, in: storage)
            let keys = try await storage.list(below: ObjectKey(["shop", "orders"])).map(\.key)
            #expect(keys.count == count && RetirementMark.isSet(for: "a", among: keys) == isRetired)
            #expect(!RetirementMark.isSet(for: "b", among: keys))
        }
    }
}
