import Model
import NodeReading
import NodeRepair
import Transport

/// The options of `lodestone recover` for the member on this machine.
struct NodeRecoveryOptions: Sendable {
    var isHere: Bool = false
    var gone: [String] = []
    var join: String?
    var member: String?
    var address: String?
    var replaces: Bool = false
    var keeps: Bool = false
    var files: NodeFileWish.Mode = .missing
    var access: MemberOptions = MemberOptions()
    var storage: StateOptions = StateOptions()

    private static let own: [CommandOption<NodeRecoveryOptions>] = [
        CommandOption("here", \.isHere, "Repair the member of an Imported cluster on this machine"),
        CommandOption(
            "gone", \.gone, placeholder: "MEMBER",
            "On a node: members whose machines or data are lost, or a standby whose writes you give up"),
        CommandOption(
            "join", \.join, placeholder: "URL",
            "On a node: client URL of the cluster whose writes count; it accepts the loss of any other history"),
        CommandOption(
            "keep-data", \.keeps, "On a node: the data of this member counts; it accepts the loss of any other history"),
        CommandOption(
            "replace", \.replaces, "On a node: do not use the data of this member, even if it serves; the data is kept"),
        CommandOption(
            "member", \.member, placeholder: "NAME",
            "On a node: name, unit or data directory of one of several members; on an erased node, the name of its member"
        ),
        CommandOption(
            "address", \.address, placeholder: "IP", "On a node: its new address; an erased node finds it by itself"),
        CommandOption(
            "node-files", \.files,
            "On a node: write the node files that are missing, also replace those that differ, or write none"),
    ]

    private static let credentials: Set<String> = ["cert", "key", "user", "password-file", "kubeadm", "k3s", "rke2"]

    static let options: [CommandOption<NodeRecoveryOptions>] =
        own
        + MemberOptions.options.filter { credentials.contains($0.name) }.map { $0.within(\NodeRecoveryOptions.access) }
        + SnapshotOptions.options.map { $0.within(\NodeRecoveryOptions.storage.reading) }
        + LocationOptions.options.map { $0.within(\NodeRecoveryOptions.storage.access) }

    var complaint: String? {
        if let join, (try? Endpoint(url: join)) == nil {
            return "\"--join\": \"\(join)\" is not a client URL; write it like https://10.0.0.5:2379"
        }
        if keeps, replaces || join != nil { return "\"--keep-data\" cannot be used with \"--replace\" or \"--join\"" }
        if let address, !LocalAddress.isNumeric(address) { return "\"--address\": \"\(address)\" is not an IP address" }
        if let member, !FlagEditor.isPlain(member.replacing("@", with: "")) {
            return "\"--member\": use only letters, digits, dots and dashes"
        }
        return access.complaint()
    }

    /// The options that the same command needs on every node.
    var sharedArguments: [String] {
        storage.accessArguments + access.loginArguments
    }

    /// The options that concern only this node.
    var ownArguments: [String] {
        Self.arguments([
            ("member", member), ("address", address), ("join", join),
            ("node-files", files == .missing ? nil : files.rawValue),
            ("gone", gone.isEmpty ? nil : gone.joined(separator: ",")),
        ]) + (replaces ? ["--replace"] : []) + (keeps ? ["--keep-data"] : [])
    }

    static func arguments(_ values: [(String, String?)]) -> [String] {
        values.flatMap { name, value in value.map { ["--\(name)", $0] } ?? [] }
    }
}
