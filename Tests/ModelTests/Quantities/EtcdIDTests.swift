import Model
import Testing

struct EtcdIDTests {
    @Test(
        "An ID has etcd's text, and is read from it",
        arguments: [
            (0, "0"), (10, "a"), (0x10, "10"), (10_276_657_743_932_975_437, "8e9e05c52164694d"),
            (UInt64.max, "ffffffffffffffff"),
        ] as [(UInt64, String)])
    func text(number: UInt64, text: String) {
        #expect(MemberID(number).text == text)
        #expect(ClusterID(number).text == text)
        #expect(String(describing: MemberID(number)) == text)
        #expect(String(describing: ClusterID(number)) == text)
        #expect(MemberID(text: text)?.rawValue == number)
        #expect(ClusterID(text: text)?.rawValue == number)
    }

    @Test(
        "Upper case and leading zeros are read; other text is no ID",
        arguments: [
            ("C1", 0xc1), ("00c1", 0xc1), ("", nil), ("0xc1", nil), (" c1", nil), ("-1", nil), ("orders", nil),
            ("10000000000000000", nil),
        ] as [(String, UInt64?)])
    func reading(text: String, number: UInt64?) {
        #expect(MemberID(text: text)?.rawValue == number)
        #expect(ClusterID(text: text)?.rawValue == number)
    }

    @Test("The report of a gateway carries any lease ID", arguments: [1, 0x5972_a2e9_a97b_1611, Int64.max, -1])
    func lease(id: Int64) throws {
        var report = GatewayReport()
        report.renewedLeases = [LeaseID(signed: id).text]
        var decoding = Decoding()
        let read = try #require(GatewayReport.decode(try Value(json: report.encoded.jsonBytes), &decoding))
        #expect(read.renewedLeases.map { LeaseID(text: $0)?.signed } == [id])
    }

    @Test("IDs are ordered by their numbers, not by their text")
    func order() {
        let members: [MemberID] = [0x10, 0xa, .noMember]
        let clusters: [ClusterID] = [0x10, 0xa]
        #expect(members.sorted().map(\.text) == ["0", "a", "10"])
        #expect(clusters.sorted().map(\.text) == ["a", "10"])
    }

    @Test(
        "A record without a readable ID has none, not 0",
        arguments: [("c1", 0xc1), ("", nil), ("unknown", nil)] as [(String, UInt64?)])
    func records(text: String, number: UInt64?) {
        var status = EtcdClusterStatus()
        status.clusterID = text
        var member = MemberStatus()
        member.id = text
        let action = ClusterAction(.remove, "orders-0", id: text, for: .repair, because: "it failed")
        #expect(status.knownClusterID?.rawValue == number)
        #expect(member.knownID?.rawValue == number)
        #expect(action.knownMemberID?.rawValue == number)
    }
}
