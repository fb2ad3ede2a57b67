/// The options of `apply` and `diff` that decide the plan.
struct ApplyOptions: Sendable {
    var files: [String] = []
    var isRecursive: Bool = false
    var isServerSide: Bool = false
    var isForced: Bool = false
    var manager: String = "lodestone"
    var isPruning: Bool = false
    var selector: String?

    static let options: [CommandOption<ApplyOptions>] = [
        CommandOption(
            "filename", short: "f", \.files, placeholder: "FILE",
            "File or directory with manifests, or - for standard input"),
        CommandOption("recursive", short: "R", \.isRecursive, "Read subdirectories too"),
        CommandOption(
            "server-side", \.isServerSide, "Merge the manifests into the records, and record the owner of each field"),
        CommandOption("force-conflicts", \.isForced, "With --server-side: take over fields that have another owner"),
        CommandOption(
            "prune", \.isPruning,
            "Delete records of earlier applies that the manifests no longer contain; needs --selector"),
        CommandOption(
            "selector", short: "l", \.selector, placeholder: "LABELS",
            "With --prune: labels that all these records have, such as app=shop"),
        CommandOption(
            "field-manager", \.manager, placeholder: "NAME", "With --server-side: owner of the applied fields"),
    ]

    /// The labels of the selector; nil unless it is a list of labels with values, which each manifest can have.
    var labels: [String: String]? {
        var labels: [String: String] = [:]
        for part in selector?.split(separator: ",", omittingEmptySubsequences: false) ?? [] {
            let sides: [String] = part.replacing("==", with: "=")
                .split(separator: "=", omittingEmptySubsequences: false).map(String.init)
            guard sides.count == 2, sides.allSatisfy({ !$0.isEmpty && !$0.contains { "! ()".contains($0) } }),
                labels[sides[0]] ?? sides[1] == sides[1]
            else { return nil }
            labels[sides[0]] = sides[1]
        }
        return labels
    }

    func complaint() -> String? {
        if files.isEmpty { return "name the manifests with -f: a file, a directory, or - for standard input" }
        if isForced, !isServerSide { return "\"--force-conflicts\" needs \"--server-side\"" }
        if manager.isEmpty || manager.utf8.count > 128 { return "\"--field-manager\" must be 1 to 128 bytes long" }
        if isPruning != (selector != nil) { return "\"--prune\" and \"--selector\" must be used together" }
        return labels == nil ? "\"--selector\" must be labels with values, such as app=shop or app=shop,tier=data" : nil
    }
}
