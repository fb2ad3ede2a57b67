import TestSupport
import Testing

/// The tables and the judge of `FeatureTests`.
struct FeatureTableTests {
    private static let all = FeatureCase.all([.v3_4, .v3_5_16, .v3_5_30])

    @Test("In every run, each value of each dimension meets TLS and users together")
    func fixed() {
        let wanted = Set(Self.all.flatMap(\.pairs).filter { $0.contains("both") })
        #expect(wanted.subtracting(FeatureCase.fixed.flatMap(\.pairs)).isEmpty)
        #expect(FeatureCase.fixed.allSatisfy(Self.all.contains))
    }

    @Test("The soak has all pairs in few cases")
    func soak() {
        let cases = FeatureCase.allPairs(of: Self.all)
        #expect(Set(cases.flatMap(\.pairs)) == Set(Self.all.flatMap(\.pairs)))
        #expect(cases.count < 90)
    }

    @Test("A run on one version has each operation once")
    func oneVersion() {
        let cases = FeatureCase.eachOperation(with: [.v3_5_16])
        #expect(cases.map(\.operation) == FeatureCase.Operation.allCases && cases.allSatisfy { $0.etcd == .v3_5_16 })
    }

    @Test("A history that etcd must never show is a violation")
    func violations() {
        for (lines, violation) in [
            ("write b 3;event b 3;read 3;lease 60;from 900;event c 900", nil),
            ("write a 2", "a write got the revision 2 after 2"),
            ("read 1", "a read got the revision 1 after 2"),
            ("event c 4", "the watch got the revision 4 after 2"),
            ("event a 2", "the watch got the revision 2 after 2"),
            ("write b 3;event c 3", "the watch got another key than b for the revision 3"),
            ("lease 0", "the lease is gone"),
        ] as [(String, String?)] {
            let history = ClientHistory("from 2;write a 2;event a 2;\(lines);read".replacing(";", with: "\n"))
            #expect(history.violations == [violation].compactMap(\.self), "\(lines)")
        }
    }
}
