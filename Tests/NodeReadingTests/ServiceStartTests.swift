import Diagnosis
import Testing

@testable import NodeReading

struct ServiceStartTests {
    private static let direct = "Type=notify\nExecStart={ path=/usr/bin/etcd ; argv[]=/usr/bin/etcd }\n"
    private static let wrapped = "Type=notify\nExecStart={ path=/bin/sh ; argv[]=/bin/sh -c /usr/bin/etcd }\n"

    static let units: [(String, ServiceStart?)] = [
        ("Type=simple\nTimeoutStartUSec=1min 30s", nil),
        (
            direct + "NotifyAccess=main\nTimeoutStartUSec=1min 30s\nSubState=running\nMainPID=7",
            .init(timeout: "1min 30s")
        ),
        (wrapped + "NotifyAccess=all\nTimeoutStartUSec=infinity", .init(timeout: nil)),
        (
            wrapped + "NotifyAccess=main\nTimeoutStartUSec=20s\nSubState=start\nMainPID=7",
            .init(timeout: "20s", listensToWrapper: true, awaitedProcess: 7)
        ),
    ]

    @Test("systemd shows how long it waits for a notice, and from which process", arguments: units)
    func reading(shown: String, expected: ServiceStart?) {
        #expect(ServiceStart(of: "etcd.service", asking: Systemd { _ in shown }) == expected)
    }
}
