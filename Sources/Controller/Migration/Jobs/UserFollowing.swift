import Archive
import ControllerRuntime
import Etcd
import Model
import Observers
import Plans
import Replication
import Transport

/// Copies the changes of users, roles and passwords beside an exact replication.
struct UserFollowing: Sendable {
    let work: MigrationWork

    /// Runs until the task is cancelled.
    ///
    /// - Throws: `MigrationFailure` if only a refill can copy a password.
    func run(from source: MigrationEnd, to destination: MigrationEnd) async throws {
        let (migration, board, scratch) = (work.migration, work.board, work.scratch)
        let replication = UserReplication(
            source: .init(source.endpoints, login: source.target.credentials),
            destination: .init(destination.endpoints, login: destination.target.credentials)
        ) { member in
            let outline: DatabaseOutline = try await MemberSnapshot.outline(
                of: member, named: member.endpoint.url, scratch: scratch)
            return Dictionary(try outline.logins().map { ($0.name, $0.hash) }) { first, _ in first }
        } findDestination: {
            try await work.destination().endpoints
        }
        board.note(replication, of: migration)
        defer { board.note(nil as UserReplication?, of: migration) }
        let known = migration.status.users.map {
            UserReplication.Mark(source: $0.sourceRevision, destination: $0.destinationRevision)
        }
        try await replication.run(known: known, secrets: secrets, willWrite: awaitNote) { finding in
            var users = MigrationUsers()
            if let mark = finding.mark, finding.differences.isEmpty {
                (users.sourceRevision, users.destinationRevision) = (mark.source, mark.destination)
            }
            board.note(users, of: migration)
            guard migration.spec.reverses == nil, !migration.spec.verification.accept.contains("Users") else { return }
            for case .password(let user) in finding.differences {
                throw MigrationFailure(
                    "UsersChanged", "the password of user \(user) has changed at the source", .refill)
            }
        }
    }

    /// The passwords of the users that the source's record names.
    @Sendable private func secrets() async throws -> [String: String] {
        var passwords: [String: String] = [:]
        guard let source = try await work.ends.sourceRecord(of: work.migration) else { return passwords }
        for user in source.spec.auth?.users ?? [] {
            guard let name = user.secretRef?.name else { continue }
            passwords[user.name] = try await work.ends.access.secrets(of: source).find(name)?.text("password")
        }
        return passwords
    }

    /// Waits until the store shows that the destination may have other users than its snapshot and its own record.
    @Sendable private func awaitNote() async throws {
        if let destination = try await work.ends.destinationRecord(of: work.migration) {
            try await UserBook.doubt(of: destination, work.ends.store)
        }
        work.board.note(MigrationUsers(), of: work.migration)
        while try await work.storedMigration()?.status.users == nil {
            try await work.clock.sleep(for: .milliseconds(100))
        }
    }
}
