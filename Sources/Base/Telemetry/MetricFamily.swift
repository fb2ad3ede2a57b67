/// One metric with the samples of all its series.
public struct MetricFamily: Sendable, Equatable {
    /// The metric types of Prometheus that are supported here.
    public enum Kind: String, Sendable {
        /// A value that only increases.
        case counter
        /// A value that can increase and decrease.
        case gauge
        /// A distribution in buckets.
        case histogram
    }

    /// The name, such as `lodestone_store_records`.
    public let name: String
    /// The meaning of the metric, in one sentence.
    public let help: String
    public let kind: Kind
    /// The samples: one per series, or several per series for a histogram.
    public var samples: [MetricSample]

    /// Creates a family.
    ///
    /// The name must be a valid metric name of Prometheus.
    public init(_ name: String, _ help: String, kind: Kind = .gauge, samples: [MetricSample]) {
        precondition(MetricName.isValid(name), "\(name) is not a metric name")
        self.name = name
        self.help = help
        self.kind = kind
        self.samples = samples
    }
}

/// One value of one series.
public struct MetricSample: Sendable, Equatable {
    let suffix: String
    /// The first labels, if other series have them too.
    let shared: SharedLabels?
    let own: [MetricLabel]
    let value: Double

    var labels: [MetricLabel] { (shared?.labels ?? []) + own }

    init(suffix: String = "", labels: [MetricLabel], value: Double) {
        self.suffix = suffix
        (shared, own) = (nil, labels)
        self.value = value
    }

    /// Creates the sample of a series whose labels were prepared for many series.
    public init(_ value: Double, of subject: SharedLabels, and more: SharedLabels? = nil) {
        (suffix, shared, own, self.value) = ("", subject, more?.labels ?? [], value)
    }

    /// Creates the sample of a series with prepared labels, and some of its own.
    public init(_ value: Double, of subject: SharedLabels, _ more: KeyValuePairs<String, String>) {
        (suffix, shared, self.value) = ("", subject, value)
        own = more.map { MetricLabel($0.key, $0.value) }
    }

    public static func == (left: MetricSample, right: MetricSample) -> Bool {
        left.suffix == right.suffix && left.labels == right.labels && left.value == right.value
    }

    /// Creates the sample of the series with these labels.
    public init(_ value: Double, _ labels: KeyValuePairs<String, String> = [:]) {
        self.init(labels: labels.map { MetricLabel($0.key, $0.value) }, value: value)
    }
}

/// Labels that many series have, such as those of a cluster; they are checked and escaped once.
public final class SharedLabels: Sendable {
    let labels: [MetricLabel]
    /// The labels as a scrape shows them, without braces.
    let text: [UInt8]

    public init(_ pairs: KeyValuePairs<String, String>) {
        labels = pairs.map { MetricLabel($0.key, $0.value) }
        var text: [UInt8] = []
        text.reserveCapacity(64)
        PrometheusText.append(labels, to: &text)
        self.text = text
    }
}

/// A label of a series: a name and a value.
struct MetricLabel: Sendable, Equatable {
    let name: String
    let value: String

    init(_ name: String, _ value: String) {
        precondition(MetricName.isValidLabel(name), "\(name) is not a label name")
        self.name = name
        self.value = value
    }
}

/// The rules for names in the exposition format of Prometheus.
enum MetricName {
    static func isValid(_ name: String) -> Bool {
        isWord(name, extra: UInt8(ascii: ":"))
    }

    static func isValidLabel(_ name: String) -> Bool {
        isWord(name, extra: nil) && !name.hasPrefix("__")
    }

    private static func isWord(_ name: String, extra: UInt8?) -> Bool {
        guard let first = name.utf8.first, !(UInt8(ascii: "0")...UInt8(ascii: "9")).contains(first) else {
            return false
        }
        return name.utf8.allSatisfy { byte in
            switch byte {
            case UInt8(ascii: "a")...UInt8(ascii: "z"), UInt8(ascii: "A")...UInt8(ascii: "Z"),
                UInt8(ascii: "0")...UInt8(ascii: "9"), UInt8(ascii: "_"):
                true
            default: byte == extra
            }
        }
    }
}
