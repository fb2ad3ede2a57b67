import Model
import Testing

@testable import Services

struct NamespaceDeletionTests {
    @Test(
        "The advice for a namespace that is gone names the state before its first terminating version",
        arguments: [
            (["live", "terminating", "terminating", "deleted"], 20), (["live", "live", "deleted"], 30),
            (["terminating", "deleted", "live", "deleted"], 40), (["live", "terminating"], nil), ([], nil),
        ] as [([String], Int64?)])
    func advice(states: [String], begun: Int64?) async {
        let history = states.enumerated().reversed().map { index, state in
            var version = KeyVersion(version: 1, modRevision: Int64(index + 1) * 10)
            version.isDeleted = state == "deleted"
            version.time = Timestamp(secondsSinceEpoch: version.modRevision)
            return version
        }
        let search = NamespaceDeletion(query: KeyQuery()) { query, point in
            #expect(query.prefix == Array("/registry/namespaces/shop".utf8))
            var found = StoredKey()
            found.history = history
            guard query.limit == 0, let revision = point.revision else { return found }
            let isTerminating = states[Int(revision / 10) - 1] == "terminating"
            let metadata = isTerminating ? #"{"deletionTimestamp":"2026-11-21T14:00:00Z"}"# : "{}"
            found.value = Array(#"{"kind":"Namespace","apiVersion":"v1","metadata":\#(metadata)}"#.utf8)
            return found
        }
        let advice = await search.advice(for: "shop", below: "/registry/", before: PastSource())
        let expected = begun.map { "--at-time 1970-01-01T00:00:\($0 - 1).999Z or --at-revision \($0 - 1)" }
        #expect(advice?.split(separator: ", use ").last.map(String.init) == expected)
    }
}
