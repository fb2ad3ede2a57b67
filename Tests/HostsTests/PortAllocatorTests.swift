import Model
import TestSupport
import Testing

@testable import Hosts

@Suite("Ports for members")
struct PortAllocatorTests {
    @Test("Concurrent allocations give different ports, and no reserved ones")
    func neverDoubled() async throws {
        let range = try FreePort.range(of: 40)
        let named = [range.lowerBound, range.lowerBound + 3]
        let ports = PortAllocator(range: range, reserved: named)
        let given = try await withThrowingTaskGroup(of: [Int].self) { group in
            for _ in 0..<10 { group.addTask { try ports.allocate(3) } }
            return try await group.reduce(into: []) { $0 += $1 }
        }
        #expect(given.count == 30)
        #expect(Set(given).count == 30)
        #expect(Set(given).isDisjoint(with: named))
        #expect(given.allSatisfy(range.contains))
    }

    @Test("If a range has too few free ports, none is allocated and the error contains the range")
    func exhausted() throws {
        let range = try FreePort.range(of: 4)
        let ports = PortAllocator(range: range, reserved: [range.lowerBound, 1])
        let error = #expect(throws: NodeError.self) { try ports.allocate(4) }
        #expect(error == .portsExhausted(range: range, reserved: 1))
        #expect(error?.description.contains("\(range.lowerBound)-\(range.upperBound)") == true)
        #expect(try ports.allocate(3).count == 3)
        #expect(throws: NodeError.self) { try ports.allocate(1) }
    }

    @Test("The ports of a removed gateway wait for it, also after a restart, and others get them last")
    func kept() throws {
        let directory = try TemporaryDirectory("ports")
        let range = try FreePort.range(of: 3)
        let ports = PortAllocator(range: range, keptFile: directory.file("kept"))
        let first = try ports.allocate(2)
        for port in first { try ports.keep(port, for: "shop/front/orders") }
        #expect(try ports.kept(for: "shop/front/orders") == [], "they are still reserved")
        let restarted = PortAllocator(range: range, keptFile: directory.file("kept"))
        #expect(try restarted.kept(for: "shop/front/orders") == first.reversed())
        #expect(try restarted.kept(for: "shop/front/other") == [])
        #expect(try restarted.allocate(2) == [range.upperBound, first[0]])
        #expect(try restarted.kept(for: "shop/front/orders") == [first[1]])
    }

    @Test("A released port is reused last")
    func released() throws {
        let range = try FreePort.range(of: 4)
        let ports = PortAllocator(range: range)
        let first = try ports.allocate(1)
        ports.release(first)
        let others = try ports.allocate(3)
        #expect(!others.contains(first[0]))
        #expect(try ports.allocate(1) == first)
    }

    @Test(
        "The ports of deleted members are used only if no others are free, also after a restart"
    )
    func retired() throws {
        let directory = try TemporaryDirectory("ports")
        let range = try FreePort.range(of: 4)
        let ports = PortAllocator(range: range, file: directory.file("members/retired"))
        let first = try ports.allocate(2)
        let start = Timestamp(secondsSinceEpoch: 1_795_237_200)
        try ports.retire([first[1]], at: start)
        try ports.retire([first[0]], at: start + .seconds(60))
        let restarted = PortAllocator(range: range, file: directory.file("members/retired"))
        #expect(Set(try restarted.allocate(2)).isDisjoint(with: first))
        // The oldest comes first.
        #expect(try restarted.allocate(1) == [first[1]])
        let later = PortAllocator(range: range, file: directory.file("members/retired"))
        try later.forgetRetired(olderThan: .seconds(50), at: start + .seconds(100))
        #expect(try later.allocate(3).contains(first[1]))
        #expect(try later.allocate(1) == [first[0]])
    }

    @Test("A port on which another process listens is not allocated")
    func inUse() async throws {
        try await withRealEtcd { etcd in
            let port = etcd.members[0].clientPort
            let ports = PortAllocator(range: port...port)
            #expect(!ports.isFree(port))
            #expect(throws: NodeError.self) { try ports.allocate(1) }
        }
    }
}
