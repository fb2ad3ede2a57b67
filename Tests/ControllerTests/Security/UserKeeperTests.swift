import Model
import Store
import Testing

@testable import Controller
@testable import Plans

/// What the record of a cluster shows about its users.
struct UserKeeperTests {
    /// The record of a cluster that has formed and whose users are not applied yet.
    private static func cluster(in parts: ControllerParts) async throws -> EtcdCluster {
        var cluster = EtcdCluster()
        cluster.metadata = ObjectMeta(name: "orders", namespace: "default")
        cluster.spec.version = "3.4.23"
        var auth = ClusterAuth()
        (auth.enabled, auth.secretRef) = (true, LocalReference(name: "orders-root"))
        cluster.spec.auth = auth
        cluster = try await parts.store.create(cluster)
        cluster.status.clusterID = "7"
        return cluster
    }

    @Test("The condition UsersReady returns after a restart or a corrected Secret")
    func condition() async throws {
        try await ControllerParts.run { parts in
            var cluster = try await Self.cluster(in: parts)
            _ = try await parts.take(UserStage.self, &cluster)
            #expect(cluster.status.conditions[.usersReady]?.status == .false)
            var book = try #require(try await UserBook.read(of: cluster, parts.store))
            book.applied = WantedUsers(rootPassword: book.rootPassword).fingerprint
            try await book.write(for: cluster, parts.store)
            _ = try await parts.take(UserStage.self, &cluster)
            #expect(cluster.status.conditions[.usersReady]?.status == .true)
            #expect(cluster.status.conditions[.usersReady]?.message == "root, 0 users and 0 roles match the record")
        }
    }

    @Test(
        "An undeleted cluster gets the password of root at once, and the whole book if a change was unfinished",
        arguments: ["none", "off", "password"])
    func undeletion(change: String) async throws {
        try await ControllerParts.run { parts in
            var cluster = try await Self.cluster(in: parts)
            _ = try await parts.take(UserStage.self, &cluster)
            var book = try #require(try await UserBook.read(of: cluster, parts.store))
            if change == "password" { book.rootPassword = "former" }
            book.applied = WantedUsers(rootPassword: book.rootPassword).fingerprint
            try await book.write(for: cluster, parts.store)
            cluster.status.tls = ClusterTLSStatus()
            if change == "off" { cluster.spec.auth = nil }
            try await parts.services.clusterParts.users.keepUnfinishedChange(of: cluster)

            var back = EtcdCluster()
            back.metadata = ObjectMeta(name: "back", namespace: "default")
            back.spec = cluster.spec
            back = try await parts.store.create(back)
            back.status.tls = ClusterTLSStatus()
            back.spec.auth = nil
            try await parts.services.clusterParts.users.resume(in: back, from: cluster)
            let found: UserBook? = try await UserBook.read(of: back, parts.store)
            let expected: UserBook? = change == "none" ? UserBook(rootPassword: book.rootPassword) : book
            #expect(found == expected)
        }
    }

    @Test("Authentication is not enabled while a migration has frozen the cluster")
    func frozen() async throws {
        try await ControllerParts.run { parts in
            var cluster = try await Self.cluster(in: parts)
            var migration = EtcdMigration()
            migration.metadata = ObjectMeta(name: "move", namespace: "default")
            migration.spec.sourceRef = LocalReference(name: "orders")
            migration.spec.destinationRef = LocalReference(name: "orders2")
            migration.spec.cutover.freeze = .alarm
            migration.applyDefaults()
            migration = try await parts.store.create(migration)
            migration.noteFreeze(at: .now)
            migration = try await parts.store.updateStatus(migration)
            _ = try await parts.take(UserStage.self, &cluster)
            #expect(cluster.status.conditions[.usersReady]?.reason == "Frozen")
            #expect(try await UserBook.read(of: cluster, parts.store) == nil)
            migration.noteThaw()
            try await parts.store.updateStatus(migration)
            _ = try await parts.take(UserStage.self, &cluster)
            #expect(cluster.status.conditions[.usersReady]?.reason == "Preparing")
        }
    }

