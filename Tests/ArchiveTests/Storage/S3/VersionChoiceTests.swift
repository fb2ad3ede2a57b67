import Model
import Synchronization
import Testing

@testable import Archive

struct VersionChoiceTests {
    /// One letter for each second: `L` writes a locked version, `u` one without a lock, and `x` deletes.
    private static func history(_ name: String, _ events: String) -> ObjectHistory {
        var history = ObjectHistory()
        for (second, event) in events.enumerated().reversed() where event != " " {
            let time = Timestamp(secondsSinceEpoch: Int64(second))
            let object = S3Listing.Object(name: name, byteCount: 1, modified: time)
            if event == "x" {
                history.deletions.append(time)
            } else {
                history.versions.append(
                    .init(object: object, id: .version("\(event)\(second)"), isCurrent: second == events.count - 1))
            }
        }
        return history
    }

    @Test(
        "The oldest locked manifest counts, with the last data before it",
        arguments: [
            ("u", " u", "u0 u1"), ("L x", " Lx", "L0 L1"), ("u x", " ux", ""), ("L L", " LL", "L0 L1"),
            ("L ux", " Lux", "L0 L1"),
            ("LxL x", "   Lx", "L2 L3"), ("Lx", "", ""), ("LL", "", "L1"), ("u x", " Lx", "u0 L1"),
            ("u xL x", " ux Lx", "L3 L4"),
            ("L x", " L", "L0 L1"),
        ])
    func backups(data: String, manifest: String, expected: String) async throws {
        let names = ["b/snapshot.db.zst", "b/manifest.json"]
        let chosen = try await VersionChoice { $0.label.hasPrefix("L") }.choose(
            among: [names[0]: Self.history(names[0], data), names[1]: Self.history(names[1], manifest)])
        #expect(names.compactMap { chosen[$0]?.label }.joined(separator: " ") == expected)
    }

    @Test("A long deleted log needs few requests, and its pruned part stays removed")
    func log() async throws {
        let requests = Mutex(0)
        let all = (1000..<3000).map { ("log/\($0)", Self.history("log/\($0)", $0 < 1777 ? "ux" : "Lx")) }
        let choice = VersionChoice { version in
            requests.withLock { $0 += 1 }
            return version.label.hasPrefix("L")
        }
        let chosen = try await choice.choose(among: Dictionary(uniqueKeysWithValues: all))
        #expect(chosen.keys.sorted() == (1777..<3000).map { "log/\($0)" })
        #expect(requests.withLock { $0 } < 60)
    }

    @Test("A bucket is read as it was at a time")
    func times() {
        let history = Self.history("a", " uuxu")
        #expect(
            (0...4).map { history.visible(at: Timestamp(secondsSinceEpoch: $0))?.label } == [
                nil, "u1", "u2", nil, "u4",
            ])
    }
}

extension ObjectHistory.Version {
    fileprivate var label: String { id.query["versionId"] ?? "" }
}
