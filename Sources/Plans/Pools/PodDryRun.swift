package import Model

/// A Pod that is created as a dry run, and the meaning of Kubernetes' answer.
///
/// The dry run passes validation, webhooks, policies, LimitRanges and quotas. It does not show whether a node takes the
/// Pod, or whether its image can be pulled; see `TrialPod`.
package struct PodDryRun: Equatable, Sendable {
    package let document: Value
    /// The Pod that it would replace; nil for a sample that tests the template of a pool.
    let predecessor: PodState?

    /// Why the Pod cannot be created, after an answer with an error; nil if the error does not say so.
    package func objection(status: Int, message: String) -> String? {
        guard let predecessor else {
            // Policies and quotas judge the limits, which the sample does not have.
            let isMalformed = message.contains(status == 400 ? "cannot be handled as a Pod" : " is invalid: ")
            guard status < 500 else { return "Kubernetes cannot check spec.podTemplate: \(message)" }
            return isMalformed ? "Kubernetes refuses spec.podTemplate: \(message)" : nil
        }
        // The name is compared last, after everything else has admitted the Pod.
        guard status != 409, !Self.fitsQuota(message, without: predecessor) else { return nil }
        let name = document[path: "metadata", "name"]?.string ?? ""
        return "Pod \(name) is not replaced, because Kubernetes refuses its successor: \(Self.explaining(message))"
    }

    /// The words with which Kubernetes refuses a Pod, and the remedy if they do not show it.
    package static func explaining(_ message: String) -> String {
        guard message.contains("failed quota: "), message.contains("must specify") else { return message }
        return "\(message); set spec.resources of its cluster or gateway"
    }

    /// Whether a quota refuses the Pod only because it still counts the predecessor.
    ///
    /// Kubernetes writes `exceeded quota: NAME, requested: pods=1,requests.cpu=2, used: ..., limited: ...`.
    private static func fitsQuota(_ message: String, without predecessor: PodState) -> Bool {
        func amounts(_ label: String) -> [String: Int64?] {
            let list = message.split(separator: ", ").first { $0.hasPrefix(label) }?.dropFirst(label.count) ?? ""
            var amounts: [String: Int64?] = [:]
            for entry in list.split(separator: ",") {
                let name = String(entry.prefix { $0 != "=" })
                amounts.updateValue(PodUsage.amount(String(entry.dropFirst(name.count + 1)), of: name), forKey: name)
            }
            return amounts
        }
        let (requested, used, limited) = (amounts("requested: "), amounts("used: "), amounts("limited: "))
        return message.contains("exceeded quota: ") && !requested.isEmpty
            && requested.allSatisfy { name, amount in
                guard let amount, case let used?? = used[name], case let limit?? = limited[name] else { return false }
                return amount - predecessor.usage[name] <= limit - used
            }
    }
}

/// What a ResourceQuota counts for one Pod, in thousandths of a core and in bytes.
struct PodUsage: Equatable, Sendable {
    private var amounts: [String: Int64] = [:]

    /// Adds up the containers of a Pod's spec as Kubernetes does: only sidecars run beside the others.
    init(_ spec: Value) {
        let first = spec["initContainers"]?.array ?? []
        let lasting = (spec["containers"]?.array ?? []) + first.filter { $0["restartPolicy"] == "Always" }
        for side in ["requests", "limits"] {
            for name in ["cpu", "memory", "ephemeral-storage"] {
                func read(_ list: Value?) -> Int64? { list?[name]?.string.flatMap { Self.amount($0, of: name) } }
                func own(_ part: Value) -> Int64? { read(part[path: "resources", side]) }
                let sum = lasting.compactMap(own).reduce(0, +)
                guard let most = own(spec) ?? (first.compactMap(own) + [sum]).max(), most > 0 else { continue }
                amounts["\(side).\(name)"] = most + (read(spec["overhead"]) ?? 0)
            }
        }
    }

    /// The amount of a resource, by its name in a quota.
    subscript(name: String) -> Int64 {
        ["pods", "count/pods"].contains(name) ? 1 : amounts[name] ?? amounts["requests.\(name)"] ?? 0
    }

    /// Reads a quantity of a resource; nil if it is none, or so large that sums could overflow.
    static func amount(_ text: String, of name: String) -> Int64? {
        let amount = name.hasSuffix("cpu") ? CPUCount(text)?.millicores : ByteCount(text)?.bytes
        return amount.flatMap { $0 < 1 << 54 ? $0 : nil }
    }
}
