package import Model

/// A new value for the quota, the memory or the CPU of the members.
package struct Sizing: Sendable, Equatable {
    /// What gets the value.
    package let dimension: Dimension
    /// The present value in bytes or millicores; nil if there is no limit.
    package let present: Int64?
    /// The new value in the same unit.
    package let wanted: Int64
    /// Why, in one word for programs.
    package let reason: String
    /// The figures from which the value follows.
    package let evidence: String
    /// Whether the cluster fails soon without the change.
    package let isUrgent: Bool

    package init(
        dimension: Dimension, present: Int64?, wanted: Int64, reason: String, evidence: String, isUrgent: Bool = false
    ) {
        (self.dimension, self.present, self.wanted) = (dimension, present, wanted)
        (self.reason, self.evidence, self.isUrgent) = (reason, evidence, isUrgent)
    }

    /// The value of a spec that can be sized.
    package enum Dimension: Sendable, CaseIterable {
        case quota, memory, cpu

        package var subject: Advice.Subject {
            switch self {
            case .quota: .quota
            case .memory: .memory
            case .cpu: .cpu
            }
        }

        package var noun: String { self == .cpu ? "CPU" : subject.rawValue.lowercased() }

        /// An amount as a spec has it.
        package func text(_ amount: Int64) -> String {
            self == .cpu ? CPUCount(millicores: amount).description : ByteCount(amount).description
        }

        /// The amount of such a text; nil if it is none.
        package func amount(_ text: String) -> Int64? {
            self == .cpu ? CPUCount(text)?.millicores : ByteCount(text)?.bytes
        }
    }

    package func advice(_ facts: AdviceEvidence) -> Advice {
        let value = dimension.text(wanted)
        let change =
            present.map {
                "\(wanted > $0 ? "raise" : "lower") the \(dimension.noun) from \(dimension.text($0)) to \(value)"
            }
            ?? "limit the \(dimension.noun) to \(value)"
        guard facts.isLocal else {
            return Advice(
                dimension.subject, reason, change, because: evidence,
                "Restart the members, one after the other, with --quota-backend-bytes=\(shell: wanted).")
        }
        let spec: Value =
            switch dimension {
            case .quota: ["storage": ["quota": .string(value)]]
            case .memory: ["resources": ["memory": .string(value)]]
            case .cpu: ["resources": ["cpu": .string(value)]]
            }
        return facts.advice(dimension.subject, reason, change, because: evidence, spec: spec)
    }

    /// The least of 4, 5, 6, 7, 8, 10, 12, 14, 16, 20 … units that is not below an amount.
    fileprivate static func step(above amount: Double, unit: Int64) -> Int64 {
        var unit = unit
        while Double(unit * 8) < amount, unit < 1 << 50 { unit *= 2 }
        return unit * Int64(min(max(amount / Double(unit), 4), 8).rounded(.up))
    }
}

extension AutopilotSettings {
    /// A value in bytes or millicores.
    package subscript(dimension: Sizing.Dimension) -> Int64? {
        get {
            switch dimension {
            case .quota: quota?.bytes
            case .memory: memory?.bytes
            case .cpu: cpu?.millicores
            }
        }
        set {
            switch dimension {
            case .quota: quota = newValue.map { ByteCount($0) }
            case .memory: memory = newValue.map { ByteCount($0) }
            case .cpu: cpu = newValue.map { CPUCount(millicores: $0) }
            }
        }
    }
}

extension ByteCount {
    /// A round size that is not below a number of bytes, and less than a quarter above it.
    static func step(above bytes: Double) -> ByteCount { ByteCount(Sizing.step(above: bytes, unit: 1 << 20)) }
}

extension CPUCount {
    /// A round number that is not below a number of cores: at least half a core, because etcd works in bursts.
    static func step(above cores: Double) -> CPUCount {
        CPUCount(millicores: Sizing.step(above: cores * 1000, unit: 125))
    }
}

extension Double {
    /// A number of bytes as a figure: `1.5 GiB`.
    var bytesFigure: String { ByteCount(whole).rounded }
}
