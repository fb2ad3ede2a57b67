import Etcd
import TestSupport
import Testing

@Suite(.timeLimit(.minutes(5)))
struct KeyPageReaderTests {
    @Test("Pages at one revision have every key once, although the keyspace changes")
    func pages() async throws {
        try await withRealEtcd { etcd in
            let endpoints = EtcdEndpoints(try etcd.client())
            let keys = SampleKeys.kubernetes.keys
            _ = try await endpoints.bulkWrite { writer in
                for key in keys { try await writer.put(key, key) }
            }
            let reader = KeyPageReader(endpoints)
            let range = KeyRange.prefix("/registry/pods/")
            var found: [[UInt8]] = []
            var position: KeyPageReader.Position?
            var revision: Int64?
            while true {
                let page = try await reader.page(of: range, from: position, limit: 200, revision: revision)
                #expect(page.keys.count <= 200 && page.keys.allSatisfy { $0.value.isEmpty && $0.version == 1 })
                found += page.keys.map(\.key)
                (position, revision) = (page.end, page.revision)
                guard page.hasMore else { break }
                try await endpoints.preferred.delete(.prefix("/registry/pods/ns-3"))
            }
            #expect(found == keys.filter(range.contains))

            try await endpoints.preferred.compact(at: try await reader.latestRevision())
            let error = await #expect(throws: EtcdError.self) {
                try await reader.page(of: range, limit: 10, revision: revision)
            }
            #expect(error?.code == .compacted)
        }
    }

    @Test("A page that has no leases, as from etcd 3.7, gets them without values")
    func leases() async throws {
        try await withRealEtcd { etcd in
            let client = try etcd.client()
            let lease = try await client.leaseGrant(timeToLive: .seconds(600)).id
            for number in 10..<30 {
                try await client.put("/a/\(number)", "v", lease: number % 3 == 0 ? .id(lease) : .none)
            }
            let reader = KeyPageReader(EtcdEndpoints(client))
            var page = try await reader.page(of: .prefix("/a/"), limit: 19)
            for index in page.keys.indices { page.keys[index].lease = 0 }
            try await client.delete(.key("/a/12"))
            let keys = try await reader.keysWithLeases(of: page)
            #expect(keys.map(\.lease) == (10..<29).map { $0 % 3 == 0 ? lease : 0 })
            #expect(keys.allSatisfy { $0.value.isEmpty })

            // The keys have no leases now, but had them at the revision of the page.
            for number in stride(from: 12, to: 30, by: 3) { try await client.put("/a/\(number)", "v") }
            #expect(try await reader.keysWithLeases(of: page) == keys)
            let later = try await reader.page(of: .prefix("/a/"), limit: 19)
            #expect(try await reader.keysWithLeases(of: later).map(\.lease) == Array(repeating: 0, count: 19))
        }
    }

    @Test("The deletion of a key is found until it is compacted, also from samples")
    func deletion() async throws {
        try await withRealEtcd { etcd in
            let client = try etcd.client()
            func search(_ key: String, _ patience: Duration = .seconds(60)) async throws -> DeletedKeySearch.Result {
                try await DeletedKeySearch(for: Array(key.utf8), in: EtcdEndpoints(client), patience: patience)
                    .run(before: client.latestRevision())
            }
            try await client.put("long", "1")
            try await client.put("short", "1")
            let short = try await client.delete(.key("short")).header.revision
            for _ in 0..<70 { try await client.put("other", "") }
            let long = try await client.delete(.key("long")).header.revision
            for _ in 0..<70 { try await client.put("other", "") }
            #expect(try await search("short") == .deleted(at: short))
            #expect(try await search("long") == .deleted(at: long))
            #expect(try await search("long", .zero) == .deleted(at: long))
            #expect(try await search("never") == .absent(since: 1, isComplete: true))
            #expect(try await search("never", .zero) == .absent(since: long + 70, isComplete: false))
            try await client.compact(at: short)
            #expect(try await search("short") == .absent(since: short, isComplete: true))
            #expect(try await search("long") == .deleted(at: long))
        }
    }
}
