/// A number that can increase and decrease.
public final class Gauge: Instrument {
    private let current = AtomicDouble()

    init() {}

    public func set(_ value: Double) {
        current.store(value)
    }

    /// Adds `amount`, which may be negative.
    public func add(_ amount: Double) {
        current.add(amount)
    }

    public var value: Double {
        current.value
    }

    func samples(labels: [MetricLabel]) -> [MetricSample] {
        [MetricSample(labels: labels, value: value)]
    }
}
