import Etcd
import Model
import TestSupport
import Testing

/// Each shape of data through `keys`, `value`, `changes` and `restore keys`.
@Suite(.serialized, .timeLimit(.minutes(Soak.isLong ? 60 : 15)))
struct ShapeKeyTests {
    /// Linux limits an argument to 128 KiB, and a byte of a key takes four.
    private static let longestArgument = 30 << 10

    @Test("The key commands show and restore what etcd had", arguments: try ShapeCase.chosen())
    func commands(_ shapeCase: ShapeCase) async throws {
        try await ShapeRig.run(shapeCase) { rig in
            let history = try await ShapeHistory(in: rig)
            for (point, state) in [([], history.latest), (history.beforeDeletions, history.filled)] {
                let listed = try await keys(["keys", "source"] + point, rig)
                #expect(listed.elementsEqual(state.entries.map(\.keyHash)) == true, "\(listed.count) keys at \(point)")
            }
            try await expectChanges(history, rig)
            for shape in shapeCase.shapes {
                try await expectValue(of: shape, history, rig)
                try await restoreKeys(of: shape, history, rig)
            }
        }
    }

    private func expectChanges(_ history: ShapeHistory, _ rig: ShapeRig) async throws {
        let changes = ["changes", "source", "--since-revision", "\(history.backedUp.revision)"]
        let written = history.filled.changedKeys(since: history.backedUp) { Int($0.modRevision) }
        let wanted = written.union(history.latest.changedKeys(since: history.filled) { Int($0.modRevision) })
        let listed = try await keys(changes, rig)
        #expect(listed.count == wanted.count && wanted.subtracting(listed).count == 0)
        let differences = try await rig.succeed(changes + ["--diff", "--limit", "300"])
        #expect(rig.shapeCase.shapes.contains { differences.contains($0.prefix) })
    }

    /// Reads the largest entry of the past, and the largest of the present.
    private func expectValue(of shape: DataShape, _ history: ShapeHistory, _ rig: ShapeRig) async throws {
        for (point, state) in [([], history.latest), (history.beforeDeletions, history.filled)] {
            let entries = state.entries.filter {
                $0.key.count <= Self.longestArgument && $0.key.starts(with: shape.prefix.utf8)
            }
            guard let entry = entries.max(by: { $0.key.count + $0.valueSize < $1.key.count + $1.valueSize }) else {
                continue
            }
            let value = ["value", "source", Self.argument(entry.key)] + point
            let printed = try await bytes(value + ["-o", "raw"], rig)
            #expect(ClusterContent.hash(printed) == entry.valueHash, "\(entry.name) at \(point)")
            guard !point.isEmpty else { continue }
            let newest = try await rig.succeed(value + ["--history"]).split(separator: "\n").dropFirst().first
            #expect(newest?.split(separator: " ").prefix(2) == ["\(entry.version)", "\(entry.modRevision)"])
        }
    }

    /// Restores deleted keys, and undoes that.
    private func restoreKeys(of shape: DataShape, _ history: ShapeHistory, _ rig: ShapeRig) async throws {
        let prefix = try selection(of: shape, history)
        func selected(_ content: ClusterContent) -> [ClusterContent.Entry] {
            content.entries.filter { $0.key.starts(with: prefix) }
        }
        let restore = ["restore", "keys", "source", "--yes"]
        try await rig.succeed(restore + [Self.argument(prefix), "--leases", "drop"] + history.beforeDeletions)
        let restored = try await ClusterContent(of: history.source)
        #expect(ClusterContent.difference(of: selected(restored), from: selected(history.filled), in: .values) == nil)
        try await rig.succeed(restore + ["--undo", "latest"])
        try await rig.expect(history.source, toHave: history.latest, in: .revisions, "the undo of \(shape.kind)")
    }

    /// The shortest prefix of a deleted key that selects no more than one restore takes.
    private func selection(of shape: DataShape, _ history: ShapeHistory) throws -> [UInt8] {
        let deleted = history.latest.changedKeys(since: history.filled, by: \.valueHash)
        var entries = history.filled.entries.filter { $0.key.starts(with: shape.prefix.utf8) }
        let key = try #require(entries.last { deleted.contains($0.keyHash) && $0.key.count < 100 }).key
        var length = shape.prefix.utf8.count
        while entries.reduce(max(entries.count - 65_000, 0) * 500, { $0 + $1.key.count + $1.valueSize + 200 })
            > 128 << 20
        {
            length += 1
            entries = entries.filter { $0.key.starts(with: key.prefix(length)) }
        }
        return Array(key.prefix(length))
    }

    /// The hashes of the keys that a command lists.
    private func keys(_ arguments: [String], _ rig: ShapeRig) async throws -> [Int] {
        let output = try await rig.succeed(arguments + ["--limit", "0", "-o", "name"])
        return Array(output.utf8).withUnsafeBufferPointer { text in
            var hashes: [Int] = []
            var key: [UInt8] = []
            var index = 0
            while index < text.count {
                if text[index] == UInt8(ascii: "\n") {
                    hashes.append(ClusterContent.hash(key))
                    key.removeAll(keepingCapacity: true)
                } else if let byte = Self.escapedByte(in: text, at: index) {
                    key.append(byte)
                    index += 3
                } else {
                    key.append(text[index])
                }
                index += 1
            }
            return hashes
        }
    }

    private static func escapedByte(in text: UnsafeBufferPointer<UInt8>, at index: Int) -> UInt8? {
        guard text[index] == 0x5C, index + 3 < text.count, text[index + 1] == UInt8(ascii: "x") else { return nil }
        return UInt8(
            String(decoding: UnsafeBufferPointer(rebasing: text[index + 2...index + 3]), as: UTF8.self), radix: 16)
    }

    private static func argument(_ key: [UInt8]) -> String {
        key.map { "\\x" + ($0 < 16 ? "0" : "") + String($0, radix: 16) }.joined()
    }

    /// What a command prints, which need not be text.
    private func bytes(_ arguments: [String], _ rig: ShapeRig) async throws -> [UInt8] {
        let path = rig.fixture.file("output-\(uniqueName())")
        let command = try await ChildProcess.start(
            ControllerFixture.executable, arguments,
            environment: ["LODESTONE_KUBECONFIG": rig.fixture.data + "/kubeconfig"], output: path,
            errors: path + ".errors")
        let status = try await command.waitForExit(timeout: rig.shapeCase.timeout)
        try #require(status == 0, "\(readTextFile(path + ".errors") ?? "")")
        return try readFile(path)
    }
}
