import Manifests
import Model

/// `lodestone convert`: prints the records for the manifests of other operators.
struct ConvertCommand: Command {
    var files: [String] = []
    var isRecursive: Bool = false
    var namespace: String = "default"
    var etcdVersion: String?
    var pool: String?

    static let name: String = "convert"
    static let summary: String = "Print the records for manifests of Kstone, etcd-operator or etcd-druid"
    static let discussion: String = """
        The command needs no controller and changes nothing. It converts EtcdCluster and EtcdInspection of Kstone
        (kstone.tkestack.io/v1alpha1 and v1alpha2), EtcdCluster of etcd-operator (operator.etcd.io/v1alpha1) and Etcd
        of etcd-druid (druid.gardener.cloud/v1alpha1). Each field without a counterpart gets a warning on standard
        error. "lodestone apply" and "lodestone diff" take the same manifests directly.

        Add the Secrets of the clusters to the input: they show whether a cluster has a user, and the region of its
        bucket. The output contains them too.

        A cluster of Kstone with the annotation importedAddr becomes an Imported cluster. Every other cluster becomes a
        new, empty Local cluster.

        A new cluster of the type kstone-etcd-operator runs as Pods, with its limits of CPU and memory, if it has a pool:
        that of its annotation lodestone.dev/pool, that of --pool, or the only EtcdHostPool in the input that its
        namespace may use. "lodestone apply" also considers the pools of the controller, and leaves an existing cluster
        where it runs unless the annotation names a pool.
        """
    static let options: [CommandOption<ConvertCommand>] = [
        CommandOption(
            "filename", short: "f", \.files, placeholder: "FILE",
            "File or directory with manifests, or - for standard input"),
        CommandOption("recursive", short: "R", \.isRecursive, "Read subdirectories too"),
        CommandOption("namespace", short: "n", \.namespace, placeholder: "NAME", "Namespace of records without one"),
        CommandOption(
            "etcd-version", \.etcdVersion, placeholder: "VERSION",
            "etcd version of new clusters whose manifest has none, as with etcd-druid"),
        CommandOption("pool", \.pool, placeholder: "NAME", "EtcdHostPool for new clusters of Kstone's operator"),
    ]
    static let examples: [CommandExample] = [
        CommandExample("lodestone convert -f kstone.yaml > clusters.yaml", "Convert the manifests of a file."),
        CommandExample(
            "lodestone convert -f etcd-main.yaml --etcd-version 3.5.16", "Convert a cluster of etcd-druid."),
    ]

    func complaint() -> String? {
        files.isEmpty ? "name the manifests with -f: a file, a directory, or - for standard input" : nil
    }

    func run(in session: Session) async throws -> ExitCode {
        let sources = try ManifestFiles.read(files, recursive: isRecursive, in: session)
        let (manifests, warnings) = try ManifestReader.convert(
            sources, namespace: namespace, etcdVersion: etcdVersion, pools: PoolChoice(named: pool))
        guard !manifests.isEmpty else {
            throw CommandFailure(
                "nothing to convert: \(sources.map(\.file).joined(separator: ", ")) contains no record")
        }
        for warning in warnings { try session.warnOnce("\(warning)") }
        for manifest in manifests { session.result?.add(manifest.document) }
        try session.console.write(manifests.map(\.document.yaml).joined(separator: "---\n"))
        return .success
    }
}
