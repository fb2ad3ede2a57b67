import Testing

@testable import Hosts

struct InterfaceAddressTests {
    private static let machine: [InterfaceAddress] = [
        InterfaceAddress(interface: "lo", address: 0x7F00_0001, mask: 0xFF00_0000),
        InterfaceAddress(interface: "eth0", address: 0xC0A8_0102, mask: 0xFFFF_FF00),
        InterfaceAddress(interface: "eth1", address: 0x0A09_0004, mask: 0xFFFF_FF00),
        InterfaceAddress(interface: "eth1", address: 0x0A09_0005, mask: 0xFFFF_FF00),
    ]

    @Test(
        "Connections come from the first address of a network, and on loopback only from there",
        arguments: [
            ("10.9.0.5", ["10.9.0.4", "192.168.1.2"]), ("192.168.1.2", ["192.168.1.2", "10.9.0.4"]),
            ("127.0.0.1", ["127.0.0.1"]), ("127.0.0.7", ["127.0.0.1"]),
        ])
    func sources(own: String, expected: [String]) {
        #expect(InterfaceAddress.sources(for: own, among: Self.machine) == expected)
    }

    @Test("This machine has its loopback address")
    func reading() {
        #expect(InterfaceAddress.all.contains { $0.text == "127.0.0.1" && $0.mask == 0xFF00_0000 })
    }
}
