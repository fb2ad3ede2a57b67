import Model

/// The steps that restore an Imported cluster whose members are the Pods of a StatefulSet.
struct PodSteps {
    /// Stands for the data directory, which only the Pods know.
    static let directory: String = "DATA-DIR"

    let pods: ImportedPods
    /// The `restore member` of each member.
    let commands: [(member: String, line: String)]
    /// The options that read the backups without a controller.
    let storage: String

    var lines: [String] {
        let set: String = pods.statefulSet ?? "STATEFULSET"
        func scale(to count: Int) -> String {
            "     " + pods.kubectl("scale statefulset \(set) --replicas=\(count)").line
        }
        var lines: [String] = [
            "1. Stop all members. First pause an operator or a GitOps tool that would start them again, and check that",
            "   persistentVolumeClaimRetentionPolicy.whenScaled of the StatefulSet is not Delete.", scale(to: 0),
            "2. For each member, start a Pod with Lodestone's image that runs as etcd's user and mounts the member's",
            "   PersistentVolumeClaim as the StatefulSet does. Run the member's command there:",
        ]
        lines += commands.map { "     \($0.line)" }
        if commands.contains(where: { $0.line.contains(Self.directory) }) {
            lines.append(
                "   \(Self.directory) is etcd's --data-dir or ETCD_DATA_DIR in \(pods.kubectl("describe statefulset \(set)"))."
            )
        }
        return lines + [
            "   A Pod without the controller's kubeconfig also needs \(storage)",
            "3. Delete these Pods, and start the members:", scale(to: commands.count),
        ]
    }
}
