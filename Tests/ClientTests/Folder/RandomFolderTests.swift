import API
import Admission
import Client
import Model
import Store
import System
import TestSupport
import Testing

/// A pipeline reviews and applies each commit of a folder that is edited at random, with mistakes.
@Suite(.timeLimit(.minutes(30)))
struct RandomFolderTests {
    private struct Run {
        let code: ExitCode
        let output: String
        let errors: String

        /// What is said about each record, such as "etcdcluster/orders created", sorted.
        var outcomes: [String] {
            output.split(separator: "\n").compactMap { line in
                line.prefixMatch(of: /([a-z]+\/[a-z0-9]+).*? (created|configured|unchanged|pruned)/)
                    .map { "\($0.1) \($0.2)" }
            }.sorted()
        }

        /// The problems in manifests, each with its place, such as "a.yaml:7".
        var problems: [(place: String, text: Substring)] {
            errors.matches(of: /([a-z]\.ya?ml:[0-9]+): (.*)/).map { (String($0.1), $0.2) }
        }
    }

    @Test("A failed apply changes nothing, and a successful one makes the records equal to the folder")
    func commits() async throws {
        var commits: [FolderCommit] = []
        for round in 0..<Soak.rounds(1, long: 40) {
            var folder = RandomFolder(seed: TestSeed.of("folder \(round)"))
            let history = (0..<Soak.rounds(17, long: 41)).map { _ in folder.commit() }
            try await follow(history, of: round)
            commits += history
        }
        let applied = commits.filter(\.flaws.isEmpty)
        #expect(Set(commits.flatMap(\.edits)) == Set(RandomFolder.Edit.allCases))
        #expect(Set(commits.flatMap(\.flaws).map(\.mistake)) == Set(RandomFolder.Mistake.allCases))
        #expect(Set(applied.flatMap(\.records).map(\.id.kind)) == Set(FolderRecord.Kind.allCases))
        let outcomes = Set(applied.flatMap(\.outcomes).compactMap { $0.split(separator: " ").last })
        #expect(outcomes == ["created", "configured", "unchanged", "pruned"])
    }

    private func follow(_ commits: [FolderCommit], of round: Int) async throws {
        let fixture = try await ControllerFixture(admitting: true)
        try await fixture.serving { _ in
            // This record has the label of the folder, but no apply has made it.
            var bystander = Secret()
            bystander.metadata.name = "bystander"
            bystander.metadata.namespace = "default"
            bystander.metadata.labels = ["repo": "fleet"]
            _ = try await fixture.store.create(bystander)
            let others = try await records(of: fixture)
            for (number, commit) in commits.enumerated() {
                let folder = "commit-\(number)"
                try File.makeDirectory(fixture.directory.file(folder))
                for (name, text) in commit.files {
                    try writeTextFile(fixture.directory.file("\(folder)/\(name)"), text)
                }
                let step: Comment = "round \(round), commit \(number): \(commit.edits), \(commit.flaws)"
                if commit.flaws.isEmpty {
                    try await checkSuccess(of: commit, in: folder, fixture, besides: others, step)
                } else {
                    try await checkFailure(of: commit, in: folder, fixture, step)
                }
            }
        }
    }

    private func checkFailure(
        of commit: FolderCommit, in folder: String, _ fixture: ControllerFixture, _ step: Comment
    ) async throws {
        let before = try await records(of: fixture)
        for command in ["diff", "apply --dry-run", "apply"] {
            let run = await run(command, folder, fixture)
            let said: Comment = "\(step.rawValue)\n\(command): \(run.output)\(run.errors)"
            #expect(run.code == (command == "diff" ? .usage : .failure), said)
            #expect(run.outcomes == [], said)
            var unexpected = run.problems
            for flaw in commit.flaws {
                let places = commit.places(of: flaw)
                let name = flaw.record.name
                let isNamed =
                    places.isEmpty
                    ? run.errors.contains(name)
                    : run.problems.contains { places.contains($0.place) && $0.text.contains(name) }
                #expect(isNamed, "\(flaw.mistake) at \(places) in \(said.rawValue)")
                unexpected.removeAll { places.contains($0.place) }
            }
            #expect(unexpected.map(\.place) == [], said)
            let isUntouched = try await records(of: fixture) == before
            try #require(isUntouched, said)
        }
    }

