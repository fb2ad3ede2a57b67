import Crypto
import Etcd
import Model
import TestSupport
import Testing

@testable import Archive

@Suite(.timeLimit(.minutes(10)))
struct AuthenticationTests {
    private func withVault(_ body: (Vault) async throws -> Void) async throws {
        try await withTemporaryDirectory { try await body(try Vault(scratch: $0)) }
    }

    @Test(
        "A changed manifest is not used, and is not authenticated later",
        arguments: [
            ("replaced", ["log": 1000]), ("content.revision", 34), ("finished", "2020-01-01T00:00:00Z"),
            ("doubt", "wrong"), ("members", []), ("unknown", 1), ("authentication.marks", ["b0/withdrawn"]),
            ("authentication.precedesUnencrypted", true), ("authentication.mac", nil),
        ] as [(String, Value?)])
    func edited(path: String, value: Value?) async throws {
        try await withVault { vault in
            try await vault.backUp("b1")
            // The spacing of the document does not count.
            try await vault.edit("b1") { _ in }
            #expect(try await vault.listing().proof.authenticated == [vault.id("b1")])
            try await vault.edit("b1") { $0.replace(path.split(separator: ".").map(String.init)[...], with: value) }
            let listing = try await vault.listing()
            #expect(listing.manifests.isEmpty && listing.unreadable.first?.detail.contains("was changed") == true)
            await #expect(throws: ArchiveError.self) { try await vault.archive.verify(vault.id("b1")) }
            #expect(try await vault.seal().obstacle?.contains("was changed") == true)
        }
    }

    @Test(
        "The data shows that its manifest has lost its authentication",
        arguments: [
            ("authentication", nil), ("authentication.keyCheck", "00"), ("formatVersion", 2),
        ] as [(String, Value?)])
    func stripped(path: String, value: Value?) async throws {
        try await withVault { vault in
            try await vault.backUp("b1")
            try await vault.edit("b1") { $0.replace(path.split(separator: ".").map(String.init)[...], with: value) }
            let id = vault.id("b1")
            let errors = [
                await #expect(throws: ArchiveError.self) { try await vault.archive.verify(id) },
                await #expect(throws: ArchiveError.self) { try await vault.archive.verifyStoredBytes(of: id) },
            ]
            #expect(errors.allSatisfy { $0?.detail.contains("was removed") == true }, "\(errors)")
            #expect(try await vault.seal().obstacle?.contains("was removed") == true)
        }
    }

    @Test("Another key of the same name is a wrong key, and no change of the manifest")
    func wrongKey() async throws {
        try await withVault { vault in
            try await vault.backUp("b1")
            let keys = Vault.keyring("k1", secret: "other")
            let archive = BackupArchive(storage: vault.storage, scratch: vault.scratch, keys: keys)
            #expect(try await archive.backups(of: orders).backups.count == 1)
            try await archive.verifyStoredBytes(of: vault.id("b1"))
            let error = await #expect(throws: ArchiveError.self) { try await archive.verify(vault.id("b1")) }
            #expect(error?.code == .wrongKey)
        }
    }

    @Test("A backup and the marks of an earlier release count, and a sealing authenticates them")
    func released() async throws {
        try await withVault { vault in
            for name in ["b1", "b2"] { try await vault.backUpAsReleased(name) }
            let segment = try await vault.record(33, 35)
            let marks = [
                try vault.id("b2").key(of: WithdrawalMarks.ofBackup),
                try ObjectKey(segment.directory + [LogListing.mark(of: segment)]),
            ]
            for mark in marks { vault.storage.plant([], at: mark) }
            for isSealed in [false, true] {
                let listing = try await vault.listing()
                let backup = try #require(listing.backups.first)
                #expect(listing.backups.map(\.name) == ["b1"] && listing.withdrawn.map(\.name) == ["b2"])
                #expect(listing.log(of: orders).segments.isEmpty)
                let warnings = listing.warnings(about: backup, followedBy: [])
                #expect(warnings == (isSealed ? [] : [ListingProof.caveat(about: backup)]))
                try await vault.archive.verify(backup.id)
                #expect(try await vault.seal().sealed == (isSealed ? 0 : 2))
            }
            try await vault.edit("b1") { $0["authentication"] = nil }
            await #expect(throws: ArchiveError.self) { try await vault.archive.verify(vault.id("b1")) }
        }
    }

