import Model

/// The name of a trial restore's cluster, which is all that shows its purpose once its record is gone.
package enum DrillName {
    private static let infix: String = "-drill-"
    /// The digits of a time down to its second.
    private static let leastDigits: Int = 14

    /// The name for a trial restore of a cluster that begins at a time.
    static func of(_ cluster: String, at time: Timestamp) -> String {
        "\(cluster.prefix(220))\(infix)\(time.description.filter(\.isNumber))"
    }

    /// Whether a cluster has such a name.
    package static func matches(_ name: String) -> Bool {
        let digits: Int = name.reversed().prefix(while: \.isNumber).count
        return digits >= leastDigits && name.dropLast(digits).hasSuffix(infix)
    }
}