    private func checkSuccess(
        of commit: FolderCommit, in folder: String, _ fixture: ControllerFixture, besides others: [RecordID: Record],
        _ step: Comment
    ) async throws {
        let before = try await records(of: fixture)
        let hasChanges = commit.outcomes.contains { !$0.hasSuffix(" unchanged") }
        let review = await run("diff", folder, fixture)
        #expect(review.code == (hasChanges ? .failure : .success), "\(step.rawValue)\n\(review.errors)")
        for change in commit.outcomes where !change.hasSuffix(" unchanged") {
            #expect(review.output.contains(change.prefix { $0 != " " }), "\(step.rawValue)\n\(review.output)")
        }
        let trial = await run("apply --dry-run", folder, fixture)
        let isUntouched = try await records(of: fixture) == before
        #expect(isUntouched, step)

        let real = await run("apply", folder, fixture)
        try #require(real.code == .success, "\(step.rawValue)\n\(real.errors)")
        #expect(real.outcomes == commit.outcomes, step)
        #expect(trial.code == .success && trial.outcomes == real.outcomes, "\(step.rawValue)\n\(trial.output)")
        let after = try await records(of: fixture)
        var rest = after
        for wanted in commit.records {
            let kind = try #require(RegisteredKind.named(wanted.id.kind.rawValue)).kind
            let id = RecordID(kind, namespace: wanted.id.namespace, name: wanted.id.name)
            let found = rest.removeValue(forKey: id)
            let stored = try #require(found, "\(id) in \(step.rawValue)")
            compare(stored.document, with: wanted, "\(id) in \(step.rawValue)")
            if commit.applied.contains(where: { $0.id == wanted.id && $0.fields == wanted.fields }) {
                #expect(stored.revision == before[id]?.revision, "\(id) in \(step.rawValue)")
            }
        }
        #expect(rest.mapValues(\.revision) == others.mapValues(\.revision), step)

        let revision = fixture.store.revision
        let empty = await run("diff", folder, fixture)
        #expect(empty.code == .success && empty.output.isEmpty, "\(step.rawValue)\n\(empty.output)\(empty.errors)")
        let second = await run("apply", folder, fixture)
        #expect(second.code == .success, "\(step.rawValue)\n\(second.errors)")
        #expect(second.outcomes.map { $0.hasSuffix(" unchanged") } == commit.records.map { _ in true }, step)
        #expect(fixture.store.revision == revision, step)
    }

    /// Checks that a record has the values of its manifest, and none that an earlier one had.
    private func compare(_ stored: Value, with wanted: FolderRecord, _ step: Comment) {
        func text(_ field: String) -> String? {
            let value = field.split(separator: ".").reduce(stored as Value?) { $0?[String($1)] }
            return value?.string ?? value?.integer.map { "\($0)" } ?? value?.bool.map { "\($0)" }
        }
        for (field, value) in wanted.fields where !value.hasPrefix("[") { #expect(text(field) == value, step) }
        if let setting = wanted.id.kind.setting, wanted.fields[setting.field] == nil {
            #expect(!setting.values.contains(text(setting.field) ?? ""), step)
        }
        // Lodestone and Kubernetes add keys of their own, which have a domain.
        let marks = ["annotations", "labels"].flatMap { part in
            (stored[path: "metadata", part]?.members?.keys ?? []).filter { $0 != "repo" && !$0.contains("/") }
                .map { "metadata.\(part).\($0)" }
        }
        #expect(marks.sorted() == wanted.marks, step)
    }

    private func run(_ command: String, _ folder: String, _ fixture: ControllerFixture) async -> Run {
        let session = fixture.session()
        let code = await session.run("\(command) -f \(folder) --prune -l repo=fleet")
        return Run(code: code, output: session.output, errors: session.errors)
    }

    private func records(of fixture: ControllerFixture) async throws -> [RecordID: Record] {
        var all: [RecordID: Record] = [:]
        for registered in RegisteredKind.all {
            for record in try await fixture.store.list(StoreQuery(registered.kind)).records { all[record.id] = record }
        }
        return all
    }
}
