import Model
import Testing

/// Manifests that move between folders with the same selector.
@Suite(.timeLimit(.minutes(5)))
struct MovedRecordsTests {
    private func folder(_ names: String...) -> [Value] {
        names.flatMap { name -> [Value] in [Shop.namespace(name), Shop.secret("key", in: name)] }
    }

    @Test("A namespace that moves to another folder takes no other record along")
    func moved() async throws {
        let api = try await APIFixture()
        try await api.pruneSet(folder("a", "moved"))
        try await api.pruneSet(folder("b"))
        let first = try await api.pruneSet(folder("b", "moved"))
        #expect(first.changes == ["Secret a/key retained", "Namespace a retained"])
        for set in [folder("b", "moved"), folder("a"), folder("b", "moved")] {
            #expect(try await api.pruneSet(set).changes == [])
        }
        #expect(try await api.pruneSet(folder("b")).changes == ["Secret moved/key pruned", "Namespace moved pruned"])
        // A new folder with nothing else sends the same request as the former one without its other files.
        try await api.pruneSet(folder("b", "alone"))
        #expect(try await api.pruneSet(folder("alone")).changes == ["Secret b/key pruned", "Namespace b pruned"])
    }
}
