import Testing

@testable import Hosts

struct ForeignFlagsTests {
    @Test("Flags come from the command line, then from the environment; a configuration file replaces both")
    func sources() {
        let environment = ["ETCD_MAX_TXN_OPS=2000", "ETCD_MAX_REQUEST_BYTES=1", "PATH=/bin"]
        let line = [
            "/usr/bin/etcd", "--max-request-bytes", "10485760", "-name=a", "--enable-pprof", "--data-dir", "/d",
        ]
        let flags = ForeignFlags.flags(commandLine: line, environment: environment) { _ in nil }
        #expect(flags["max-request-bytes"] == "10485760" && flags["max-txn-ops"] == "2000" && flags["name"] == "a")
        #expect(flags["data-dir"] == "/d" && flags["enable-pprof"] == "true")
        let named = ["etcd", "--config-file=/e.yaml", "--max-txn-ops=7"]
        let text = "# own\nmax-txn-ops: 900 # why\nlisten-client-urls: \"http://10.0.0.1:2379\"\n"
        let file = ForeignFlags.flags(commandLine: named, environment: environment) {
            $0 == "/e.yaml" ? Array(text.utf8) : nil
        }
        #expect(ForeignFlags.flags(commandLine: named, environment: environment, file: { _ in nil }).isEmpty)
        #expect(file["max-txn-ops"] == "900" && file["max-request-bytes"] == nil)
        #expect(file["listen-client-urls"] == "http://10.0.0.1:2379")
    }

    @Test("Only flags on which clients rely count, and only if all members agree")
    func common() {
        let one = ["max-txn-ops": "5", "max-request-bytes": "9", "name": "a"]
        #expect(ForeignFlags.common(to: [one]) == ["max-txn-ops": "5", "max-request-bytes": "9"])
        #expect(ForeignFlags.common(to: [one, ["max-txn-ops": "5"]]) == ["max-txn-ops": "5"])
        #expect(ForeignFlags.common(to: []).isEmpty)
    }

    @Test("The published command lines of members count, unless one of them names a configuration file")
    func published() {
        let line = ["/usr/bin/etcd", "--max-request-bytes=9", "--name=a"]
        #expect(ForeignFlags.read(from: [line, line]) == ["max-request-bytes": "9"])
        #expect(ForeignFlags.read(from: [line, ["etcd"]]).isEmpty && ForeignFlags.read(from: []).isEmpty)
        #expect(ForeignFlags.read(from: [line, line + ["--config-file", "/e.yaml"]]).isEmpty)
    }
}
