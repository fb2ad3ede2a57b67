import Model

/// The options that find an etcd in Kubernetes by its Service.
struct KubernetesOptions: Sendable {
    /// `NAMESPACE/SERVICE`; a namespace or `*` alone asks for the candidates.
    var place: String?
    /// The kubeconfig of Kubernetes; that of kubectl if not given.
    var kubeconfig: String?
    var context: String?
    /// The name or the number of the Service's port for clients.
    var port: String?
    /// The Secrets with certificates or a password, in the namespace of the Service.
    var secrets: [String] = []

    /// A paragraph for the help.
    static let discussion: String = """
        With --kubernetes, the command finds an etcd that a chart or an operator runs. It only reads from Kubernetes:
        the Service, its Pods or EndpointSlices, and their ConfigMaps and Secrets. The flags of etcd show the port and
        the certificates, and ETCD_ROOT_PASSWORD the password. The client certificate comes from a Secret that etcd
        mounts, or from one such as SERVICE-client-tls; without one, that of the server is used. Name other Secrets
        with --kubernetes-secret. --endpoints, --cacert, --cert and --user replace what is found.

        The controller must resolve the names of Kubernetes and reach its Pods. If only the controller can, add
        --dry-run and give the output to "lodestone apply -f -".

        A controller with a pool in this Kubernetes follows the Secrets that were found, so their renewals arrive. It
        needs the right to get them, and you need the right to reveal all Secrets of Lodestone.
        """

    static let options: [CommandOption<KubernetesOptions>] = [placeOption] + serverOptions + searchOptions

    private static let placeOption: CommandOption<KubernetesOptions> = CommandOption(
        "kubernetes", \.place, placeholder: "NAMESPACE/SERVICE",
        "Find etcd and its credentials by this Service; NAMESPACE or '*' alone lists the candidates")

    /// The options that choose the API server.
    static let serverOptions: [CommandOption<KubernetesOptions>] = [
        CommandOption(
            "kubernetes-kubeconfig", \.kubeconfig, placeholder: "FILE",
            "Kubeconfig of Kubernetes; that of kubectl if not given, or else the service account of this Pod"),
        CommandOption(
            "kubernetes-context", \.context, placeholder: "NAME",
            "Context of that kubeconfig; its current context if not given"),
    ]

    private static let searchOptions: [CommandOption<KubernetesOptions>] = [
        CommandOption(
            "kubernetes-port", \.port, placeholder: "PORT", "Name or number of the Service's port for clients of etcd"),
        CommandOption(
            "kubernetes-secret", \.secrets, placeholder: "NAME",
            "Secret beside the Service with the authority, a client certificate, or username and password"),
    ]

    private var parts: [String] {
        (place ?? "").split(separator: "/", omittingEmptySubsequences: false).map(String.init)
    }

    /// The namespace; nil for all.
    var namespace: String? { place == "*" ? nil : parts.first }

    /// The name of the Service; nil if the user asks for the candidates.
    var service: String? { parts.dropFirst().first }

    /// The problem of a combination; nil if it is valid.
    func complaint(besides distribution: DistributionOptions) -> String? {
        guard let place else {
            let others = [("kubeconfig", kubeconfig), ("context", context), ("port", port), ("secret", secrets.first)]
            return others.first { $0.1 != nil }.map { "\"--kubernetes-\($0.0)\" needs \"--kubernetes\"" }
        }
        if distribution.isGiven { return "use only one of \"--kubernetes\", \"--kubeadm\", \"--k3s\" and \"--rke2\"" }
        guard place == "*" || parts.count <= 2 && parts.allSatisfy({ ObjectMeta.isSubdomain($0) && !$0.contains(".") })
        else {
            return "\"--kubernetes\": \"\(place)\" is not valid; use NAMESPACE/SERVICE, such as shop/etcd"
        }
        return secrets.first { !ObjectMeta.isSubdomain($0) }.map {
            "\"--kubernetes-secret\": \"\($0)\" is not valid; use the name of a Secret in the namespace of the Service"
        }
    }
}
