import Etcd
import Glibc
import TestSupport
import Testing

@testable import Archive

/// Snapshots as other tools and people leave them.
@Suite(.timeLimit(.minutes(10)))
struct ForeignSnapshotTests {
    /// A form, and the shell commands that make it from `snapshot.db` and print the name of the new file.
    private static let forms: [(name: String, command: String)] = [
        ("plain", "cp snapshot.db renamed; echo renamed"),
        ("gzip", "gzip -k snapshot.db; echo snapshot.db.gz"),
        (
            "two gzip streams",
            "(head -c 5000 snapshot.db | gzip; tail -c +5001 snapshot.db | gzip) >two.gz; echo two.gz"
        ),
        ("gzip with zeros at its end", "(gzip -c snapshot.db; head -c 99 /dev/zero) >padded.gz; echo padded.gz"),
        ("zstd", "zstd -q snapshot.db; echo snapshot.db.zst"),
        (
            "zlib",
            "python3 -c 'import zlib; open(\"z\", \"wb\").write(zlib.compress(open(\"snapshot.db\", \"rb\").read()))'; "
                + "echo z"
        ),
        (
            "zip as k3s streams it",
            "python3 -c 'import zipfile, sys; z = zipfile.ZipFile(sys.stdout.buffer, \"w\", 8); "
                + "z.write(\"snapshot.db\", \"backup/node-1\"); z.close()' | cat >s.zip; echo s.zip"
        ),
        (
            "zip of macOS",
            "mkdir -p m/__MACOSX; cp snapshot.db m/; echo x >m/__MACOSX/._snapshot.db; echo x >m/.DS_Store; "
                + "cd m; python3 -m zipfile -c ../m.zip snapshot.db __MACOSX .DS_Store; echo m.zip"
        ),
        (
            "stored zip",
            "python3 -c 'import zipfile; zipfile.ZipFile(\"0.zip\", \"w\").write(\"snapshot.db\")'; echo 0.zip"
        ),
        ("gzip in a zip", "gzip -kf snapshot.db; python3 -m zipfile -c both.zip snapshot.db.gz; echo both.zip"),
    ]

    private func shell(_ command: String, in directory: String) async throws -> String {
        let output = try await ChildProcess.run(
            "/bin/sh", ["-c", "cd \(directory) && \(command)"],
            environment: ["PATH": "/usr/bin:/bin:/usr/local/bin"])
        guard output.status == 0 else { throw TestSupportError("\(command): \(output.errors)") }
        return String(output.output.filter { !$0.isNewline })
    }

    @Test("Every form of a snapshot gives its figures, and exactly its bytes back")
    func forms() async throws {
        let snapshot = try await SnapshotFixture.shared.snapshot()
        try await withTemporaryDirectory { directory in
            try writeFile(snapshot.bytes, to: "\(directory)/snapshot.db")
            for form in Self.forms {
                let name = try await shell(form.command, in: directory)
                let file = try await SnapshotFile.open("\(directory)/\(name)", keys: nil, scratch: directory)
                #expect(try await file.prove().revision == snapshot.revision, "\(form.name)")
                let plain = try await PlainSnapshot(file, scratch: directory)
                let target = "\(directory)/plain-\(name)"
                try await plain.write(to: target)
                #expect(try readFile(target) == snapshot.bytes, "\(form.name)")
                #expect(plain.warnings.isEmpty && plain.byteCount == snapshot.bytes.count)
                let error = await #expect(throws: ArchiveError.self) { try await plain.write(to: target) }
                #expect(error?.code == .exists)
            }
            #expect(directoryEntries(directory).filter { $0.hasPrefix(".partial") || $0.hasSuffix(".part") }.isEmpty)
        }
    }

