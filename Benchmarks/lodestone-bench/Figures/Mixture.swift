/// The distribution of a figure over a long time that consists of several states, each measured on its own.
struct Mixture {
    /// All values with their shares, which add up to 1; the smallest value first.
    private let points: [(value: Double, share: Double)]

    /// Creates a mixture from the values of each state, and a weight in proportion to the time that the state lasts.
    init(_ states: [(values: [Double], weight: Double)]) {
        let total = states.reduce(0) { $0 + $1.weight }
        points = states.flatMap { state in
            state.values.map { (value: $0, share: state.weight / total / Double(state.values.count)) }
        }.sorted { $0.value < $1.value }
    }

    /// The average.
    var mean: Double { points.reduce(0) { $0 + $1.value * $1.share } }

    /// The value that a share of all values does not exceed.
    func quantile(_ share: Double) -> Double {
        var sum = 0.0
        for point in points {
            sum += point.share
            if sum > share { return point.value }
        }
        return points.last?.value ?? 0
    }
}
