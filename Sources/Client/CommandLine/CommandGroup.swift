/// Commands that the help, the manual page and the reference show under one heading.
struct CommandGroup: Sendable {
    /// A line of the short help: a task, and the first words of its commands.
    ///
    /// Subcommands follow their first word, so a new subcommand needs no entry.
    typealias Row = (task: String, words: [String])

    let title: String
    let rows: [Row]

    /// The commands on top of the help, in the order in which a new user needs them.
    static let firstSteps: [String] = ["check", "controller", "import", "apply", "status", "ui"]

    /// The commands that only Lodestone starts; the short help and completion leave them out.
    static let internalCommands: [String] = ["gateway", "controller witness"]

    /// The place of every other command; the short help has 50 lines.
    static let all: [CommandGroup] = [
        CommandGroup(
            title: "Work with records",
            rows: [
                ("Show", ["get", "describe", "events", "watch", "wait", "explain"]),
                ("Change", ["create", "edit", "patch", "label", "annotate", "delete"]),
                ("Prepare manifests", ["diff", "convert"]),
            ]),
        CommandGroup(
            title: "Find problems",
            rows: [
                ("Health and settings", ["report", "inspect", "advise", "advisories", "versions", "check"]),
                ("Logs and traffic", ["logs", "top", "diagnose"]),
                ("Stored data", ["keys", "value", "changes"]),
            ]),
        CommandGroup(
            title: "Operate a cluster",
            rows: [
                ("Connect clients", ["endpoints", "expose", "load"]),
                ("Change members", ["scale", "upgrade", "rehearse", "restart", "move-leader", "remove-member"]),
                ("Free space", ["compact", "defrag", "alarm"]),
                ("Move the data", ["migrate"]),
            ]),
        CommandGroup(
            title: "Back up and restore",
            rows: [
                ("Back up", ["backup"]),
                ("Restore", ["restore", "recover", "undelete", "adopt", "accept"]),
                ("Snapshots, nodes", ["snapshot", "node"]),
            ]),
        CommandGroup(
            title: "Operate the fleet",
            rows: [
                ("Change many clusters", ["rollout"]),
                ("Limits and releases", ["budget", "etcd"]),
                ("Machines, Kubernetes", ["host", "crd"]),
                ("Notifications", ["notifier"]),
            ]),
        CommandGroup(
            title: "Run Lodestone",
            rows: [
                ("Controllers", ["controller"]),
                ("Record store", ["store", "secrets-key"]),
                ("Access", ["token", "kubeconfig", "context"]),
                ("This program", ["completion", "version"]),
            ]),
    ]
}
