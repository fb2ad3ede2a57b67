import Testing

@testable import Replication

struct RevisionTimeoutTests {
    @Test("The limit grows with the changes of a revision, and with each attempt that has reached it")
    func growth() {
        var timeout = RevisionTimeout(usual: .seconds(10))
        var limits: [Duration] = []
        for revision in [5, 5, 5, 6] as [Int64] {
            timeout.begin(revision: revision, changes: 1_000_000)
            limits.append(timeout.limit)
            timeout.noteTimeout()
        }
        #expect(limits == [40, 70, 130, 40].map { .seconds($0) })
        timeout.begin(revision: 7, changes: 1)
        for _ in 0..<100 { timeout.noteTimeout() }
        #expect(timeout.limit < .seconds(11))
    }
}
