import Crypto
import Model
import TestSupport
import Testing

/// The cluster of a `FeatureCase`: its record, its Secrets and, if it is Imported, its members.
struct FeatureCluster {
    let features: FeatureCase
    let controller: ControllerFixture
    /// The members of an Imported cluster.
    let imported: RealEtcd?
    /// The Kubernetes cluster in which Pods run.
    var rig: PodRig?
    /// The record that clients use; a restore or a migration leads to another one.
    var name = "orders"

    /// The arguments with which a controller or a host finds all versions.
    static var etcdDirectories: [String] {
        RealEtcd.availableReleases.compactMap(\.directory).filter { $0 != "/usr/bin" }.flatMap { ["--etcd-dir", $0] }
    }

    /// Runs `body` with a controller and a cluster that is ready.
    static func run(
        _ features: FeatureCase, in rig: PodRig? = nil, _ body: (FeatureCluster) async throws -> Void
    ) async throws {
        let versions = etcdDirectories
        let arguments = versions + ["--upgrade-watch", "1s"] + (rig == nil ? [] : PodRig.controllerArguments)
        try await ControllerFixture.run(extraArguments: arguments) { controller, _ in
            try await rig?.addPool(to: controller, versions: [features.etcd, features.newer].compactMap(\.self))
            let agent = features.provider == .hosts ? try await controller.addHost(arguments: versions) : nil
            let imported = features.provider == .imported ? try await startMembers(features, controller) : nil
            let cluster = FeatureCluster(features: features, controller: controller, imported: imported, rig: rig)
            try await cluster.create()
            if features.route == .gateway { try await cluster.createGateway() }
            try await body(cluster)
            try await imported?.stopAll()
            try await agent?.end()
        }
    }