    @Test(
        "While the cluster follows on a way back, its users wait; afterwards they are applied or disabled",
        arguments: [true, false])
    func wayBack(isEnabled: Bool) async throws {
        try await ControllerParts.run { parts in
            var cluster = try await Self.cluster(in: parts)
            _ = try await parts.take(UserStage.self, &cluster)
            var book = try #require(try await UserBook.read(of: cluster, parts.store))
            book.applied = WantedUsers(rootPassword: book.rootPassword).fingerprint
            try await book.write(for: cluster, parts.store)
            var migration = EtcdMigration()
            migration.metadata = ObjectMeta(name: "move", namespace: "default")
            (migration.spec.sourceRef.name, migration.spec.destinationRef.name) = ("orders", "orders2")
            migration.applyDefaults()
            migration = try await parts.store.create(migration)
            migration.status.wayBack = MigrationWayBack()
            migration = try await parts.store.updateStatus(migration)
            try await UserBook.doubt(of: cluster, parts.store)
            cluster.status.tls = ClusterTLSStatus()
            cluster.spec.auth?.enabled = isEnabled
            let users = parts.services.clusterParts.users
            let waiting = UserStep(cluster, try await users.facts(of: cluster), now: .now).step
            #expect(waiting.effects.isEmpty)
            #expect(waiting.record.status.conditions[.usersReady]?.reason == "Frozen")
            migration.status.wayBack?.state = .returned
            try await parts.store.updateStatus(migration)
            let effect: UserEffect = isEnabled ? .apply(UserPasswords(root: book.rootPassword)) : .disable
            #expect(UserStep(cluster, try await users.facts(of: cluster), now: .now).step.effects == [effect])
        }
    }

    @Test(
        "Users wait while members of two lines run, and during any upgrade that continues",
        arguments: [
            (["3.4.23", "3.4.23"], "", "Preparing"), (["3.5.30", "3.4.23"], "", "Upgrading"),
            (["3.5.30", "3.4.23"], "SlowReads", "Upgrading"), (["3.5.30", "3.5.16"], "", "Upgrading"),
            (["3.5.30", "3.5.16"], "SlowReads", "Preparing"), (["3.5.30", "3.5.30"], "", "Preparing"),
        ])
    func upgrade(versions: [String], stopReason: String, reason: String) async throws {
        try await ControllerParts.run { parts in
            var cluster = try await Self.cluster(in: parts)
            cluster.status.members = versions.map { version in
                var member = MemberStatus()
                (member.peerURL, member.version) = ("http://127.0.0.1:1", version)
                return member
            }
            cluster.status.rollout = ClusterRolloutStatus()
            cluster.status.rollout?.stopReason = stopReason
            _ = try await parts.take(UserStage.self, &cluster)
            #expect(cluster.status.conditions[.usersReady]?.reason == reason)
        }
    }

    @Test(
        "The first backup waits for the first users, also after a failure, and not for later ones",
        arguments: [nil, "", "earlier"])
    func firstUsers(applied: String?) async throws {
        try await ControllerParts.run { parts in
            var (cluster, facts) = (try await Self.cluster(in: parts), UserFacts())
            #expect(cluster.lackOfUsers?.reason == "UsersPending")
            facts.applied = applied
            facts.passwords = .invalid(AccessProblem(reason: "SecretIncomplete", subject: "app", description: "why"))
            cluster = UserStep(cluster, facts, now: .now).step.record
            #expect(cluster.status.auth?.failedUser == "app")
            #expect((cluster.lackOfUsers == nil) == (applied == "earlier"))
            (facts.applied, facts.fingerprint) = ("present", "present")
            facts.passwords = .complete(UserPasswords(root: "word"))
            #expect(UserStep(cluster, facts, now: .now).step.record.lackOfUsers == nil)
        }
    }
}
