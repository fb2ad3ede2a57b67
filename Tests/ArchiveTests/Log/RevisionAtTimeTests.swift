import Model
import Testing

@testable import Archive

struct RevisionAtTimeTests {
    @Test(
        "A time selects a revision; after a setback of the clock it may select two, which are reported",
        arguments: [
            // Seconds at which the revisions from 1 were received, the wanted second, and the selected revisions.
            ([10, 20, 30], 25, 2, 2), ([10, 20, 30], 30, 3, 3), ([10, 20, 30], 5, 0, 0), ([], 5, 0, 0),
            // The clock ran ahead for revision 2.
            ([10, 7210, 20, 30], 25, 1, 3), ([10, 7210, 20, 30], 15, 1, 1), ([10, 7210, 20, 30], 7300, 4, 4),
            // The clock was set back for revisions 3 and 4.
            ([3600, 7200, 10, 20, 7300], 5000, 1, 4), ([3600, 7200, 10, 20, 7300], 7250, 4, 4),
            // A correction by a second is normal.
            ([10, 20, 19, 30], 19, 3, 3),
        ] as [([Int64], Int64, Int64, Int64)])
    func select(received: [Int64], wanted: Int64, first: Int64, last: Int64) {
        var search = RevisionAtTime(Timestamp(secondsSinceEpoch: wanted), from: 0)
        for (index, second) in received.enumerated() {
            search.add(Int64(index + 1), at: Timestamp(secondsSinceEpoch: second))
            // Segments may overlap.
            search.add(Int64(index), at: Timestamp(secondsSinceEpoch: 0))
        }
        #expect(search.first == first && search.last == last)
        #expect((search.setback != nil) == (first != last))
    }
}
