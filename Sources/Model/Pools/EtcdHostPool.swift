/// A namespace of a Kubernetes cluster in which hosts are created on demand, one Pod for each member.
///
/// With several controllers, an older one cannot read a pool with new fields, and creates no Pod until it is replaced.
public struct EtcdHostPool: SpecifiedResource {
    public static let summary: String =
        "A namespace of a Kubernetes cluster in which members and gateways run as Pods. Each Pod is a machine "
        + "(EtcdHost) that the controller creates and removes. Clusters name the pool in spec.placement.pool."
    /// The reason while the first lists are read, which is no problem.
    package static let connectingReason: String = "Connecting"
    public static let kind: Kind = Kind(
        group: Kind.lodestoneGroup, version: "v1alpha1", name: "EtcdHostPool", plural: "etcdhostpools",
        shortNames: ["ehp"], categories: ["etcd"], isNamespaced: false, hasStatus: true, reportsReady: true)

    @usableFromInline var parts: RecordParts<EtcdHostPoolSpec, EtcdHostPoolStatus> = RecordParts()

    @inlinable public var metadata: ObjectMeta {
        unsafeAddress { parts.metadata.address }
        _modify { yield &parts.metadata.content }
    }

    @inlinable public var spec: EtcdHostPoolSpec {
        unsafeAddress { parts.spec.address }
        _modify { yield &parts.spec.content }
    }

    @inlinable public var status: EtcdHostPoolStatus {
        unsafeAddress { parts.status.address }
        _modify { yield &parts.status.content }
    }

    public init() {}

    public static let fields: [Field<EtcdHostPool>] = [
        Field("metadata", \.metadata, "Standard object metadata."),
        Field("spec", \.spec, "Where the Pods run, and who may use them."),
        Field("status", \.status, "The observed state of the pool, written by the controller."),
    ]

    public static let columns: [Column<EtcdHostPool>] = [
        Column("Ready", "Whether Kubernetes answers and accepts what the pool needs.") { record in
            .string((record.status.conditions[.ready]?.status ?? .unknown).rawValue)
        },
        Column("Kubernetes Namespace", "The namespace with the Pods.") { record in .string(record.spec.namespace) },
        Column("Pods", "The Pods that run, and all Pods.") { record in
            guard let running = record.status.runningPods, let all = record.status.pods else { return .null }
            return .string("\(running)/\(all)")
        },
        Column("Quarantined", "The claims of removed members.", type: .integer) { record in
            record.status.quarantinedClaims.map { .integer($0) } ?? .null
        },
        .age,
        Column("Image", "The image of Lodestone.", wide: true) { record in .string(record.spec.image) },
        Column("Message", "The message of the condition Ready.", wide: true) { record in
            .string(record.status.conditions[.ready]?.message ?? "")
        },
    ]

    /// Whether the records of a namespace may use the pool.
    public func grants(_ namespace: String) -> Bool {
        spec.namespaces.contains("*") || spec.namespaces.contains(namespace)
    }

    /// Whether the custom resources of a namespace of Kubernetes become records.
    ///
    /// Those of `lodestone-system` never do, because its Secrets open all machines.
    public func mirrors(_ namespace: String) -> Bool {
        namespace != Self.systemNamespace && spec.customResourceNamespaces.contains { $0 == "*" || $0 == namespace }
    }

    private static let systemNamespace: String = "lodestone-system"

