import Admission
import Model
import Store
import TestSupport
import Testing

/// Each field that can change on a running record takes effect without a restart, or is refused.
///
/// A field that a job or a connection keeps needs a ``RunningChange``. For one that a step or a worker reads in each
/// pass, a ``FieldCase`` shows that its decision follows the record.
@Suite(.timeLimit(.minutes(10)))
struct FieldTests {
    private static let cases =
        ClusterFields.cases + BackupFields.cases + RecordFields.cases + GatewayFields.cases + NotifierFields.cases
        + FleetFields.cases + RolloutFields.cases + AccessFields.cases

    /// The kinds that set nothing: events, and namespaces, whose spec exists only for clients of Kubernetes.
    private static let otherKinds: Set<Kind> = [Namespace.kind, Event.kind]

    @Test("Each field has a case", arguments: RegisteredKind.all.map(\.kind).filter { !otherKinds.contains($0) })
    func complete(kind: Kind) {
        let running =
            kind == EtcdCluster.kind ? (RunningChange.imported + RunningChange.local).flatMap(\.effects.keys) : []
        let shown = Set(Self.cases.filter { $0.kind == kind }.map(\.path) + running)
        let fields = Set(SpecField.all(of: kind).map(\.path))
        #expect(!fields.isEmpty && fields.symmetricDifference(shown).sorted() == [])
    }

    @Test("The change of a field is refused, or changes what the same controller decides")
    func decided() async throws {
        try await ControllerParts.run { parts in
            try await RecordFields.storeSecrets(in: parts.store)
            for field in Self.cases {
                await #expect(throws: Never.self, "\(field.kind.name) spec.\(field.path)") {
                    try await field.show(parts)
                }
            }
        }
    }

    @Test("The change of a field shows in the storage of a running Imported cluster")
    func imported() async throws {
        try await withRealEtcd { etcd in
            let backup: Value = ["interval": "1h", "log": ["interval": "1h"]]
            try await follow(
                RunningChange.imported,
                from: ["provider": "Imported", "endpoints": etcd.endpoints.encoded, "backup": backup])
        }
    }

    @Test("The change of a field shows at the member of a running Local cluster")
    func local() async throws {
        let spec: Value = ["version": .string(TestFleet.version), "size": 1, "backup": ["interval": "1h"]]
        try await follow(RunningChange.local, from: spec)
    }

    private func follow(_ changes: [RunningChange], from spec: Value) async throws {
        try await RunningCluster.run(spec) { cluster in
            let fields = SpecField.all(of: EtcdCluster.kind)
            for change in changes {
                for (path, shows) in change.effects {
                    #expect((try? await shows(cluster)) != true, "spec.\(path) shows before its change")
                }
                let old = try await cluster.record.document
                let new = try await cluster.change(change.patch(cluster)).document
                for (path, shows) in change.effects {
                    let field = try #require(fields.first { $0.path == path })
                    #expect(field.value(in: old) != field.value(in: new), "spec.\(path) is not changed")
                    try await cluster.wait("spec.\(path) is in force", shows)
                }
            }
        }
    }
}
