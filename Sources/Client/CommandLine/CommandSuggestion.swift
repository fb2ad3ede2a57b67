import Model

/// Finds the commands that a user may mean by an unknown one.
enum CommandSuggestion {
    /// The words of other tools, and of the task itself.
    private static let synonyms: [(words: [String], commands: [String])] = [
        (["health", "healthcheck", "healthz", "endpoint", "doctor"], ["status", "check"]),
        (["info", "overview", "summary", "cluster-info", "members", "member", "findings"], ["status"]),
        (["repair", "fix", "heal", "replace", "rebuild", "recovery", "rejoin"], ["recover"]),
        (["rollback", "roll-back", "revert", "undo", "failback"], ["migrate rollback", "rollout revert", "restore"]),
        (["failover", "fail-over", "promote"], ["migrate failover"]),
        (["cutover", "cut-over", "switchover"], ["migrate approve"]),
        (["migration", "mirror", "make-mirror", "move", "standby"], ["migrate"]),
        (["clone", "copy"], ["restore", "migrate"]),
        (["list", "ls", "show", "clusters"], ["get"]),
        (["remove", "rm", "del", "destroy"], ["delete"]),
        (["add", "new"], ["apply", "import"]),
        (["dashboard", "web", "gui"], ["ui"]),
        (["defragment", "defragmentation"], ["defrag"]),
        (["compaction"], ["compact"]),
        (["alarms"], ["alarm list"]),
        (["backups"], ["backup list"]),
        (["resize"], ["scale"]),
        (["update", "downgrade"], ["upgrade"]),
        (["leader", "transfer-leader"], ["move-leader"]),
        (["compare", "consistency", "hashkv"], ["inspect", "check"]),
    ]

    /// The known commands for an unknown name: its synonyms, the subcommands of that name, or the closest spelling.
    static func commands(for name: String, among known: [String]) -> [String] {
        let word: String = name.lowercased()
        let meant: [String] = synonyms.first { $0.words.contains(word) }?.commands.filter(known.contains) ?? []
        guard meant.isEmpty else { return meant }
        let subcommands: [String] = known.filter { $0.hasSuffix(" \(word)") }
        guard subcommands.isEmpty else { return subcommands }
        if let closest = closestWord(to: name, among: known) { return [closest] }
        // A mistyped synonym, such as "rolback".
        let closest: String? = closestWord(to: word, among: synonyms.flatMap(\.words).filter { $0.count > 5 })
        return synonyms.first { $0.words.contains(closest ?? "") }?.commands.filter(known.contains) ?? []
    }
}
