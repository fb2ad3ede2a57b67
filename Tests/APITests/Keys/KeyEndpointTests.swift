import Model
import Telemetry
import TestSupport
import Testing

@testable import API

/// Keys and values over HTTP: rights, masks, parts and the audit log.
@Suite(.timeLimit(.minutes(5)))
struct KeyEndpointTests {
    private static let path = "\(Sample.clusters)/orders"

    /// A cluster with a few keys.
    private static func source(_ values: [String: [UInt8]]) -> ClusterKeys {
        ClusterKeys { query throws(KeyReadingError) in
            guard query.revision != 1 else { throw KeyReadingError(.compacted, "revision 1 was compacted") }
            var page = KeyPage()
            page.revision = 7
            page.keys = values.keys.sorted().filter { $0.utf8.starts(with: query.prefix) }.prefix(query.limit).map {
                var entry = KeyEntry()
                entry.key = EtcdKey(Array($0.utf8))
                return entry
            }
            page.hasMore = page.keys.count < values.count
            return page
        } value: { query throws(KeyReadingError) in
            var found = StoredKey()
            found.value = values[String(decoding: query.prefix, as: UTF8.self)] ?? []
            found.entry.key = EtcdKey(query.prefix)
            found.revision = 7
            return found
        }
    }

    private static func code(_ key: String) -> String { EtcdKey(Array(key.utf8)).text }

    @Test("Keys need a right, and are in no cache")
    func keys() async throws {
        let api = try await APIFixture { $0.keys = Self.source(["/a/<b>": [], "/a/c": [], "/b": []]) }
        let answer = try await api.call("GET", "\(Self.path)/keys?prefix=\(Self.code("/a/"))&limit=1")
        #expect(answer.status == 200 && answer.header("Cache-Control") == "no-store")
        #expect(answer.json[path: "keys"]?.array?.first?["key"]?.string == Self.code("/a/<b>"))
        #expect(answer.json["hasMore"] == true && answer.json["revision"] == 7)
        for (query, status) in [("limit=10001", 400), ("limit=0", 400), ("prefix=%%%", 400), ("revision=1", 410)] {
            #expect(try await api.call("GET", "\(Self.path)/keys?\(query)").status == status, "\(query)")
        }
        #expect(try await api.call("POST", "\(Self.path)/keys").status == 405)
        let vera = try await api.makeToken("vera", user: "vera", role: "viewer")
        #expect(try await api.call("GET", "\(Self.path)/keys", token: vera).status == 403)
    }

    @Test("A Secret is masked in every form without the right to reveal it, and its reads are in the audit log")
    func secrets() async throws {
        let directory = try TemporaryDirectory("keys")
        let options = AuditLog.Options(path: directory.file("audit.log"))
        let log = try await AuditLog(options, metrics: MetricsRegistry())
        let key = "/registry/secrets/default/db"
        let api = try await APIFixture {
            $0.audit = log
            $0.keys = Self.source([key: KubernetesBytes.secret(password: "hunter2")])
        }
        let reader = try await api.makeToken(
            "rita", user: "rita", rules: [RoleRule([.get], on: ["etcdclusters/keys", "etcdclusters/values"])])
        let owner = try await api.makeToken(
            "olga", user: "olga", rules: [RoleRule([.get, .reveal], on: ["etcdclusters/values"])])
        let halfway = try await api.makeToken(
            "hal", user: "hal", rules: [RoleRule([.reveal], on: ["etcdclusters/values"])])
        let value = "\(Self.path)/value?key=\(Self.code(key))"
        for format in ["", "&format=yaml", "&format=json", "&format=raw", "&history=5"] {
            let answer = try await api.call("GET", value + format, token: reader)
            #expect(answer.status == 200 && answer.json["masked"] == true)
            #expect(answer.header("Cache-Control") == "no-store")
            for secret in ["hunter2", Base64.encode(Array("hunter2".utf8))] {
                #expect(!answer.text.contains(secret), "\(format)")
            }
            #expect(answer.json["bytes"] == nil)
        }
        #expect(try await api.call("GET", "\(value)&reveal=true", token: reader).status == 403)
        #expect(try await api.call("GET", "\(value)&reveal=true", token: halfway).status == 403)
        let revealed = try await api.call("GET", "\(value)&reveal=true", token: owner)
        #expect(revealed.json["text"]?.string?.contains(Base64.encode(Array("hunter2".utf8))) == true)
        await log.close()
        let text = readTextFile(options.path) ?? ""
        let lines = try text.split(separator: "\n").map { try Value(json: Array($0.utf8)) }
        let reads = lines.filter { $0["subresource"] == "values" }
        #expect(reads.count == 8 && reads.allSatisfy { $0["key"]?.string == key })
        #expect(reads.last?["verb"] == "reveal" && reads.last?["user"] == "olga" && !text.contains("hunter2"))
    }

