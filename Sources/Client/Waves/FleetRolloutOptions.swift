import Manifests
import Model

/// The options of `lodestone rollout start` that describe a new `EtcdRollout`.
struct FleetRolloutOptions: Sendable, Equatable {
    var version: String?
    var patch: String?
    var rehearses: Bool = false
    var labels: [String] = []
    var isEverywhere: Bool = false
    var waves: [String] = []
    var soak: Duration?
    var atOnce: Int?
    var needsApproval: Bool = false
    var window: String?
    var windowLength: Duration?

    static let options: [CommandOption<FleetRolloutOptions>] = [
        CommandOption("to", \.version, placeholder: "VERSION", "New etcd version, such as 3.5.30"),
        CommandOption(
            "rehearse", \.rehearses, "Try the version on a copy of each member first; sets spec.rehearseUpgrades"),
        CommandOption("patch", \.patch, placeholder: "JSON", "Merge patch of each cluster's spec, as JSON or YAML"),
        CommandOption(
            "selector", short: "l", \.labels, placeholder: "LABELS",
            "Change only clusters with these labels, such as team=a"),
        CommandOption("all-namespaces", short: "A", \.isEverywhere, "Change clusters of all namespaces"),
        CommandOption(
            "waves", \.waves, placeholder: "WAVES",
            "Waves by label or percentage, such as env=test,25%,100% (default: 1%,25%,100%)"),
        CommandOption("soak", \.soak, "Time for which each wave is observed (default: 15m)"),
        CommandOption(
            "at-once", \.atOnce, "Clusters that change at the same time (default: 1; without --waves 1, 5 and 10)"),
        CommandOption("approval", \.needsApproval, "Wait for an approval before each wave but the first"),
        CommandOption(
            "window", \.window, placeholder: "CRON", "Begin changes only in a window that opens at these times, in UTC"),
        CommandOption("window-length", \.windowLength, "Length of that window (default: 1h)"),
    ]

    /// The spec that the options describe.
    ///
    /// - Throws: `UsageError` for a value that cannot be read.
    func spec(command: String) throws(UsageError) -> EtcdRolloutSpec {
        var spec = EtcdRolloutSpec()
        spec.change.version = version
        if let patch {
            guard let documents = try? YAML.documents(Array(patch.utf8)), documents.count == 1,
                documents[0].members?.isEmpty == false
            else { throw UsageError("--patch must be an object, such as '{\"repair\": \"Manual\"}'", command: command) }
            spec.change.patch = documents[0]
        }
        if rehearses {
            guard version != nil else { throw UsageError("--rehearse needs --to VERSION", command: command) }
            var patch: Value = spec.change.patch ?? [:]
            patch["rehearseUpgrades"] = .bool(true)
            spec.change.patch = patch
        }
        for text in labels {
            guard let (key, value) = Self.label(text), spec.selector[key] ?? value == value else {
                throw UsageError(
                    "--selector: \"\(text)\" is not valid; use labels such as team=a,env=test", command: command)
            }
            spec.selector[key] = value
        }
        if isEverywhere { spec.namespaces = ["*"] }
        for (index, text) in waves.enumerated() {
            var wave = Wave(name: "wave-\(index + 1)", percent: nil, atOnce: 1)
            if text.hasSuffix("%"), let percent = Int(text.dropLast()) {
                wave.percent = percent
            } else if let (key, value) = Self.label(text) {
                wave.selector = [key: value]
            } else {
                throw UsageError(
                    "--waves: \"\(text)\" is not valid; use a label such as env=test, or a percentage such as 25%",
                    command: command)
            }
            spec.waves.append(wave)
        }
        if spec.waves.isEmpty { spec.waves = Wave.standard }
        for index in spec.waves.indices { complete(&spec.waves[index], isFirst: index == 0) }
        return spec
    }

    private func complete(_ wave: inout Wave, isFirst: Bool) {
        (wave.soak, wave.atOnce, wave.approval) = (soak ?? wave.soak, atOnce ?? wave.atOnce, needsApproval && !isFirst)
        guard let window else { return }
        var own = MaintenanceWindow()
        (own.schedule, own.duration) = (window, windowLength ?? own.duration)
        wave.windows = [own]
    }

    /// Reads `KEY=VALUE`; `KEY!=VALUE` and `KEY==VALUE` are not accepted, because a selector here has only equal values.
    private static func label(_ text: String) -> (String, String)? {
        let parts = text.split(separator: "=", omittingEmptySubsequences: false).map { String($0).trimmed }
        return parts.count == 2 && !parts[0].isEmpty && !parts[0].hasSuffix("!") ? (parts[0], parts[1]) : nil
    }
}
