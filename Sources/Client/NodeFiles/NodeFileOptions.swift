import Model
import NodeReading
import NodeRepair

/// The options of `restore member` for the node files in a backup.
struct NodeFileOptions: Sendable {
    var mode: NodeFileWish.Mode = .missing
    var isOnly: Bool = false
    var allowed: [String] = []

    var wish: NodeFileWish { NodeFileWish(mode: mode, allowed: allowed) }

    static let options: [CommandOption<NodeFileOptions>] = [
        CommandOption(
            "node-files", \.mode,
            "Write the node files that are missing, also replace those that differ, or write none"),
        CommandOption("only-node-files", \.isOnly, "Write the node files, but no data directory"),
        CommandOption(
            "allow-path", \.allowed, placeholder: "PATH",
            "File or directory outside those of the distribution to which node files may be written"),
    ]

    /// The problem of a combination; nil if it is valid.
    func complaint(with distribution: DistributionOptions) -> String? {
        if isOnly, mode == .skip { return "\"--only-node-files\" cannot be used with \"--node-files none\"" }
        if let path = allowed.first(where: { !$0.hasPrefix("/") }) {
            return "\"--allow-path\": \"\(path)\" is not an absolute path"
        }
        guard isOnly || mode == .replace || !allowed.isEmpty, !distribution.isGiven else { return nil }
        return "node files are written only with \"--kubeadm\", \"--k3s\" or \"--rke2\""
    }
}

extension NodeFileWish.Mode: OptionValue {}

extension FileOwner: OptionValue {
    package static let expectation: String = "a user of this machine, USER:GROUP, or numbers such as 1001:1001"
    package static let placeholder: String = "USER[:GROUP]"
}