    /// The record as it is now.
    var record: EtcdCluster {
        get async throws { try #require(try await controller.record(EtcdCluster.self, name)) }
    }

    /// What the records give to clients now.
    var access: ClientAccess {
        get async throws {
            let record = try await record
            var access = ClientAccess(endpoints: record.status.members.map(\.endpoint))
            if let secret = record.status.tls?.clientSecret ?? record.spec.tls?.secretRef?.name {
                access.use(try #require(try await controller.record(Secret.self, secret)))
            }
            if let secret = record.spec.auth?.secretRef.name {
                access.password = try #require(try await controller.record(Secret.self, secret)?.text("password"))
            }
            return access
        }
    }

    /// Like `access`, but with the endpoints of the gateway if there is one.
    var clientAccess: ClientAccess {
        get async throws {
            var access = try await access
            guard features.route == .gateway else { return access }
            access.endpoints = try #require(try await controller.record(EtcdGateway.self, "front")).status.endpoints
            return access
        }
    }

    /// Creates the gateway, or sends it to the present record, and waits until both instances serve.
    func createGateway() async throws {
        var spec: Value = ["clusterRef": ["name": .string(name)], "replicas": 2, "hold": ["maxWait": "2m"]]
        if features.provider == .pods { spec["placement"] = ["pool": "kubernetes"] }
        try await apply([
            "apiVersion": "lodestone.dev/v1alpha1", "kind": "EtcdGateway", "metadata": ["name": "front"], "spec": spec,
        ])
        try await controller.wait(for: EtcdGateway.self, "front", until: "serves \(name)") { [name] in
            $0.status.route?.cluster == name && $0.status.readyInstances == 2
        }
    }

    /// Waits until all members serve, match the spec and meet a further condition.
    @discardableResult
    func settle(
        _ what: String = "is ready", _ isDone: @escaping @Sendable (EtcdCluster) -> Bool = { _ in true }
    ) async throws -> EtcdCluster {
        try await controller.wait(for: EtcdCluster.self, name, until: what, timeout: .seconds(120)) { record in
            let conditions = record.status.conditions
            return conditions[.ready]?.status == .true && conditions[.progressing]?.status != .true
                && record.status.observedGeneration == record.metadata.generation
                && (record.spec.auth?.enabled != true || conditions["UsersReady"]?.status == .true) && isDone(record)
        }
    }

    /// Waits until the learner has a revision and the version of the spec; a watch does not show new figures.
    func waitForLearner(at revision: Int64) async throws -> EtcdCluster {
        try await eventually("the learner has the revision \(revision)", timeout: .seconds(120), poll: .seconds(1)) {
            let record = try await self.record
            guard let learner = record.status.learners.first else { return false }
            return record.status.conditions[.learnersReady]?.status == .true && learner.lag?.revisions == 0
                && learner.revision ?? 0 >= revision && learner.version == record.spec.version
        }
        return try await record
    }

    /// Takes the data of a member away, and kills it.
    func destroy(_ member: MemberStatus) async throws {
        if let rig { try await rig.destroy(member) } else { try controller.destroy(member) }
    }

    /// Stores the password of root.
    func setPassword(_ password: String) async throws {
        try await store("orders-root", ["username": "root", "password": .string(password)])
    }

    /// Creates an authority and a certificate, writes them where Imported members read them, and returns the Secret.
    static func issueCertificates(_ controller: ControllerFixture) throws -> Value {
        let life = Duration.seconds(400 * 86_400)
        let authority = try CertificateAuthority(commonName: "authority \(uniqueName())", lifetime: life)
        let hosts = ["127.0.0.1", "*.lodestone-kubernetes.etcd.svc.cluster.local", "*.etcd.svc.cluster.local"]
        let issued = try authority.issueServerCertificate(commonName: "etcd", hosts: hosts, lifetime: life)
        var secret: Value = [:]
        let files = [
            "ca.crt": authority.certificatePEM, "tls.crt": issued.certificatePEM, "tls.key": issued.privateKeyPEM,
        ]
        for (name, text) in files {
            try writeTextFile(controller.file(name), text, mode: 0o600)
            secret[name] = .string(text)
        }
        return secret
    }

    /// Creates or changes a Secret.
    func store(_ name: String, _ data: Value) async throws {
        try await apply(["apiVersion": "v1", "kind": "Secret", "metadata": ["name": .string(name)], "stringData": data])
    }

    func apply(_ document: Value) async throws {
        let result = try await controller.apply(document.json)
        try #require(result.status == 0, "\(result.errors)")
    }

    private static func startMembers(_ features: FeatureCase, _ controller: ControllerFixture) async throws -> RealEtcd
    {
        let (certificate, key) = (controller.file("tls.crt"), controller.file("tls.key"))
        _ = try issueCertificates(controller)
        let tls = RealEtcd.TLS(
            authority: controller.file("ca.crt"), certificate: certificate, key: key, client: (certificate, key),
            requiresClientCertificate: true)
        let etcd = try await RealEtcd.start(
            members: features.size, version: features.etcd, tls: features.hasTLS ? tls : nil,
            quota: features.operation == .fillQuota ? 64 << 20 : nil, environment: RealEtcd.durable)
        if features.hasUsers {
            try await etcd.etcdctl("user", "add", "root:first")
            try await etcd.etcdctl("auth", "enable")
        }
        return etcd
    }

    /// Creates the record, and waits until the cluster is ready.
    func create() async throws {
        // Versions with known defects are a subject here, so their findings must not count against the report.
        var spec: Value = [
            "backup": features.beside == .changeLog
                ? ["interval": "1h", "log": ["interval": "1s"]] : ["interval": "1h"],
            "inspections": ["checkup": ["checks": ["version": ["enabled": false]]]],
        ]
        if let imported {
            (spec["provider"], spec["endpoints"]) = ("Imported", .array(imported.endpoints.map { .string($0) }))
            spec["maintenance"] = ["compaction": ["keep": "1h"]]
        } else {
            (spec["version"], spec["size"]) = (.string(features.etcd.number), features.size == 3 ? 3 : 1)
            var flags: Value = [:]
            if features.hasUsers { flags["bcrypt-cost"] = "4" }
            // No gateway hides an election that a loaded machine causes.
            if features.isUnnoticed { flags["election-timeout"] = "5000" }
            spec["args"] = flags
            if features.provider == .hosts { spec["placement"] = ["hostSelector": ["rack": "2"]] }
            if features.provider == .pods { spec["placement"] = ["pool": "kubernetes"] }
            if features.beside == .learner { spec["learners"] = ["count": 1] }
            if features.operation == .fillQuota { spec["storage"] = ["quota": "64Mi"] }
        }
        if features.hasTLS, imported != nil || features.operation == .rotateCertificates {
            var secret = imported == nil ? try Self.issueCertificates(controller) : [:]
            for name in ["ca.crt", "tls.crt", "tls.key"] {
                secret[name] = readTextFile(controller.file(name)).map { .string($0) }
            }
            try await store("orders-certificates", secret)
            spec["tls"] = ["secretRef": ["name": "orders-certificates"]]
        } else if features.hasTLS {
            spec["tls"] = ["automatic": true]
        }
        if features.hasUsers {
            try await setPassword("first")
            spec["auth"] = ["enabled": imported == nil ? true : false, "secretRef": ["name": "orders-root"]]
        }
        try await apply([
            "apiVersion": "lodestone.dev/v1alpha1", "kind": "EtcdCluster", "metadata": ["name": "orders"], "spec": spec,
        ])
        let record = try await settle()
        if features.provider == .hosts { #expect(record.status.members.allSatisfy { $0.host == "rack2" }) }
        if let rig, features.provider == .pods {
            #expect(Set(rig.processes.keys).isSuperset(of: record.status.members.map(\.name)))
        }
    }
}