    /// Checks the names, which become parts of DNS names, and the template.
    public func validate() -> [FieldProblem] {
        var problems: [FieldProblem] = []
        func check(_ path: FieldPath, _ isValid: Bool, _ message: String) {
            if !isValid { problems.append(FieldProblem(path, .invalid, message)) }
        }
        check(
            "metadata.name", metadata.name.utf8.count <= 40 && !metadata.name.contains("."),
            "is part of DNS names; use at most 40 characters, and no '.'")
        check(
            "spec.namespace", Self.isLabel(spec.namespace), "\"\(spec.namespace)\" is not a valid namespace name")
        check(
            "spec.clusterDomain", ObjectMeta.isSubdomain(spec.clusterDomain),
            "\"\(spec.clusterDomain)\" is not a DNS domain; write it like \"cluster.local\"")
        check(
            "spec.storageClass", spec.storageClass.isEmpty || ObjectMeta.isSubdomain(spec.storageClass),
            "\"\(spec.storageClass)\" is not the name of a storage class")
        check("spec.image", Self.isImage(spec.image), "\"\(spec.image)\" is not the name of an image")
        for (version, image) in spec.etcdImages.sorted(by: { $0.key < $1.key }) {
            let path = FieldPath("spec.etcdImages").appending(version)
            let isPlain = version.allSatisfy { $0.isASCII && $0.isNumber || $0 == "." }
            check(
                path, isPlain && EtcdVersion(version)?.description == version,
                LikelyValue.problem(ofVersion: version))
            check(path, Self.isImage(image), "\"\(image)\" is not the name of an image")
        }
        for (index, name) in spec.namespaces.enumerated() {
            check(
                FieldPath("spec.namespaces").appending(index), name == "*" || ObjectMeta.isSubdomain(name),
                "\"\(name)\" is neither the name of a namespace nor \"*\"")
        }
        for (index, name) in spec.customResourceNamespaces.enumerated() {
            let path: FieldPath = FieldPath("spec.customResourceNamespaces").appending(index)
            check(path, name == "*" || Self.isLabel(name), "\"\(name)\" is neither the name of a namespace nor \"*\"")
            check(path, name != Self.systemNamespace, "\"\(name)\" has the controller's own Secrets; use another one")
        }
        return problems + (spec.podTemplate?.validate(at: "spec.podTemplate") ?? [])
    }

    private static func isLabel(_ name: String) -> Bool {
        ObjectMeta.isSubdomain(name) && name.utf8.count <= 63 && !name.contains(".")
    }

    private static func isImage(_ name: String) -> Bool {
        !name.isEmpty && name.utf8.allSatisfy { $0 > 0x20 && $0 < 0x7f }
    }
}

/// Where the Pods of a pool run, and who may use them.
public struct EtcdHostPoolSpec: Structure {
    /// The Secret with the kubeconfig; nil for the service account of the controller.
    public var kubeconfigSecretRef: LocalReference?
    public var namespace: String = ""
    public var image: String = ""
    public var etcdImages: [String: String] = [:]
    /// The storage class of the claims; empty for the default.
    public var storageClass: String = ""
    public var clusterDomain: String = "cluster.local"
    public var podTemplate: PodTemplate?
    public var namespaces: [String] = []
    public var customResourceNamespaces: [String] = []
    public var imagePullPolicy: ImagePullPolicy?
    public var requests: PodRequests?
    /// Whether the Pods name no user and group; nil means false.
    public var platformAssignsUser: Bool?

    public init() {}

    public static let fields: [Field<EtcdHostPoolSpec>] = [
        Field(
            "kubeconfigSecretRef", \.kubeconfigSecretRef,
            "A Secret in the namespace lodestone-system whose key kubeconfig has a kubeconfig with a token or a "
                + "client certificate; it must name no files and no programs. By default, the controller uses the "
                + "service account of its own Pod."),
        Field(
            "namespace", \.namespace, "The namespace of Kubernetes for all objects; it cannot change.", required: true),
        Field(
            "image", \.image,
            "The image of Lodestone. After a change, the Pods of each cluster are replaced one after the other, in at "
                + "most three clusters at once.", required: true),
        Field(
            "etcdImages", \.etcdImages,
            "The official image of each etcd version, such as \"3.5.16\". Its programs are copied into the Pods, "
                + "which do not restart for it. Versions from `lodestone etcd add` need no image. A removed image "
                + "stays in use while a cluster needs its version.", .atMost(16)),
        Field(
            "storageClass", \.storageClass,
            "The storage class of new claims; the default class if not given. A claim has three times the quota of "
                + "its cluster and 1Gi, and grows with the quota if the class allows that."),
        Field("clusterDomain", \.clusterDomain, "The DNS domain of the Kubernetes cluster; it cannot change."),
        Field(
            "podTemplate", \.podTemplate,
            "Additions to each Pod, such as tolerations. After a change, the Pods are replaced as for another image."),
        Field(
            "namespaces", \.namespaces,
            "The namespaces of Lodestone whose clusters and gateways may use the pool; \"*\" stands for all. Those of "
                + "a namespace that is taken out keep their Pods, and get no more.", .atMost(1000)),
        Field(
            "customResourceNamespaces", \.customResourceNamespaces,
            "The namespaces of Kubernetes whose custom resources become records in the namespace with the same name; "
                + "\"*\" stands for all. Everybody who may create such a resource is an operator of that namespace, "
                + "and gets client Secrets. Two pools cannot have the same namespace here.", .atMost(1000)),
        Field(
            "imagePullPolicy", \.imagePullPolicy,
            "When nodes pull the images: Always, IfNotPresent or Never. A change applies to new Pods, and replaces none."
        ),
        Field(
            "requests", \.requests,
            "What a Pod requests if spec.resources of its cluster or gateway does not say it. A change applies to new "
                + "Pods, and replaces none."),
        Field(
            "platformAssignsUser", \.platformAssignsUser,
            "Whether the Pods name no user and no group, because the platform assigns them, as OpenShift does. "
                + "Otherwise they use 65532. After a change, the Pods are replaced as for another image."),
    ]
}

