extension ForeignFlags {
    /// The flags of members on other machines, from the command lines that they publish.
    ///
    /// A configuration file would replace the command line, so a member with one has no known flags.
    public static func read(from commandLines: [[String]]) -> [String: String] {
        let members = commandLines.map { flags(commandLine: $0, environment: []) { _ in nil } }
        return members.contains { $0["config-file"] != nil } ? [:] : common(to: members)
    }
}
