import NodeReading

/// The option that names the files of a node.
struct NodePlace: Sendable {
    var root: String?

    static let option: CommandOption<NodePlace> = CommandOption(
        "root", \.root, placeholder: "DIRECTORY", "Directory at which the node's / is mounted, such as /host")

    func files(in session: Session) throws(CommandFailure) -> NodeFiles {
        let mounted: NodeFiles? = root.map {
            NodeFiles(root: session.path($0).split(separator: "/").map { "/\($0)" }.joined())
        }
        guard let files = mounted ?? session.machine else {
            throw CommandFailure("name the files of the node with --root")
        }
        return files
    }
}