/// When a node pulls an image, in the words of Kubernetes.
public enum ImagePullPolicy: String, Choice {
    case always = "Always"
    case ifNotPresent = "IfNotPresent"
    case never = "Never"
}

/// What the scheduler reserves for a Pod that has no limits.
public struct PodRequests: Structure {
    public var cpu: CPUCount?
    public var memory: ByteCount?

    public init() {}

    public static let fields: [Field<PodRequests>] = [
        Field("cpu", \.cpu, "The processor time in cores, such as 100m."),
        Field("memory", \.memory, "The memory, such as 256Mi."),
    ]
}

/// Additions to the Pods of a pool.
public struct PodTemplate: Structure {
    public var metadata: PodTemplateMetadata = PodTemplateMetadata()
    /// Fields of the Pod's spec, as Kubernetes defines them.
    public var spec: [String: Value] = [:]

    /// The fields of a Pod that decide what runs in it, and under which name.
    private static let reserved: [String] = [
        "containers", "initContainers", "ephemeralContainers", "volumes", "hostname", "subdomain", "hostNetwork",
        "restartPolicy", "activeDeadlineSeconds", "terminationGracePeriodSeconds", "enableServiceLinks",
    ]

    public init() {}

    public static let fields: [Field<PodTemplate>] = [
        Field("metadata", \.metadata, "Labels and annotations of each Pod."),
        Field(
            "spec", \.spec,
            "Fields of the Pod's spec, such as tolerations, nodeSelector, affinity, priorityClassName or "
                + "imagePullSecrets; merged into Lodestone's like a JSON merge patch. In affinity and "
                + "topologySpreadConstraints, a term without a labelSelector selects the Pods of the same cluster."),
    ]

    func validate(at path: FieldPath) -> [FieldProblem] {
        let fields = Self.reserved.filter { spec[$0] != nil }.map { path.appending("spec").appending($0) }
        let keys = [("labels", metadata.labels), ("annotations", metadata.annotations)].flatMap { name, entries in
            entries.keys.filter { $0.hasPrefix("lodestone.dev/") }.sorted().map {
                path.appending("metadata").appending(name).appending($0)
            }
        }
        return (fields + keys).map { FieldProblem($0, .forbidden, "is set by Lodestone; remove it") }
    }
}

/// The labels and annotations of the Pods of a pool.
public struct PodTemplateMetadata: Structure {
    public var labels: [String: String] = [:]
    public var annotations: [String: String] = [:]

    public init() {}

    public static let fields: [Field<PodTemplateMetadata>] = [
        Field("labels", \.labels, "More labels."),
        Field("annotations", \.annotations, "More annotations."),
    ]
}

/// The observed state of a pool; the numbers are missing while Kubernetes does not answer.
public struct EtcdHostPoolStatus: Structure {
    public var pods: Int64?
    /// The Pods whose agent runs.
    public var runningPods: Int64?
    /// The Pods that wait to be replaced.
    public var outdatedPods: Int64?
    /// The claims of removed members.
    public var quarantinedClaims: Int64?
    public var etcdImages: [String: String] = [:]
    public var observedGeneration: Int64?
    public var conditions: [Condition] = []

    public init() {}

    public static let fields: [Field<EtcdHostPoolStatus>] = [
        Field("pods", \.pods, "The number of Pods that the pool should have."),
        Field("runningPods", \.runningPods, "The number of Pods that run."),
        Field("outdatedPods", \.outdatedPods, "The number of Pods with a former image, template or limit."),
        Field("quarantinedClaims", \.quarantinedClaims, "The number of claims that are kept after their member left."),
        Field(
            "etcdImages", \.etcdImages,
            "The images of etcd that Pods get: those of the spec, and former ones whose version a cluster still needs."),
        Field("observedGeneration", \.observedGeneration, "The generation of the spec that was last applied."),
        Field("conditions", \.conditions, "The conditions of the pool.", .keyed(by: "type")),
    ]
}
