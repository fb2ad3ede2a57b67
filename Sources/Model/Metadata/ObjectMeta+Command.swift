extension ObjectMeta {
    /// A `lodestone` command, with the record's namespace unless that is `default`.
    ///
    /// `words` is the command with its arguments, such as `describe ec orders`.
    public func command(_ words: ShellCommand) -> ShellCommand {
        "lodestone \(words) \(namespace.isEmpty || namespace == "default" ? [] : ["-n", namespace])"
    }

    /// The command that applies a JSON merge patch to the cluster of this name.
    package func patchCommand(_ patch: Value) -> ShellCommand { command("patch ec \(name) -p \(patch.json)") }
}