    @Test("A sealing does not authenticate figures that the database contradicts")
    func wrongFigures() async throws {
        try await withVault { vault in
            try await vault.backUpAsReleased("b1")
            try await vault.edit("b1") { $0.replace(["content", "revision"], with: 34) }
            #expect(try await vault.seal().obstacle?.contains("revision 34") == true)
            #expect(try await vault.listing().proof.authenticated.isEmpty)
        }
    }

    @Test("A mark counts with its proof or by a later manifest, and not because it exists")
    func marks() async throws {
        try await withVault { vault in
            try await vault.backUp("b1")
            let segment = try await vault.record(33, 35)
            let marks = [
                try vault.id("b1").key(of: WithdrawalMarks.ofBackup),
                try ObjectKey(segment.directory + [LogListing.mark(of: segment)]),
            ]
            func withdrawn() async throws -> [Int] {
                let listing = try await vault.listing()
                return [listing.withdrawn.count, listing.log(of: orders).withdrawn.count, listing.proof.unproven.count]
            }
            let key = try #require(Vault.keys).current()
            let other = try #require(Vault.keyring("k1", secret: "other")).current()
            for mark in marks { try await Withdrawal.mark(mark, in: vault.storage, "forged", key: other) }
            #expect(try await withdrawn() == [0, 0, 1])
            #expect(try await vault.archive.confirm(vault.id("b1")).isWithdrawn == false)
            #expect(try await vault.archive.segments(of: orders).count == 1)
            #expect(try await vault.archive.precedents(of: orders).marks.isEmpty)

            for mark in marks { try await Withdrawal.mark(mark, in: vault.storage, "real", key: key) }
            #expect(try await withdrawn() == [1, 1, 0])
            #expect(try await vault.archive.confirm(vault.id("b1")).isWithdrawn)

            try await vault.backUp("b2")
            let all = try await vault.storage.list(below: orders.key()).map(\.key)
            try await vault.storage.delete(all: all.filter { WithdrawalMarks.mark(of: $0) != nil })
            #expect(try await withdrawn() == [1, 1, 0])
            try await Withdrawal.state(.reinstated, of: marks[1], in: vault.storage, key: key)
            #expect(try await withdrawn() == [1, 0, 0])
        }
    }

    /// Backups are `plain`, `released` or `new`; a segment is its revisions, with `+` if it is encrypted.
    @Test(
        "Unencrypted objects count only if they can be from before the key",
        arguments: [
            (["plain", "33-35"], ["b0", "33-35"]),
            (["plain", "30-33", "new", "33-35+"], ["b0", "b2", "30-33", "33-35+"]),
            (["new", "30-34", "34-35+"], ["b0", "34-35+"]),
            (["released", "30-36", "33-35+", "35-36+"], ["b0", "33-35+", "35-36+"]),
            (["new", "30-99", "33-35+"], ["b0", "33-35+"]),
            (["new", "33-35"], ["b0"]),
            (["new", "33-35", "33-35+"], ["b0", "33-35+"]),
            (["new", "33-34+", "34-35", "35-36+"], ["b0", "33-34+", "35-36+"]),
            (["new", "plain"], ["b0"]),
            (["new", "plain", "new"], ["b0", "b2"]),
            (["released", "plain", "33-35"], ["b0"]),
            // A lock has kept an earlier sealing from these.
            (["released", "33-34", "plain", "released", "34-35+"], ["b0", "b2", "b3", "33-34", "34-35+"]),
        ])
    func unencrypted(stored: [String], counting: [String]) async throws {
        try await withVault { vault in
            for (index, object) in stored.enumerated() {
                let revisions = object.split { !$0.isNumber }.compactMap { Int64($0) }
                switch object {
                case "released": try await vault.backUpAsReleased("b\(index)")
                case "plain", "new": try await vault.backUp("b\(index)", isEncrypted: object == "new")
                default: try await vault.record(revisions[0], revisions[1], isEncrypted: object.hasSuffix("+"))
                }
            }
            func names(_ listing: BackupListing) -> [String] {
                listing.backups.map(\.name).sorted()
                    + listing.log(of: orders).segments.map { name, object in
                        "\(name.after)-\(name.through)\(ObjectSealer.isSealed(object.key) ? "+" : "")"
                    }
            }
            let listing = try await vault.listing()
            #expect(names(listing) == counting)
            #expect(listing.proof.unproven.isEmpty == (counting.count == stored.count))
            #expect(try await names(vault.listing(allowsUnencrypted: true)).count == stored.count)

            // Neither a copy nor a sealing makes them count.
            let target = try MemoryStorage()
            let batch = try await LogCopier(
                of: orders, from: vault.storage, to: target, keys: Vault.keys, isEncrypted: true
            ).complete(after: 0, newest: 0, comparesBytes: false)
            #expect(Set(batch.copied) == Set(listing.log(of: orders).segments.names))
            #expect(try await vault.seal().left == stored.count - counting.count)
            #expect(try await vault.listing().proof.unproven == listing.proof.unproven)
            #expect(try await vault.seal(allowsUnencrypted: true).left == 0)
            let proof = try await vault.listing().proof
            #expect(proof.unproven.isEmpty && proof.unauthenticated.isEmpty)
        }
    }

