import Model
import Plans
import Testing

@testable import Archive
@testable import Controller

struct StorageProblemTests {
    @Test("A storage without backups is no problem of a survey, but one that cannot be read is")
    func problems() {
        let absent: ArchiveError = ArchiveError(.notFound, "s3://vault", "it has no backup")
        let denied: ArchiveError = ArchiveError(.accessDenied, "s3://vault", "denied")
        func both(_ first: any Error, _ copy: any Error) -> any Error {
            CopyFallback.Failure(first: first, copies: [(name: "far", error: copy)])
        }
        let rows: [(error: any Error, expected: String?)] = [
            (absent, nil),
            (RestoreFailure("BackupMissing", "it has no backup", .over), nil),
            (KeyReadingError(.notFound, "no backups"), nil),
            (both(absent, absent), nil),
            (denied, denied.description),
            (KeyReadingError(.unavailable, "silent"), "silent"),
            (AccessProblem(reason: "SecretMissing", description: "no Secret"), "no Secret"),
            (both(denied, absent), "\(denied) (The copy far fails too: \(absent))"),
            (both(absent, denied), "the first storage has no such backup (The copy far fails too: \(denied))"),
        ]
        for row in rows {
            let problem: String? = RestoreSources.problem(in: row.error)
            #expect(problem == row.expected)
        }
    }
}
