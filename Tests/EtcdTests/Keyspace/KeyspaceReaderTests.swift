import Etcd
import TestSupport
import Testing

@Suite(.timeLimit(.minutes(10)))
struct KeyspaceReaderTests {
    @Test("The keyspace is read at one revision while it changes", arguments: RealEtcd.availableVersions)
    func exactness(_ version: RealEtcd.Version) async throws {
        try await withRealEtcd(version: version) { etcd in
            let client = try etcd.client()
            let endpoints = EtcdEndpoints(client)
            let keys = SampleKeys.kubernetes.keys
            let written = try await endpoints.bulkWrite { writer in
                for key in keys { try await writer.put(key, key) }
            }
            #expect(written.operations == keys.count)
            var options = KeyspaceReader.Options()
            options.maximumPageKeys = 400
            try await withThrowingTaskGroup(of: Void.self) { group in
                group.addTask {
                    // The loop ends when the task is cancelled. The client reports that as an error.
                    while !Task.isCancelled {
                        _ = await code { try await client.put("/registry/pods/new", "x") }
                        _ = await code { try await client.delete(.prefix("/registry/secrets/ns-3")) }
                    }
                }
                var found: [[UInt8]] = []
                var areValuesRight = true
                let reader = KeyspaceReader(endpoints, .all, revision: written.revision, options: options)
                let summary = try await reader.forEachKeyValue { pair in
                    found.append([UInt8](pair.key))
                    if !pair.value.elementsEqual(pair.key) { areValuesRight = false }
                }
                group.cancelAll()
                #expect(found == keys)
                #expect(areValuesRight)
                #expect(summary.keys == keys.count)
                #expect(summary.revision == written.revision)
                #expect(try await client.count(.all, revision: written.revision) == Int64(keys.count))
            }
            let part = try await KeyspaceReader(endpoints, .prefix("/registry/pods/ns-1")).keyValues()
            #expect(Int64(part.count) == (try await client.count(.prefix("/registry/pods/ns-1"))))
            #expect(part.allSatisfy { $0.keyText.hasPrefix("/registry/pods/ns-1") })
        }
    }

    @Test("Reading fails if its revision is compacted, and if the visitor throws an error")
    func failures() async throws {
        try await withRealEtcd { etcd in
            let client = try etcd.client()
            let endpoints = EtcdEndpoints(client)
            let written = try await endpoints.bulkWrite { writer in
                for index in 0..<5_000 { try await writer.put(bytes("k/\(index)"), bytes("v")) }
            }
            var options = KeyspaceReader.Options()
            options.maximumPageKeys = 200
            options.firstPageKeys = 100
            let reader = KeyspaceReader(endpoints, .all, options: options)
            let error = await #expect(throws: EtcdError.self) {
                var isFirst = true
                try await reader.forEachPage { _ in
                    guard isFirst else { return }
                    isFirst = false
                    let revision = try await client.put("k/0", "new").header.revision
                    try await client.compact(at: revision, isPhysical: true)
                }
            }
            #expect(error?.code == .compacted)
            #expect(written.transactions == 40)

            struct Enough: Error {}
            await #expect(throws: Enough.self) {
                try await KeyspaceReader(endpoints, .all).forEachPage { _ in throw Enough() }
            }
        }
    }

    @Test("Reading continues with another member after one is killed")
    func failover() async throws {
        try await withRealEtcd(members: 3) { etcd in
            let clients = try (0..<3).map { try etcd.client($0) }
            let keys = SampleKeys.decimal.keys(dividedBy: Soak.rounds(3, long: 1))
            let endpoints = EtcdEndpoints(clients[0], [clients[1], clients[2]])
            try await endpoints.bulkWrite { writer in
                for key in keys { try await writer.put(key, bytes("v")) }
            }
            var options = KeyspaceReader.Options()
            options.maximumPageKeys = 500
            var found: [[UInt8]] = []
            try await KeyspaceReader(endpoints, .all, options: options).forEachPage { page in
                if found.isEmpty { try await etcd.kill(0) }
                page.forEachKeyValue { found.append([UInt8]($0.key)) }
            }
            #expect(found == keys)
        }
    }

    @Test("Only a page with one key exceeds the limit in bytes, also with keys above etcd's default for requests")
    func largeValues() async throws {
        try await withRealEtcd(extraArguments: ["--max-request-bytes=\(10 << 20)"]) { etcd in
            let client = try etcd.client()
            let small = (0..<1000).map { bytes("a/\(1000 + $0)") }
            try await EtcdEndpoints(client).bulkWrite { writer in
                for key in small { try await writer.put(key, [1]) }
            }
            let large = [bytes("b/1"), bytes("b/2") + [UInt8](repeating: 255, count: 3 << 20), bytes("b/3")]
            for (key, size) in zip(large, [9 << 20, 1, 6 << 20]) {
                try await client.put(key, [UInt8](repeating: 7, count: size))
            }
            var found: [[UInt8]] = []
            try await KeyspaceReader(EtcdEndpoints(client), .all).forEachPage { page in
                #expect(page.keyCount == 1 || page.byteCount <= PageLimit.byteCount)
                page.forEachKeyValue { found.append([UInt8]($0.key)) }
            }
            #expect(found.count == 1003 && found.elementsEqual(small + large))
            #expect(await code { try await PageLimit.applied(to: client).get("b/1") } == .answerTooLarge)
            let first = try await PageLimit.firstKeys(of: .prefix("b/"), at: client, limit: 100)
            #expect(first.keyValues.map(\.keyText) == ["b/1"] && first.hasMore)
        }
    }
}