    @Test(
        "Recorded changes need the rights to read and to reveal values",
        arguments: [([.get], 403), ([.reveal], 403), ([.get, .reveal], 200)] as [([AccessVerb], Int)])
    func recordedChanges(verbs: [AccessVerb], status: Int) async throws {
        let api = try await APIFixture()
        let token = try await api.makeToken("rita", user: "rita", rules: [RoleRule(verbs, on: ["etcdclusters/values"])])
        let answer = try await api.call("POST", RecordedChangesQuery.path, ["migration": "uid"], token: token)
        #expect(answer.status == status)
    }

    @Test("A long value arrives in parts that fit together, also within characters")
    func parts() async throws {
        let text = String(repeating: "äx€", count: 40_000)
        let bytes = (0..<200_000).map { UInt8(truncatingIfNeeded: $0 &* 31 >> 3) }
        let api = try await APIFixture { $0.keys = Self.source(["/text": Array(text.utf8), "/bytes": bytes]) }
        for (key, whole) in [("/text", Array(text.utf8)), ("/bytes", bytes)] {
            var found: [UInt8] = []
            var next: Int64? = 0
            while let offset = next {
                let path = "\(Self.path)/value?key=\(Self.code(key))&format=raw&offset=\(offset)"
                let part = try await api.call("GET", path).json
                let text = part["text"]?.string.map { Array($0.utf8) }
                let content = text ?? part["bytes"]?.string.flatMap(Base64.decode)
                found += try #require(content)
                #expect((content?.count ?? 0) <= KeyEndpoint.partSize)
                next = part["next"]?.integer
            }
            #expect(found == whole)
            let path = "\(Self.path)/value?key=\(Self.code(key))&format=raw&limit="
            #expect(try await api.call("GET", path + "\(Int64.max)").json["next"] == nil)
            #expect(try await api.call("GET", path + "3").status == 400)
        }
    }

    @Test("An empty value is empty text, and numbers keep their digits")
    func exactness() async throws {
        let document = #"{"id":18446744073709551615,"price":0.10000000000000000001,"far":1e400}"#
        let api = try await APIFixture { $0.keys = Self.source(["/lock": [], "/ids": Array(document.utf8)]) }
        let empty = try await api.call("GET", "\(Self.path)/value?key=\(Self.code("/lock"))").json
        #expect(empty["text"] == "" && empty["masked"] != true)
        let yaml = try await api.call("GET", "\(Self.path)/value?key=\(Self.code("/ids"))").json["text"]
        #expect(yaml == "id: 18446744073709551615\nprice: 0.10000000000000000001\nfar: 1e400\n")
        let json = try await api.call("GET", "\(Self.path)/value?key=\(Self.code("/ids"))&format=json").json["text"]
        #expect(json?.string?.filter { !$0.isWhitespace } == document)
    }

    @Test("Parameters in the body of a POST read a long key, with the rights of the GET")
    func longKey() async throws {
        let key = "/registry/secrets/" + String(repeating: "k", count: 1_000_000)
        let api = try await APIFixture { $0.keys = Self.source([key: Array("hunter2".utf8)]) }
        let reader = try await api.makeToken(
            "rita", user: "rita", rules: [RoleRule([.get], on: ["etcdclusters/keys", "etcdclusters/values"])])
        let vera = try await api.makeToken("vera", user: "vera", role: "viewer")
        let (path, code) = ("\(Self.path)/value", Value.string(Self.code(key)))
        #expect(try await api.call("POST", path, ["key": code, "reveal": true]).json["text"] == "hunter2")
        #expect(try await api.call("POST", path, ["key": code], token: reader).json["masked"] == true)
        #expect(try await api.call("POST", path, ["key": code, "reveal": true], token: reader).status == 403)
        #expect(try await api.call("POST", path, ["key": code], token: vera).status == 403)
        let page = try await api.call("POST", "\(Self.path)/keys", ["prefix": code, "limit": 1], token: reader)
        #expect(page.json["keys"]?.array?.map { $0["key"] } == [code])
    }
}
