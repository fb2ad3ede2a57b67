import Synchronization

/// A counter, gauge or histogram that gives its values as samples.
protocol Instrument: AnyObject, Sendable {
    func samples(labels: [MetricLabel]) -> [MetricSample]
}

/// The series of one metric, one for each combination of label values.
///
/// Example: `passes["EtcdCluster", "settled"].add()`. The subscript takes a short lock, so code that runs often should
/// store the series. Series stay until they are removed. Label values must therefore come from a small set, or be
/// removed together with the object that they name.
public final class Labelled<Series: AnyObject & Sendable>: Sendable {
    let names: [String]
    private let make: @Sendable () -> Series
    private let series = Mutex<[[String]: Series]>([:])

    init(names: [String], make: @escaping @Sendable () -> Series) {
        self.names = names
        self.make = make
    }

    /// The series with these label values, in the order of the declared labels.
    ///
    /// The first use creates the series.
    public subscript(_ values: String...) -> Series {
        precondition(values.count == names.count, "expected a value for each of \(names)")
        return series.withLock { series in
            if let known = series[values] { return known }
            let new = make()
            series[values] = new
            return new
        }
    }

    /// Removes every series whose label `name` has this value, for example after its record was deleted.
    public func remove(where name: String, is value: String) {
        guard let index = names.firstIndex(of: name) else { return }
        series.withLock { $0 = $0.filter { $0.key[index] != value } }
    }

    /// The samples of all series, ordered by label values.
    func samples(of read: (Series, [MetricLabel]) -> [MetricSample]) -> [MetricSample] {
        let all = series.withLock { Array($0) }
        return all.sorted { $0.key.lexicographicallyPrecedes($1.key) }.flatMap { values, series in
            read(series, zip(names, values).map { MetricLabel($0, $1) })
        }
    }
}
