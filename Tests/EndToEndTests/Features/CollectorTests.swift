import Model
import TestSupport
import Testing

/// Restores of Kubernetes' keys while a real kube-controller-manager runs.
@Suite(
    .timeLimit(.minutes(15)), .enabled(if: RealEtcd.isAvailable(.v3_5_30), "an etcd is missing"),
    .enabled(if: Companions.apiServer != nil, "put micromamba on the PATH and run scripts/fetch-companions"))
struct CollectorTests {
    private static let core = "/api/v1/namespaces/default"
    private static let sets = "/apis/apps/v1/namespaces/default/statefulsets"
    private static let definitions = "/apis/apiextensions.k8s.io/v1/customresourcedefinitions"
    private static let claim = #"{"accessModes": ["ReadWriteOnce"], "resources": {"requests": {"storage": "1Gi"}}}"#

    /// Creates a StatefulSet, and returns the paths of it, its claim and its Pod.
    private static func statefulSet(_ name: String, of owner: String, _ plane: ControlPlane) async throws -> [String] {
        try await plane.create(
            sets,
            """
            {"metadata": {"name": "\(name)", "ownerReferences": [\(owner)]}, "spec": {"serviceName": "x",
             "persistentVolumeClaimRetentionPolicy": {"whenDeleted": "Delete"},
             "selector": {"matchLabels": {"a": "\(name)"}},
             "template": {"metadata": {"labels": {"a": "\(name)"}}, "spec": {"containers": [{"name": "c", "image": "x"}]}},
             "volumeClaimTemplates": [{"metadata": {"name": "data"}, "spec": \(claim)}]}}
            """)
        let paths = ["\(sets)/\(name)", "\(core)/persistentvolumeclaims/data-\(name)-0", "\(core)/pods/\(name)-0"]
        try await eventually("the claim and the Pod of \(name) have an owner", timeout: .seconds(120)) {
            try await plane.identities(paths).allSatisfy { $0.count == 3 }
        }
        return paths
    }

    @Test("The dependents of a deleted owner stay with their uids; an object without its owner fails the restore")
    func owners() async throws {
        try await ControlPlane.run(controllers: "garbagecollector,statefulset,pvc-protection") { plane in
            let owner = try await plane.create("\(Self.core)/configmaps", #"{"metadata": {"name": "owner"}}"#)
            var paths = ["\(Self.core)/configmaps/owner"]
            for name in ["a", "b", "c"] { paths += try await Self.statefulSet(name, of: owner, plane) }
            let (before, revision) = (try await plane.identities(paths), try await plane.mark())
            for round in 0..<Soak.rounds(1, long: 10) {
                try await plane.server.request("DELETE", paths[0])
                try await plane.waitForDeletion(of: paths)
                let alone = try await plane.restore(at: revision, "--kind", "cm", "--name", "owner", "--dry-run")
                #expect(alone.output.contains("Dependents of the selected objects (3)"), "\(alone)")
                let all = try await plane.restore(at: revision, "--kind", "cm", "--name", "owner", "--cascade", "--yes")
                #expect(all.status == 0, "round \(round): \(all)")
                #expect(try await plane.identities(paths) == before)
            }
            try await plane.server.request("DELETE", paths[0])
            try await plane.waitForDeletion(of: paths)
            let orphan = try await plane.restore(at: revision, "--kind", "sts", "--name", "a", "--yes")
            #expect(orphan.status == 1 && orphan.errors.contains("whose owner is missing"), "\(orphan)")
        }
    }

    @Test(
        "A definition returns with its objects and their dependents, also if these refer to an older version",
        .enabled(if: Soak.isLong, "waits for the collector to see a kind; make soak runs it"))
    func definition() async throws {
        try await ControlPlane.run(controllers: "garbagecollector,statefulset,pvc-protection") { plane in
            let schema = #""served": true, "schema": {"openAPIV3Schema": {"type": "object"}}"#
            try await plane.create(
                Self.definitions,
                """
                {"metadata": {"name": "databases.example.com"}, "spec": {"group": "example.com", "scope": "Namespaced",
                 "names": {"kind": "Database", "plural": "databases"}, "versions": [
                 {"name": "v1beta1", "storage": true, \(schema)}, {"name": "v1", "storage": false, \(schema)}]}}
                """)
            let databases = "/apis/example.com/v1beta1/namespaces/default/databases"
            func database(_ name: String, _ owners: String) async throws -> String {
                try await plane.create(
                    databases,
                    """
                    {"apiVersion": "example.com/v1beta1", "kind": "Database",
                     "metadata": {"name": "\(name)", "ownerReferences": [\(owners)]}}
                    """)
            }
            let inner = try await database("inner", try await database("outer", ""))
            let paths =
                ["\(Self.definitions)/databases.example.com", "\(databases)/outer", "\(databases)/inner"]
                + (try await Self.statefulSet("a", of: inner, plane))
            let (before, revision) = (try await plane.identities(paths), try await plane.mark())
            // The collector remembers only owners of a kind that it watches.
            let probe = try await database("probe", "")
            try await plane.create(
                "\(Self.core)/secrets", #"{"metadata": {"name": "probe", "ownerReferences": [\#(probe)]}}"#)
            try await plane.server.request("DELETE", "\(databases)/probe")
            try await plane.waitForDeletion(of: ["\(Self.core)/secrets/probe"])
            try await plane.server.request("DELETE", paths[0])
            try await plane.waitForDeletion(of: [paths[0]] + paths.suffix(3))
            let result = try await plane.restore(
                at: revision, "--kind", "crd", "--name", "databases.example.com", "--cascade", "--yes")
            #expect(result.status == 0, "\(result)")
            #expect(try await plane.identities(paths) == before)
        }
    }

    @Test(
        "A volume that Kubernetes would erase returns only after its claim",
        .enabled(if: Soak.isLong, "starts another control plane; make soak runs it"))
    func volume() async throws {
        try await ControlPlane.run(controllers: "persistentvolume-binder,pv-protection,pvc-protection") { plane in
            let paths = ["\(Self.core)/persistentvolumeclaims/data", "/api/v1/persistentvolumes/disk"]
            func waitUntilBound() async throws {
                for path in paths {
                    try await eventually("\(path) is bound", timeout: .seconds(120)) {
                        try await plane.server.request("GET", path)[path: "status", "phase"] == "Bound"
                    }
                }
            }
            try await plane.create(
                "/api/v1/persistentvolumes",
                """
                {"metadata": {"name": "disk"}, "spec": {"capacity": {"storage": "1Gi"}, "accessModes": ["ReadWriteOnce"],
                 "persistentVolumeReclaimPolicy": "Delete", "csi": {"driver": "example.com", "volumeHandle": "disk"}}}
                """)
            try await plane.create(
                "\(Self.core)/persistentvolumeclaims", #"{"metadata": {"name": "data"}, "spec": \#(Self.claim)}"#)
            try await waitUntilBound()
            let revision = try await plane.mark()
            for path in paths { try await plane.server.request("DELETE", path) }
            try await plane.waitForDeletion(of: paths)
            let alone = try await plane.restore(at: revision, "--kind", "pv", "--yes")
            #expect(alone.status == 3 && alone.output.contains("its claim default/data is missing"), "\(alone)")
            let both = try await plane.restore(at: revision, "--kind", "pv,pvc", "--yes")
            #expect(both.status == 0, "\(both)")
            try await waitUntilBound()
        }
    }
}