    @Test("A damaged or foreign file is refused with its cause")
    func refusals() async throws {
        let snapshot = try await SnapshotFixture.shared.snapshot()
        try await withTemporaryDirectory { directory in
            try writeFile(snapshot.bytes, to: "\(directory)/snapshot.db")
            for (command, code, words) in [
                ("gzip -c snapshot.db | head -c 500 >cut.gz; echo cut.gz", .contradiction, "ends too early"),
                ("(gzip -c snapshot.db; echo more) >long.gz; echo long.gz", .contradiction, "extra bytes"),
                ("tar czf s.tgz snapshot.db; echo s.tgz", .unsupportedForm, "it contains a tar archive"),
                (
                    "cp snapshot.db b.db; python3 -m zipfile -c two.zip snapshot.db b.db; echo two.zip",
                    .unsupportedForm, "2 files (snapshot.db, b.db)"
                ),
                (
                    "python3 -m zipfile -c s.zip snapshot.db; head -c 500 s.zip >cut.zip; echo cut.zip",
                    .contradiction, "list of files is missing"
                ),
            ] as [(String, ArchiveError.Code, String)] {
                let name = try await shell(command, in: directory)
                let error = await #expect(throws: ArchiveError.self) {
                    try await SnapshotFile.open("\(directory)/\(name)", keys: nil, scratch: directory)
                }
                #expect(
                    error?.code == code && error?.description.contains(words) == true, "\(String(describing: error))")
            }
        }
    }

    @Test("A manifest.json of another program does not prevent reading the snapshot next to it")
    func foreignManifest() async throws {
        let snapshot = try await SnapshotFixture.shared.snapshot()
        try await withTemporaryDirectory { directory in
            try writeFile(snapshot.bytes, to: "\(directory)/snapshot.db")
            try writeTextFile("\(directory)/manifest.json", #"{"name": "shop", "icons": []}"#)
            let file = try await SnapshotFile.open("\(directory)/snapshot.db", keys: nil, scratch: directory)
            #expect(try await file.prove().revision == snapshot.revision && file.manifest == nil)
            // A manifest of a backup that cannot be read is reported.
            try writeTextFile("\(directory)/manifest.json", #"{"formatVersion": 2, "name": "b1"}"#)
            await #expect(throws: ArchiveError.self) {
                try await SnapshotFile.open("\(directory)/snapshot.db", keys: nil, scratch: directory)
            }
        }
    }

    @Test("A file gets its name without a hard link where those are not possible, and never replaces another one")
    func withoutLinks() async throws {
        try await withTemporaryDirectory { directory in
            // No file system has hard links to directories.
            mkdir("\(directory)/draft", 0o700)
            try writeFile([1], to: "\(directory)/taken")
            let error = #expect(throws: ArchiveError.self) {
                try FileTree.publish("\(directory)/draft", as: "\(directory)/taken")
            }
            #expect(error?.code == .exists)
            try FileTree.publish("\(directory)/draft", as: "\(directory)/new")
            #expect(directoryEntries(directory) == ["new", "taken"])
        }
    }

    @Test("The database of a stopped member becomes a snapshot with the same keys and hash")
    func database() async throws {
        try await withRealEtcd { etcd in
            for number in 0..<20 { try await etcd.etcdctl("put", "key-\(number % 7)", "value \(number)") }
            try await etcd.etcdctl("snapshot", "save", "\(etcd.scratchDirectory)/snapshot.db")
            let expected = try DatabaseFile(path: "\(etcd.scratchDirectory)/snapshot.db").summary()
            let file = try await SnapshotFile.open("\(etcd.scratchDirectory)/snapshot.db", keys: nil, scratch: "/tmp")
            _ = try await file.prove()
            // A database without its checksum is what a member leaves.
            let bytes = try readFile("\(etcd.scratchDirectory)/snapshot.db")
            let path = "\(etcd.scratchDirectory)/db"
            try writeFile(Array(bytes.dropLast(32)), to: path)
            let member = try await SnapshotFile.open(path, keys: nil, scratch: etcd.scratchDirectory)
            let plain = try await PlainSnapshot(member, scratch: etcd.scratchDirectory)
            #expect(plain.warnings == ["the database of a member has no checksum; damage in it can stay undetected"])
            try await plain.write(to: path + ".new")
            let made = try await SnapshotFile.open(path + ".new", keys: nil, scratch: "/tmp").prove()
            #expect(made.hash == expected.hash && made.liveKeys == 7 && made.revision == expected.revision)
        }
    }
}
