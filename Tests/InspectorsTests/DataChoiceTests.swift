import Testing

@testable import Inspectors

struct DataChoiceTests {
    @Test(
        "Writes decide first, then origins, and revisions only within one history",
        arguments: [
            (.proven, .source, 5, 9, .proven), (.disproven, .successor, 9, 5, .disproven),
            (.unknown, .sameHistory, 9, 5, .likely), (.unknown, .sameHistory, 5, 5, .unlikely),
            (.unknown, .sameHistory, nil, 5, .unknown), (.unknown, .sameHistory, 5, nil, .unknown),
            (.unknown, .unknown, 5, 9, .unknown), (.unknown, .unknown, 9, 5, .unknown),
            (.unknown, .source, 9, 5, .unlikely), (.unknown, .successor, 5, 9, .likely),
            (.unknown, .unknown, 1, nil, .unlikely),
        ] as [(OwnWrites, OwnWrites.Kinship, Int64?, Int64?, OwnWrites)])
    func comparison(
        measured: OwnWrites, kinship: OwnWrites.Kinship, revision: Int64?, other: Int64?, expected: OwnWrites
    ) {
        #expect(OwnWrites(measured: measured, kinship: kinship, revision: revision, otherRevision: other) == expected)
    }

    /// A copy is the letters of its writes; "?" is a copy about which nothing is known.
    @Test(
        "A copy is kept only if it has the writes of all others",
        arguments: [
            ([], .noData), (["a"], .keep("a")), (["a", "abc", "ab"], .keep("abc")), (["ab", "ba"], .keep("ab")),
            (["abc", "ax"], .twoHistories("abc", "ax")), (["a", "ab", "ax"], .twoHistories("ab", "ax")),
            (["ab", "ax", "abx"], .keep("abx")), (["abc", "?"], .twoHistories("abc", "?")),
        ] as [([String], DataChoice<String>)])
    func choice(copies: [String], expected: DataChoice<String>) {
        let found = DataChoice(among: copies) { (one: String, other: String) -> OwnWrites in
            [one, other].contains("?") ? .unknown : Set(one).isSubset(of: other) ? .disproven : .proven
        }
        #expect(found == expected)
    }
}
