import Archive
import Crypto
import Model
import Testing

@testable import Admission
@testable import Controller
@testable import Plans

struct SuccessionTests {
    private static func authority() throws -> CertificateAuthority {
        try CertificateAuthority(commonName: "test", lifetime: .seconds(10 * 365 * 86400))
    }

    private static func secret(_ authorities: String, _ own: IssuedCertificate?, key: String? = nil) -> Secret {
        var secret = Secret()
        let texts = [
            "ca.crt": authorities, "tls.crt": own?.certificatePEM, "tls.key": own?.privateKeyPEM, "ca.key": key,
        ]
        secret.stringData = texts.compactMapValues(\.self)
        secret.applyDefaults()
        return secret
    }

    @Test("Of an Imported cluster, only the authority of its client certificate is trusted")
    func imported() throws {
        let (own, other) = (try Self.authority(), try Self.authority())
        let both = other.certificatePEM + own.certificatePEM
        let client = try own.issueClientCertificate(commonName: "c", lifetime: .seconds(600))
        let found = SourceCertificates(imported: Self.secret(both, client))
        #expect(found.accepted == [own.certificatePEM] && found.authority == nil)
        #expect(!found.servesMembers(at: ["127.0.0.1"]))
        #expect(SourceCertificates(imported: Self.secret(both, nil)) == SourceCertificates())
        let signing = SourceCertificates(imported: Self.secret(both, client, key: own.privateKeyPEM))
        #expect(signing.authority?.certificatePEM == own.certificatePEM)
        #expect(SourceCertificates(imported: Self.secret(both, client, key: other.privateKeyPEM)).authority == nil)
    }

    @Test("The certificate of an Imported cluster serves the members of a copy only at its own addresses")
    func supplied() throws {
        let own = try Self.authority()
        let server = try own.issueServerCertificate(commonName: "s", hosts: ["127.0.0.1"], lifetime: .seconds(600))
        let found = SourceCertificates(imported: Self.secret(own.certificatePEM, server))
        #expect(found.servesMembers(at: ["127.0.0.1"]) && !found.servesMembers(at: ["127.0.0.1", "10.0.0.5"]))
    }

    @Test("A standby takes the new authority of its source, and keeps trusting its former one")
    func newAuthority() throws {
        let pairs = try (0..<2).map { _ in try Self.authority() }.map {
            IssuedCertificate(certificatePEM: $0.certificatePEM, privateKeyPEM: $0.privateKeyPEM)
        }
        var book = CertificateBook()
        SourceCertificates(authority: pairs[0], accepted: [pairs[0].certificatePEM]).pass(to: &book)
        #expect(book.authority == pairs[0] && book.former.isEmpty)
        for _ in 0..<2 {
            SourceCertificates(authority: pairs[1], accepted: [pairs[1].certificatePEM]).pass(to: &book)
            #expect(book.authority == pairs[1] && book.former == [pairs[0].certificatePEM])
        }
    }

    @Test(
        "The record of a backup's cluster decides, but a new cluster of that name takes no protection away",
        arguments: [(nil, true), ("same", false), ("other", true)] as [(String?, Bool)])
    func recordOrManifest(incarnation: String?, hasTLS: Bool) {
        var manifest = BackupManifest()
        manifest.cluster.incarnation = "same"
        // A backup of an earlier release.
        manifest.member.endpoint = "https://127.0.0.1:2379"
        var record = incarnation.map { _ in EtcdCluster() }
        record?.status.incarnation = incarnation ?? ""
        #expect((CopySource(manifest, record: record).settings.spec.tls != nil) == hasTLS)
    }

    @Test(
        "A new cluster of the same name without TLS does not hide the backup's authorities", arguments: [false, true])
    func storedAuthorities(isNewEncrypted: Bool) {
        var (stored, manifest, record) = (SourceSettings(), BackupManifest(), EtcdCluster())
        stored.requireTLS()
        (stored.authorities, stored.importedSecret) = (["former"], "certificates")
        (manifest.settings, manifest.cluster.incarnation) = (stored.document, "old")
        (record.spec.tls, record.status.incarnation) = (isNewEncrypted ? stored.spec.tls : nil, "new")
        let settings = CopySource(manifest, record: record).settings
        #expect(settings.authorities == (isNewEncrypted ? [] : ["former"]))
        #expect(settings.importedSecret == (isNewEncrypted ? nil : "certificates"))
    }

    @Test("The quota and the flags of an Imported cluster come from its backup")
    func importedQuota() {
        var (stored, manifest, record) = (SourceSettings(), BackupManifest(), EtcdCluster())
        (stored.spec.storage.quota, stored.spec.args) = (.gibibytes(8), ["max-txn-ops": "500"])
        manifest.settings = stored.document
        record.spec.provider = .imported
        #expect(CopySource(manifest, record: record).settings == stored)
    }

