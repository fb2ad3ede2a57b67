import Model
import TestSupport
import Testing

@testable import Controller
@testable import Services

/// How the controller reads keys without disturbing a cluster.
struct KeyPlacesTests {
    @Test("Reported prefixes and namespaces limit the ranges of a first page")
    func fences() {
        var report = KeyspaceReport()
        report.prefixes = ["/registry/events/", "", "/odd\\xff/"].map { prefix($0) }
        report.namespaces = ["/registry/pods/default/", "/registry/pods/kube-system/"].map { prefix($0) }
        let fences = KeyPlaces.fences(from: report, below: Array("/registry/events/".utf8))
        let names = Set(fences.map { String(decoding: $0, as: UTF8.self) })
        #expect(
            names == [
                "/registry/events/", "/registry/pods/default/", "/registry/pods/kube-system/",
                "/registry/events/default/", "/registry/events/kube-system/",
            ])
    }

    private func prefix(_ name: String) -> KeyspacePrefix {
        var prefix = KeyspacePrefix()
        prefix.prefix = name
        return prefix
    }
}
