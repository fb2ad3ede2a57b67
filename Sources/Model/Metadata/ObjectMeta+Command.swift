extension ObjectMeta {
    /// A `lodestone` command, with the record's namespace unless that is `default`.
    ///
    /// `words` is the command with its arguments, such as `describe ec orders`. Admission refuses to change the spec of a
    /// cluster that comes from a custom resource, so kubectl edits or patches that resource instead.
    ///
    /// If the next apply of the record's manifest would undo the command, it names the change of that manifest.
    public func command(_ words: ShellCommand) -> ShellCommand {
        if isFromCustomResource,
            let verb = ["edit", "patch"].first(where: { words.arguments.starts(with: [$0, "ec", name]) })
        {
            let rest: [String] = (verb == "patch" ? ["--type=merge"] : []) + words.arguments.dropFirst(3)
            return "kubectl -n \(namespace) \(verb) etcdcluster/\(name) \(rest)" as ShellCommand
        }
        var command: ShellCommand =
            "lodestone \(words) \(namespace.isEmpty || namespace == "default" ? [] : ["-n", namespace])"
        if isApplied, !isFromCustomResource {
            command.manifestStep = CommandEffect(words.arguments, on: name)?.step(inManifestOf: self)
        }
        return command
    }

    /// Whether a custom resource in Kubernetes gives the record its spec.
    package var isFromCustomResource: Bool {
        RecordOrigin(annotation: annotations[RecordOrigin.key])?.isDetached == false
    }

    /// The command that applies a JSON merge patch to the cluster of this name.
    package func patchCommand(_ patch: Value) -> ShellCommand { command("patch ec \(name) -p \(patch.json)") }
}
