import Inspectors
import Model
import Observers
import Testing

struct ComparisonBudgetTests {
    private let start = Timestamp(secondsSinceEpoch: 1_795_237_200)

    /// A budget after comparisons with these seconds of the slowest and the fastest member.
    private func budget(_ comparisons: (slowest: Int, fastest: Int?)...) -> ComparisonBudget {
        var budget = ComparisonBudget()
        for (slowest, fastest) in comparisons {
            budget.spend(.seconds(slowest), fastest: fastest.map { .seconds($0) }, endingAt: start)
        }
        return budget
    }

    private func expect(
        _ budget: ComparisonBudget, after seconds: Int, isUrgent: Bool = false,
        _ location: SourceLocation = #_sourceLocation
    ) {
        #expect(
            !budget.isDue(at: start + .seconds(seconds - 1), isUrgent: isUrgent), sourceLocation: location)
        #expect(budget.isDue(at: start + .seconds(seconds), isUrgent: isUrgent), sourceLocation: location)
    }

    @Test("The first comparison is due at once")
    func first() {
        #expect(ComparisonBudget().isDue(at: start))
    }

    @Test("A long comparison is repeated only after a hundred times its duration")
    func share() {
        expect(budget((2, 2)), after: 200)
        expect(budget((2, 2), (3, 1)), after: 200)
        expect(budget((2, 2), (3, 1), (3, 1)), after: 300)
    }

    @Test("A member that hangs during one comparison does not delay the next one")
    func hang() {
        expect(budget((1, 1), (25, 1)), after: 100)
        expect(budget((25, 1)), after: 100)
        expect(budget((25, 1), (1, 1)), after: 100)
        // Without any answer the time for a hash is unknown until a second comparison ends the same way.
        #expect(budget((10, nil)).isDue(at: start))
        expect(budget((10, nil), (10, nil)), after: 1000)
    }

    @Test("A member that answers again is compared after a tenth of the usual time")
    func urgent() {
        expect(budget((2, 2)), after: 20, isUrgent: true)
    }

    @Test("Members are compared at least every half hour")
    func limit() {
        expect(budget((45, 45), (45, 45)), after: 1800)
    }

    @Test("A clock that was set back does not stop comparisons")
    func clock() {
        #expect(budget((2, 2)).isDue(at: start - .seconds(3600)))
    }
}
