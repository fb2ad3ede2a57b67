import Crypto
import Model
import Store
import TestSupport
import Testing

@testable import API
@testable import Admission

/// Each record of a set is admitted against the state after the whole set.
@Suite(.timeLimit(.minutes(5)))
struct SetAdmissionTests {
    /// A record as `Kind name`, and the members of its document as JSON; nil for its deletion.
    typealias Entry = (record: String, body: String?)

    struct Row: Sendable, CustomTestStringConvertible {
        let testDescription: String
        let stored: [Entry]
        let set: [Entry]
        /// The names of the records that are refused.
        let refused: [String]

        init(_ name: String, stored: [Entry] = [], set: [Entry], refused: [String] = []) {
            (testDescription, self.stored, self.set, self.refused) = (name, stored, set, refused)
        }
    }

    private static func cluster(_ name: String, _ more: String = "") -> Entry {
        ("EtcdCluster \(name)", #""spec":{"version":"3.5.30","deletionProtection":false\#(more)}"#)
    }

    private static func gateway(to name: String) -> Entry {
        ("EtcdGateway door", #""spec":{"clusterRef":{"name":"\#(name)"}}"#)
    }

    private static func keys(_ byte: UInt8) -> Entry {
        let (key, current) = (Base64.encode(Array(repeating: byte, count: 32)), Base64.encode(Array("k1".utf8)))
        return ("Secret keys", #""data":{"k1":"\#(key)","current":"\#(current)"}"#)
    }

    private static func copy(_ name: String, of source: String) -> Entry {
        cluster(
            name,
            #","backup":{"interval":"1h","storage":{"path":"/srv/backups"}},"#
                + #""restore":{"storage":{},"cluster":{"name":"\#(source)"},"latest":true}"#)
    }

    private static let encrypted = cluster(
        "a", #","backup":{"interval":"1h","encryption":{"secretRef":{"name":"keys"}}}"#)
    private static let certified = cluster("a", #","tls":{"secretRef":{"name":"keys"}}"#)
    private static let noKeys: Entry = ("Secret keys", nil)
    private static let noCluster: Entry = ("EtcdCluster a", nil)

    static let rows: [Row] = [
        Row("a reference to a new record", set: [gateway(to: "a"), cluster("a")]),
        Row(
            "a reference to a deleted one", stored: [cluster("a")], set: [gateway(to: "a"), noCluster],
            refused: ["a", "door"]),
        Row(
            "a cluster with its gateway", stored: [cluster("a"), gateway(to: "a")],
            set: [noCluster, ("EtcdGateway door", nil)]),
        Row("a cluster under its gateway", stored: [cluster("a"), gateway(to: "a")], set: [noCluster], refused: ["a"]),
        Row(
            "a cluster whose gateway leaves", stored: [cluster("a"), gateway(to: "a")],
            set: [noCluster, gateway(to: "b"), cluster("b")]),
        Row("keys with their cluster", stored: [keys(1), encrypted], set: [noKeys, noCluster]),
        Row("keys under their cluster", stored: [keys(1), encrypted], set: [noKeys], refused: ["keys"]),
        Row("keys under a new cluster", stored: [keys(1)], set: [noKeys, encrypted], refused: ["keys"]),
        Row("a replaced key", stored: [keys(1), encrypted], set: [keys(2)], refused: ["keys"]),
        Row("certificates under their cluster", stored: [keys(1), certified], set: [noKeys], refused: ["keys"]),
        Row("clear storage as its own precedent", set: [copy("a", of: "a")], refused: ["a"]),
        Row("clear storage in a ring", set: [copy("a", of: "b"), copy("b", of: "a")], refused: ["a", "b"]),
        Row("clear storage of a stored source", stored: [copy("a", of: "gone")], set: [copy("b", of: "a")]),
    ]

    private static func parts(of entry: Entry) throws -> (id: RecordID, document: Value) {
        let words = entry.record.split(separator: " ").map { String($0) }
        let kind = try #require(RegisteredKind.all.first { $0.kind.name == words[0] }).kind
        let head = #""apiVersion":"\#(kind.apiVersion)","kind":"\#(kind.name)""#
        let metadata = #""metadata":{"name":"\#(words[1])","namespace":"default"}"#
        let text = "{" + [head, metadata, entry.body].compactMap { $0 }.joined(separator: ",") + "}"
        return (RecordID(kind, namespace: "default", name: words[1]), try Value(json: text))
    }

    @Test("Rules see the whole set, but take no proposed record for a stored one", arguments: rows)
    func rules(row: Row) async throws {
        let directory = try TemporaryDirectory("sets")
        let store = try await RecordStore.open(StoreOptions(directory: directory.file("store")))
        var stored: [RecordID: Record] = [:]
        for (id, document) in try row.stored.map(Self.parts) {
            stored[id] = try await store.create(document, kind: id.kind)
        }
        let entries = try row.set.map(Self.parts)
        let writes = zip(row.set, entries).map { entry, parts -> ProposedWrite in
            guard let old = stored[parts.id] else { return .create(parts.document, as: parts.id) }
            return entry.body == nil ? .delete(old) : .update(old, to: parts.document)
        }
        let (admission, set) = (RecordAdmission(store: store), ProposedSet(writes))
        var problems: [String: String] = [:]
        await set.inForce { () async in
            for (id, document) in entries {
                let old = stored[id]?.document
                if let old, set.deletes(id) {
                    problems[id.name] = await admission.objection(toRemoving: old, of: id.kind)
                } else {
                    problems[id.name] = await admission.problems(document, replacing: old, of: id.kind).first?
                        .description
                }
            }
        }
        #expect(problems.keys.sorted() == row.refused, "\(problems)")
        await store.close()
        withExtendedLifetime(directory) {}
    }

    @Test("A binding is judged by the role that the set gives it")
    func roles() async throws {
        var role = Role()
        (role.metadata.name, role.spec) = ("deployer", Role.operator.spec)
        let subjects = [AccessSubject(.user, "ada")]
        let own = RoleBinding(name: "own", role: Role.operator.metadata.name, subjects: subjects, namespaces: [])
        let binding = RoleBinding(name: "new", role: "deployer", subjects: subjects, namespaces: [])
        let rules = AccessGuard(
            requester: Requester(user: "ada", groups: [], credential: KubernetesOrigins.mirror),
            index: AccessIndex(AccessPolicy(bindings: [own]))
        ) { _ in false }
        func isAdmitted(with role: Role) async -> Bool {
            await ProposedSet([.create(role.document, as: RecordID(of: role))]).inForce { () async -> Bool in
                (try? rules.check(binding.document, replacing: nil, RegisteredKind(RoleBinding.self))) == []
            }
        }
        #expect(await isAdmitted(with: role))
        role.spec = Role.admin.spec
        #expect(await !isAdmitted(with: role))
    }
}
