import Model
import Testing

@testable import Hosts

struct SocketTableTests {
    @Test("Only established connections to the address of a listening member count, once, by client, within a limit")
    func count() {
        let (any, own, mapped) = (String(repeating: "0", count: 32), "0500000A", "0000000000000000FFFF0000")
        let lines =
            [
                "sl local_address rem_address st", "0: \(own):094B 00000000:0000 0A 0",
                "1: \(own):094B 0700000A:9001 01 0",
                "2: \(own):094B 0700000A:9002 01 0", "3: \(own):094B 0800000A:9001 06 0",
                "4: 0600000A:094B 0900000A:9001 01 0", "5: 0700000A:9001 \(own):094B 01 0",
                "6: \(own):094D 0700000A:0050 01 0", "7: \(any):094C \(any):0000 0A 0",
                "8: \(mapped)\(own):094B \(mapped)0700000A:9003 01 0",
                "9: 000000FD000000000000000005000000:094C 000000FD000000000000000008000000:9001 01 0",
            ] + (10..<22).map { "\($0): \(own):094B \($0)01000A:9001 01 0" }
        var table = SocketTable(urls: ["https://10.0.0.5:2379", "http://[fd00::5]:2380", "http://10.0.0.5:2381"])
        for line in lines + lines.suffix(3) { table.add(line) }
        let found = table.connections
        #expect(found.map(\.connections) == [15, 1, nil] && found.map(\.addresses) == [13, 1, nil])
        #expect(found[0].clients.count == MemberConnections.mostClients)
        #expect(found[0].clients.first == ClientConnections(address: "10.0.0.7", connections: 3))
        #expect(found[1].clients.map(\.address) == ["fd00::8"] && found[2].message.contains("does not listen"))
    }
}