    @Test("A mark does not lead an unencrypted segment past a sealing", arguments: [false, true])
    func hiddenByMark(isReleased: Bool) async throws {
        try await withVault { vault in
            if isReleased { try await vault.backUpAsReleased("b1") } else { try await vault.backUp("b1") }
            let segment = try await vault.record(33, 35, isEncrypted: false)
            vault.storage.plant([], at: try ObjectKey(segment.directory + [LogListing.mark(of: segment)]))
            #expect(try await vault.seal().left == 1)
            #expect(try await vault.listing().log(of: orders).all.isEmpty)
        }
    }

    @Test("A sealing leaves an unencrypted backup that its first listing has not judged")
    func lateBackup() async throws {
        try await withVault { vault in
            try await vault.backUp("b1")
            try await vault.backUp("b2", isEncrypted: false)
            let key = try vault.id("b2").key(of: BackupID.manifestName)
            let bytes = try await vault.storage.read(key).collect(upTo: 1 << 20, of: "")
            try await vault.storage.delete(key)
            // Its turn comes after that of a backup with a later name.
            try await vault.backUpAsReleased("b3")
            let tally = try await vault.seal { [storage = vault.storage] in storage.plant(bytes, at: key) }
            #expect(tally.obstacle?.contains("has appeared") == true, "\(tally)")
            #expect(try await vault.listing().backups.map(\.name).sorted() == ["b1", "b3"])
        }
    }

    @Test("A record of an unencrypted backup shows that encryption was off")
    func turnedOff() async throws {
        try await withVault { vault in
            try await vault.backUp("b1")
            let plain = try await vault.backUp("b2", isEncrypted: false)
            try await vault.record(33, 35, isEncrypted: false)
            var archive = vault.archive
            archive.trust.unencryptedUntil = plain.finished.wholeSeconds
            let listing = try await archive.backups(of: orders)
            #expect(listing.backups.count == 2 && listing.proof.unproven.isEmpty)
            #expect(listing.warnings(about: plain, followedBy: listing.log(of: orders).segments.names).count == 2)
        }
    }

    @Test("An unencrypted undo record or choice does not count beside earlier encrypted backups")
    func notes() async throws {
        try await withVault { vault in
            try await vault.backUp("20200102000000-b1")
            let plain = UndoArchive(of: orders, in: vault.storage, form: StoredForm(), keys: nil)
            let reader = UndoArchive(of: orders, in: vault.storage, form: StoredForm(), keys: Vault.keys)
            for id in ["20200101-000000-000", "20200103-000000-000"] {
                try await plain.store([1], as: id, isFinished: true, clusterID: clusterID)
            }
            #expect(try await reader.read("20200101-000000-000") == [1])
            await #expect(throws: ArchiveError.self) { try await reader.read("20200103-000000-000") }

            func choices(_ keys: BackupKeyring?) -> HistoryChoices {
                HistoryChoices(of: orders.name, namespace: orders.namespace, in: vault.storage, keys: keys)
            }
            try await choices(nil).store(chosen: 1, abandoned: [2], time: .now)
            #expect(try await choices(nil).abandoned() == [2])
            #expect(try await choices(Vault.keys).abandoned().isEmpty)
        }
    }
}