    @Test("Copies of backups are taken from a record, and never from a manifest alone")
    func backupCopies() {
        var (original, manifest, restored, far) = (EtcdCluster(), BackupManifest(), EtcdCluster(), BackupCopy())
        (far.name, far.storage.path) = ("far", "/far")
        original.spec.backup = BackupPolicy()
        original.spec.backup?.interval = .seconds(3600)
        original.spec.backup?.copies = [far]
        manifest.settings = SourceSettings(of: original).document
        #expect(CopySource(manifest, record: original).trustedSettings.spec.backup?.copies == [far])
        let source = CopySource(manifest, record: nil)
        restored.succeed(source.trustedSettings, without: source.untrustedFields(for: restored))
        #expect(restored.spec.backup?.copies == [])
        #expect(SourceProtection(source.settings, named: "a").shortfalls(of: restored).map(\.field) == ["backup"])
    }

    @Test("A file or a directory in a manifest is taken only if a record names it, and is missed otherwise")
    func untrusted() {
        var (original, manifest, copy) = (EtcdCluster(), BackupManifest(), EtcdCluster())
        original.spec.args = ["max-txn-ops": "500", "auth-token": "jwt,priv-key=/k"]
        original.spec.backup = BackupPolicy()
        original.spec.backup?.interval = .seconds(3600)
        original.spec.backup?.storage.path = "/b"
        manifest.settings = SourceSettings(of: original).document
        var source = CopySource(manifest, record: nil)
        let fields = ["args.auth-token", "backup"]
        #expect(source.untrustedFields(for: copy) == fields)
        copy.succeed(source.settings, without: fields)
        #expect(copy.spec.args == ["max-txn-ops": "500"] && copy.spec.backup == nil)
        #expect(SourceProtection(source.settings, named: "a").shortfalls(of: copy).map(\.field) == fields)

        #expect(CopySource(manifest, record: original).untrustedFields(for: copy).isEmpty)
        // Neither a new cluster of that name nor an Imported one vouches for the flags in the backup.
        var (newer, imported) = (EtcdCluster(), EtcdCluster())
        (newer.status.incarnation, imported.spec.provider) = ("new", .imported)
        for record in [newer, imported] {
            #expect(CopySource(manifest, record: record).untrustedFields(for: copy).first == "args.auth-token")
        }
        source.storage = original.spec.backup?.storage
        #expect(source.untrustedFields(for: copy) == ["args.auth-token"])
        copy.spec.args["auth-token"] = "jwt,priv-key=/own"
        #expect(source.untrustedFields(for: copy).isEmpty)
    }

    @Test(
        "Only a standby that inherits changes its authority when it begins to serve",
        arguments: [
            (true, [], true, true), (nil, [], true, false), (nil, [], false, true), (true, ["tls"], true, false),
        ] as [(Bool?, [String], Bool, Bool)])
    func lateAuthority(inherit: Bool?, without: [String], isLate: Bool, takes: Bool) {
        var spec = EtcdClusterSpec()
        spec.restore = ClusterRestore()
        spec.restore?.inherit = inherit
        #expect(SuccessionStep.takesAuthority(spec, without: without, isLate: isLate) == takes)
    }

    @Test(
        "A failover raises the revision for every kind of client, unless the migration has a number",
        arguments: [(nil, 1_000_000_000), (0, nil), (7, 7)] as [(Int64?, Int64?)])
    func failover(wish: Int64?, amount: Int64?) {
        var migration = EtcdMigration()
        migration.spec.failoverRevisionBump = wish
        #expect(FailoverRaise.rule(for: migration).amount == amount)
    }

    @Test(
        "A failed raise is given up only when a quorum can start at the addresses of the clients",
        arguments: [(3, 0, true), (3, 1, true), (3, 2, false), (1, 1, false), (4, 2, false), (5, 2, true)])
    func abandonedRaise(size: Int, silent: Int, serves: Bool) throws {
        var facts = RestoreFacts(ownHost: "local")
        (facts.done, facts.areJobsGone) = ([.endJobs, .members(.stopReachable), .read(.processes)], true)
        facts.done += [.members(.removeStaging), .members(.releaseFence([:]))]
        facts.processes = (0..<size).map { ProcessView(newRestarts: 0, message: "", isUnknown: $0 < silent) }
        var draft = RestoreDraft(EtcdCluster(), facts, Timestamp(secondsSinceEpoch: 1))
        (draft.restore.phase, draft.restore.failures, draft.restore.revisionBump) = (.fetching, 2, 7)
        #expect(try FailoverRaise.abandon(&draft) != nil)
        #expect(draft.restore.isOpen == serves && (draft.restore.phase == .succeeded) == serves)
    }
}
