import Crypto
import Model
import Testing

/// Events of other programs: they must stay readable for every Kubernetes client.
@Suite(.timeLimit(.minutes(5)))
struct EventTests {
    private static let path = "/api/v1/namespaces/default/events"

    private static func event(_ more: Value) -> Value {
        let plain: Value = [
            "metadata": ["name": "e"], "involvedObject": ["kind": "EtcdCluster", "name": "c", "namespace": "default"],
            "reason": "R", "message": "m", "type": "Normal",
        ]
        return plain.merging(patch: more)
    }

    @Test(
        "Times are stored with six fractional digits, and what is no time is refused",
        arguments: [
            ("2026-12-18T15:00:00Z", "2026-12-18T15:00:00.000000Z"),
            ("2026-12-18T15:00:00.123Z", "2026-12-18T15:00:00.123000Z"),
            ("2026-12-18T16:00:00.123456789+01:00", "2026-12-18T15:00:00.123456Z"), ("yesterday", nil), (nil, nil),
        ] as [(String?, String?)])
    func microTimes(given: String?, stored: String?) async throws {
        let api = try await APIFixture()
        let time = given.map { Value.string($0) } ?? .null
        let answer = try await api.call(
            "POST", Self.path, Self.event(["eventTime": time, "series": ["count": 2, "lastObservedTime": time]]))
        #expect(answer.status == (given != nil && stored == nil ? 422 : 201), "\(answer.text)")
        guard answer.status == 201 else { return }
        #expect(answer.json["eventTime"]?.string == stored)
        #expect(answer.json[path: "series", "lastObservedTime"]?.string == stored)
    }

    @Test("A count beyond 32 bits is refused", arguments: [(Int64(2_147_483_647), 201), (2_147_483_648, 422)])
    func counts(count: Int64, status: Int) async throws {
        let api = try await APIFixture()
        #expect(try await api.call("POST", Self.path, Self.event(["count": .integer(count)])).status == status)
        let series = Self.event(["metadata": ["name": "s"], "series": ["count": .integer(count)]])
        #expect(try await api.call("POST", Self.path, series).status == status)
    }

    @Test("All fields of the newer format are stored, and a strategic merge patch counts the event")
    func newerFields() async throws {
        let api = try await APIFixture()
        let more: Value = [
            "action": "Restart", "related": ["kind": "Secret", "name": "s"], "reportingComponent": "kopf",
            "reportingInstance": "dev",
        ]
        let made = try await api.call("POST", Self.path, Self.event(more)).json
        for (field, value) in more.members ?? [:] { #expect(made[field] == value) }
        let counted = try await api.call(
            "PATCH", "\(Self.path)/e", ["count": 2], type: "application/strategic-merge-patch+json")
        #expect(counted.json["count"] == 2 && counted.json["action"] == "Restart")
    }

    @Test("An Event in protobuf is read with its times")
    func protobuf() async throws {
        func field(_ number: UInt8, _ bytes: [UInt8]) -> [UInt8] { [number << 3 | 2, UInt8(bytes.count)] + bytes }
        let time: [UInt8] = [0x08, 0xD0, 0x9A, 0x8B, 0xDA, 0x06, 0x10, 0xE8, 0x07]  // 1_799_540_048 s, 1_000 ns
        var content = field(1, field(1, Array("p".utf8)))
        content += field(2, field(1, Array("EtcdCluster".utf8)) + field(2, Array("default".utf8)))
        content += field(3, Array("R".utf8)) + field(7, time)
        content += [0x40, 0x03]  // The count.
        content += field(10, time) + field(11, []) + field(12, Array("A".utf8))
        let type = field(1, Array("v1".utf8)) + field(2, Array("Event".utf8))
        let document: [UInt8] = [0x6B, 0x38, 0x73, 0x00] + field(1, type) + field(2, content)
        let api = try await APIFixture()
        let answer = try await api.call(
            "POST", Self.path, bytes: document,
            type: "application/vnd.kubernetes.protobuf")
        #expect(answer.status == 201, "\(answer.text)")
        let second = Timestamp(secondsSinceEpoch: 1_799_540_048)
        #expect(answer.json["eventTime"]?.string == String(second.text(fractionDigits: 5).dropLast()) + "1Z")
        #expect(answer.json["lastTimestamp"]?.string?.hasPrefix(second.text(fractionDigits: 0).dropLast()) == true)
        #expect(answer.json["count"] == 3 && answer.json["action"] == "A")
    }
}
