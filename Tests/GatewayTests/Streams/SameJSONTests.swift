import Model
import TestSupport
import Testing

/// Two equal clusters get the same generated requests of the JSON API, one directly and one through a gateway.
@Suite(.serialized) struct SameJSONTests {
    @Test(arguments: Soak.isLong ? RealEtcd.availableReleases : Array(RealEtcd.availableReleases.suffix(1)))
    func statusBodyAndFramingAreThoseOfEtcd(version: RealEtcd.Version) async throws {
        let flags = ["--bcrypt-cost", "4"]
        try await withRealEtcd(version: version, extraArguments: flags) { direct in
            try await withRealEtcd(version: version, extraArguments: flags) { etcd in
                try await TestGateway.with(etcd) {
                    ($0.cluster.probeUser, $0.cluster.probePassword) = ("root", "secret")
                } _: { gateway in
                    let port = try #require(direct.endpoints[0].split(separator: ":").last)
                    let counts = ["\(TestSeed.of("JSON requests"))", "\(Soak.rounds(600, long: 6000))"]
                    let client = try await Program(
                        Program.python("json_calls.py", counts + [String(port), "\(gateway.port)"]))
                    #expect(try await client.end() == 0, "\(client.errors)")
                    #expect(client.lines.count == 1, "\(client.lines.prefix(20).joined(separator: "\n"))")
                    for status in [200, 400, 401, 403, 404] {
                        #expect(client.lines.last?.contains("\"\(status)\":") == true)
                    }
                }
            }
        }
    }
}
