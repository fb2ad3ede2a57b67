import Glibc
import Model
import Observers
import Store
import Synchronization
import TestSupport
import Testing
import Transport

@testable import Controller
@testable import Services

/// The metrics and profiles of members, and the profiles that the controller keeps.
@Suite(.timeLimit(.minutes(10)))
struct MemberPageTests {
    private static let start: Timestamp = Timestamp(secondsSinceEpoch: 1_795_237_200)

    @Test("A member keeps its first and its newest profiles, within the age and the size for all")
    func limits() {
        func profile(_ days: Int64, _ folder: String = "a", size: Int = 1) -> KeptProfile {
            KeptProfile(folder: folder, time: Self.start + .seconds(days * 86400), series: "m-heap", size: size)
        }
        let series = (0..<6).map { profile($0) }
        #expect(KeptProfile.surplus(of: series + [profile(1, "b")], at: series[5].time) == [series[1], series[2]])
        #expect(KeptProfile.surplus(of: [series[0], series[5]], at: profile(31).time) == [series[0]])
        let large = ["a", "b", "c"].enumerated().map { profile(Int64($0), $1, size: 100 << 20) }
        #expect(KeptProfile.surplus(of: large, at: large[2].time) == [large[0]])
        #expect(KeptProfile(name: series[0].name, in: "a") == profile(0, size: 0))
        #expect(KeptProfile(name: "draft", in: "a") == nil)
    }

    @Test("The files of members have distinct names without a path")
    func names() {
        let members = ["orders-1", "../x", ".._x", "..", "", "http://a:1", String(repeating: "键", count: 300)]
        let names = members.map { MemberPageSource.fileName(of: $0) }
        #expect(names[0] == "orders-1" && Set(names).count == members.count)
        #expect(names.allSatisfy { !$0.contains("/") && !$0.hasPrefix(".") && (1...57).contains($0.utf8.count) })
    }

    @Test("No page comes from a server that is not the member")
    func stranger() async throws {
        let paths = Mutex<Set<String>>([])
        let server = try HTTPServer(options: HTTPServerOptions()) { request in
            paths.withLock { _ = $0.insert(request.rawPath) }
            return .text("private_figure 1\n")
        }
        let running = Task { await server.run() }
        defer { running.cancel() }
        try await ControllerParts.run { parts in
            let url = "http://127.0.0.1:\(server.port)"
            var cluster = try await parts.importCluster("orders", at: [url]) { $0.spec.metricsURLs = [url] }
            cluster.status.members = [("known", "a1"), ("new", "")].map { name, id in
                var member = MemberStatus()
                (member.name, member.id, member.endpoint) = (name, id, url)
                return member
            }
            try await parts.store.updateStatus(cluster)
            for (name, cause) in [
                ("known", "its metrics lack"), ("new", "has not answered yet"), (url, "has no member"),
            ] {
                for page in [MemberPageQuery.Page.metrics(member: name), .profile(.heap, member: name)] {
                    let answer = await parts.services.pages.answer(MemberPageQuery(page, of: "orders", in: "default"))
                    #expect("\(answer)".contains(cause) && !"\(answer)".contains("private"), "\(answer)")
                }
            }
            #expect(paths.withLock(\.self) == ["/metrics"])
        }
    }

    @Test("The profiles of a member with a leak are kept once, and go with their cluster")
    func leak() async throws {
        try await withRealEtcd(members: 2, extraArguments: ["--enable-pprof"]) { etcd in
            // Each connection holds a goroutine.
            let sockets = try (0..<400).map { _ in try Self.connect(to: etcd.members[1].clientPort) }
            defer { for socket in sockets { close(socket) } }
            try await ControllerParts.run(loops: ControllerLoops.Options()) { parts in
                let cluster = try await parts.importCluster("orders", at: etcd.endpoints) { cluster in
                    var skew = CheckSettings()
                    skew.limits = ["factor": 2, "goroutines": 300]
                    cluster.spec.inspections.checkup.checks = ["skew": skew]
                    cluster.spec.inspections.checkup.interval = .seconds(10)
                }
                let (shelf, member) = (parts.services.profiles, etcd.members[1].name)
                let names = try await eventually("two profiles are kept", timeout: .seconds(90)) { () -> [String]? in
                    let names = try await shelf.names(of: cluster)
                    return names.count >= 2 ? names : nil
                }
                #expect(Set(names.map { $0.dropFirst(17) }) == ["\(member)-goroutine.pb.gz", "\(member)-heap.pb.gz"])
                #expect(try await shelf.profile(named: names[0], of: cluster)?.starts(with: [0x1F, 0x8B]) == true)
                #expect(try await shelf.profile(named: "./" + names[0], of: cluster) == nil)
                #expect(try await !shelf.isDue(.heap, of: member, in: cluster, at: .now))
                #expect(try await shelf.isDue(.heap, of: member, in: cluster, at: .now + .seconds(7 * 3600)))

                // A cluster that had the same name before.
                var former = cluster
                former.metadata.uid = "former"
                try await shelf.keep([1], as: .heap, of: member, in: former, at: .now)
                try await shelf.sweep(by: parts.store, at: .now)
                #expect(try await shelf.names(of: former) == [])
                #expect(try await shelf.names(of: cluster) == names)
            }
        }
    }

    private static func connect(to port: Int) throws -> Int32 {
        let descriptor = socket(AF_INET, Int32(SOCK_STREAM.rawValue | SOCK_CLOEXEC.rawValue), 0)
        var address = sockaddr_in()
        (address.sin_family, address.sin_port) = (sa_family_t(AF_INET), UInt16(port).bigEndian)
        address.sin_addr.s_addr = inet_addr("127.0.0.1")
        let result = withUnsafePointer(to: address) { pointer in
            pointer.withMemoryRebound(to: sockaddr.self, capacity: 1) {
                Glibc.connect(descriptor, $0, socklen_t(MemoryLayout<sockaddr_in>.size))
            }
        }
        guard result == 0 else { throw TestSupportError("no connection to port \(port): error \(errno)") }
        return descriptor
    }
}
