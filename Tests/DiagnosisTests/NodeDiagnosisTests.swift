import Etcd
import Inspectors
import Model
import Testing

@testable import Diagnosis

/// The node `a` at 10.0.0.1 runs etcd as a service, with the members `b` and `c`; each test spoils something.
struct NodeDiagnosisTests {
    private struct Node {
        static let cluster = ClusterID(7)
        static let now = Timestamp(secondsSinceEpoch: 1_800_000_000)
        static let members = ["a", "b", "c"].enumerated().map { index, name in
            EtcdMember(
                id: MemberID(UInt64(0xa + index)), name: name, peerURLs: ["http://10.0.0.\(index + 1):2380"],
                clientURLs: ["http://10.0.0.\(index + 1):2379"])
        }

        var facts = NodeFacts(own: members[0])
        var wishes = NodeWishes()
        var machine = MachineFacts(time: now, dataDirectory: "/data")

        init() {
            facts.disk = .init(
                identity: RaftIdentity(member: 0xa, cluster: Self.cluster), members: Self.members, revision: 100,
                isWhole: true)
            facts.sightings = Self.members.map {
                PeerSighting(
                    member: $0, cluster: Self.cluster, members: Self.members, revision: 100,
                    servingURL: $0.clientURLs[0])
            }
            machine.starter = .service("etcd.service")
            machine.settingsFiles = ["/etc/etcd.env"]
            for flag in ["listen-peer-urls", "initial-advertise-peer-urls"] {
                machine.flags[flag] = "http://10.0.0.1:2380"
            }
            for flag in ["listen-client-urls", "advertise-client-urls"] { machine.flags[flag] = "http://10.0.0.1:2379" }
            machine.addresses = ["127.0.0.1", "10.0.0.1"]
            machine.process = .init(id: 40)
            machine.volumes = [.init(directory: "/data", mountPoint: "/", available: .gibibytes(9))]
        }

        mutating func silence(_ indices: Int...) {
            for index in indices { facts.sightings[index] = PeerSighting(member: Self.members[index]) }
        }

        mutating func end(_ reason: ExitReason = .terminated, _ line: String = "received signal") {
            silence(0)
            machine.process = nil
            machine.lastWords = .init(command: "journalctl")
            machine.lastWords?.reason = reason
            machine.lastWords?.lines = [line]
        }

        mutating func loseQuorum() {
            silence(1, 2)
            facts.sightings[0].servingURL = nil
        }

        mutating func list(_ change: (inout [EtcdMember]) -> Void) {
            for index in facts.sightings.indices where facts.sightings[index].cluster != nil {
                change(&facts.sightings[index].members)
            }
        }

        mutating func certificate(from start: Int64, to end: Int64) {
            var file = MachineFacts.CertificateFile("/pki/peer.crt", .peer)
            file.validity = (Self.now + .seconds(start))...(Self.now + .seconds(end))
            machine.certificates = [file]
        }
    }

    private func diagnosis(_ spoil: (inout Node) -> Void) -> NodeDiagnosis {
        var node = Node()
        spoil(&node)
        return NodeDiagnosis(
            node.facts, node.machine, .init(recover: "recover", recoverElsewhere: "recover", namesUser: false),
            wishes: node.wishes)
    }

    /// Each cause as `CODE treatment: commands`.
    private func causes(_ spoil: (inout Node) -> Void) -> [String] {
        diagnosis(spoil).causes.map { cause in
            let commands = cause.finding.remedySteps.commands.map(\.line).filter { !$0.contains("daemon-reload") }
            return "\(cause.finding.code.rawValue) \("\(cause.treatment)".prefix(while: \.isLetter)): "
                + commands.joined(separator: "; ")
        }
    }

    private let start = "systemctl start --no-block etcd.service"

    @Test("Only a member that was seen to serve is healthy")
    func verdicts() {
        #expect(diagnosis { _ in }.judgement.verdict == .healthy)
        #expect(causes { _ in } == [])
        #expect(diagnosis { $0.end() }.judgement.verdict == .degraded)
        #expect(diagnosis { $0.silence(0) }.judgement.verdict == .degraded)
        #expect(diagnosis { $0.silence(1, 2) }.findings.map(\.members) == [["b", "c"]])
        #expect(causes { $0.end() } == ["MemberStopped repair: \(start); lodestone check"])
    }

    @Test("A single member that serves gets no repair for the calls of strangers, so its remedy is advice")
    func strangers() {
        let found = causes {
            $0.facts.sightings.removeLast(2)
            $0.facts.disk.members.removeLast(2)
            $0.list { $0.removeLast(2) }
            $0.machine.lastWords = .init(command: "journalctl")
            $0.machine.lastWords?.warnings = ["request cluster ID mismatch"]
        }
        #expect(found == ["MemberOfOtherCluster advice: lodestone check; recover --join URL"])
    }

    @Test("Data that exists only in a container stops a repair, and no remedy restarts etcd")
    func misplacedPaths() {
        func pod(_ node: inout Node, _ flag: String, _ flaw: MisplacedPath.Flaw) {
            node.machine.starter = .staticPod(manifest: "/etcd.yaml", isParked: false)
            node.machine.misplaced = [MisplacedPath(flag, "/data", flaw)]
        }
        let outside = diagnosis {
            pod(&$0, "data-dir", .notOnNode(by: nil))
            $0.machine.process?.otherDatabase = "/data/member/snap/db"
        }
        #expect(outside.obstacles == outside.findings && outside.findings.map(\.code.rawValue) == ["PathNotShared"])
        #expect(outside.findings.allSatisfy { $0.severity == .critical && !$0.remedy.contains("kill") })
        #expect(causes { pod(&$0, "cert-file", .notOnNode(by: nil)) } == [])
        let stopped = diagnosis {
            $0.end()
            pod(&$0, "cert-file", .notOnNode(by: nil))
        }
        #expect(stopped.obstacles.map(\.code.rawValue) == ["PathNotShared"])
        let readOnly = diagnosis { pod(&$0, "wal-dir", .readOnly(by: "the volume a")) }
        #expect(readOnly.dangers.map(\.code.rawValue) == ["PathNotShared"])
    }

    @Test("A full disk is an obstacle only if etcd cannot start on it")
    func space() {
        let measure = "du --one-file-system --max-depth=2 --human-readable /"
        func full(_ node: inout Node, _ free: Int64) { node.machine.volumes[0].available = .mebibytes(free) }
        #expect(causes { full(&$0, 30) } == ["NodeDiskFull advice: \(measure)"])
        #expect(
            causes {
                $0.end(); full(&$0, 0)
            } == ["NodeDiskFull obstacle: \(measure); \(start)"])
        #expect(
            diagnosis {
                $0.end(.diskFull); full(&$0, 30)
            }.obstacles.map(\.code) == [.nodeDiskFull])
        #expect(
            diagnosis {
                $0.end(); $0.machine.volumes[0].hasFreeInodes = false
            }.obstacles.count == 1)
        let tight = diagnosis {
            $0.end(); full(&$0, 30)
        }
        #expect(tight.obstacles == [] && tight.room.map { $0.free < $0.overhead } == true)
        #expect(diagnosis { $0.end(.diskFull) }.findings.map(\.code) == [.memberStopped])
    }

    @Test("A start that systemd ends is no damage, and its timeout counts only where a quorum is possible")
    func startTimeout() {
        func timedOut(_ node: inout Node) {
            node.end()
            node.machine.serviceStart = ServiceStart(timeout: "1min 30s")
            node.machine.lastWords?.starterLines = ["etcd.service: start operation timed out. Terminating."]
        }
        #expect(causes(timedOut) == ["StartNotConfirmed repair: \(start); lodestone check"])
        let again = diagnosis {
            timedOut(&$0)
            $0.facts.hasFailedToStart = true
        }
        #expect(again.obstacles.map(\.code) == [.startNotConfirmed] && !again.needsNewData)
        let alone = diagnosis {
            timedOut(&$0)
            $0.silence(1, 2)
        }
        #expect(alone.findings.map(\.code) == [.memberStopped])
    }

    @Test(
        "A member that serves is not healthy while systemd waits for the notice of its shell",
        arguments: [(39, true, true), (40, true, false), (nil, true, false), (39, false, false)] as [(Int?, Bool, Bool)]
    )
    func startNotice(awaited: Int?, listensToWrapper: Bool, isFound: Bool) {
        let found = diagnosis {
            $0.machine.serviceStart = ServiceStart(
                timeout: "1min 30s", listensToWrapper: listensToWrapper, awaitedProcess: awaited)
        }
        #expect(found.findings.map(\.code) == (isFound ? [.startNotConfirmed] : []))
    }

    @Test("The limit of starts does not hide why systemd cannot start etcd")
    func startLimit() {
        let found = diagnosis {
            $0.end()
            $0.machine.lastWords?.starterLines = [
                "code=exited, status=200/CHDIR", "Start request repeated too quickly.",
            ]
        }
        #expect(found.findings.map { $0.remedy.contains("WorkingDirectory=") } == [true])
    }

    @Test("A node without data names what keeps new data away, or where its data is, before the loss")
    func causesBesideLostData() {
        func erased(_ spoil: (inout Node) -> Void) -> [String] {
            diagnosis {
                $0.end()
                $0.facts.disk = .init()
                spoil(&$0)
            }.findings.map(\.code.rawValue)
        }
        let foreign = erased {
            $0.silence(1, 2)
            for index in 1...2 { $0.facts.sightings[index].hasUntrustedPeerPort = true }
        }
        #expect(foreign == ["CertificateUnfit", "MemberDataLost"])
        let beside = erased {
            $0.silence(1, 2)
            $0.machine.otherData = ["/data.old": 100]
        }
        #expect(beside == ["DataDirectoryDiffers", "MemberDataLost"])
        #expect(erased { $0.machine.otherData = ["/data.old": 100] } == ["MemberDataLost", "DataDirectoryDiffers"])
    }

    @Test(
        "A log directory that is a mount point is an obstacle only for a new log",
        arguments: [("/log/", false, true), ("/log/wal", false, false), ("/log", true, false)])
    func mountedLog(directory: String, isWhole: Bool, isObstacle: Bool) {
        let found = diagnosis {
            $0.end()
            $0.facts.disk.isWhole = isWhole
            $0.machine.volumes.append(.init(directory: directory, mountPoint: "/log", available: .gibibytes(9)))
        }
        #expect(found.obstacles.map(\.code) == (isObstacle ? [.nodeDiskUnusable] : []))
    }

    @Test("An unmounted disk is not lost data")
    func mount() {
        let found = causes {
            $0.end(); $0.facts.disk = .init(); $0.machine.lacks = [.mount("/data")]
        }
        #expect(found == ["NodeDiskUnusable obstacle: mount /data; recover"])
    }

    @Test(
        "A port is taken only at an address of the member",
        arguments: [("0.0.0.0", true), ("10.0.0.1", true), ("127.0.0.1", false)])
    func port(address: String, isTaken: Bool) {
        var listener = MachineFacts.Listener(address: address, port: 2380)
        listener.process = 77
        let found = causes {
            $0.end(.portInUse); $0.machine.listeners = [listener]
        }
        #expect((found == ["PortTaken obstacle: kill 77; \(start)"]) == isTaken)
    }

    @Test("A lost address leads to the present one, and a name on loopback is harmless")
    func addresses() {
        let moved = causes {
            $0.end(.unexplained); $0.machine.addresses = ["127.0.0.1", "10.0.5.1"]
        }
        #expect(moved == ["AddressGone obstacle: \(start); recover --address 10.0.5.1"])
        let debian = diagnosis {
            $0.machine.flags["advertise-client-urls"] = "http://a:2379"
            $0.machine.resolved = ["a": ["127.0.1.1"]]
            $0.facts.sightings[0].isOnlyLocal = true
        }
        #expect(debian.findings.map(\.code) == [.nameResolvesWrongly] && debian.judgement.verdict == .healthy)
    }

    @Test(
        "Certificates that have ended or not begun are distinguished",
        arguments: [(-90, -10, "expired at"), (10, 90, "valid only from")] as [(Int64, Int64, String)])
    func certificates(from start: Int64, to end: Int64, words: String) {
        let found = diagnosis {
            $0.facts.sightings[0] = PeerSighting(member: Node.members[0], distrust: "TLS")
            $0.certificate(from: start, to: end)
        }
        #expect(found.findings.count == 1 && found.obstacles.first?.message.contains(words) == true)
        #expect(causes { $0.certificate(from: -10, to: 10) } == [])
    }

    @Test("A member that cannot be asked, or cannot be reached, is not called down")
    func unknown() {
        let unasked = diagnosis {
            $0.facts.sightings[0] = PeerSighting(member: Node.members[0], distrust: "unknown CA")
        }
        #expect(
            unasked.findings.map(\.message) == ["etcd runs and may serve, but this command cannot ask it: unknown CA"])
        #expect(causes { $0.loseQuorum() } == ["QuorumLost repair: lodestone check; recover --gone b,c"])
        #expect(
            causes {
                $0.loseQuorum(); $0.facts.sightings[1].distrust = "expired"
            } == ["QuorumLost repair: lodestone check"])
        #expect(diagnosis { $0.facts.sightings[0].refusedLogin = "failed" }.findings.map(\.code) == [.accessRefused])
    }

    @Test("An unknown cause quotes etcd, and replaces no whole data unasked")
    func quoted() {
        let first = diagnosis { $0.end(.unexplained, "something new") }
        #expect(
            first.findings.map(\.message) == [
                #"Lodestone does not know why etcd ends; etcd has ended with "something new""#
            ])
        #expect(first.obstacles == [])
        #expect(
            diagnosis {
                $0.end(.unexplained); $0.facts.hasFailedToStart = true
            }.obstacles.count == 1)
        #expect(diagnosis { $0.end(.invalidFlag) }.obstacles.map(\.code) == [.memberEnds])
        #expect(diagnosis { $0.facts.sightings[0].servingURL = nil }.obstacles.map(\.code) == [.memberWithoutQuorum])
    }

    @Test("After a failed start, only known damage leads to new data", arguments: ExitReason.allCases)
    func failedStart(reason: ExitReason) {
        let found = diagnosis {
            $0.end(reason)
            $0.facts.hasFailedToStart = true
        }
        #expect(found.needsNewData == (reason.origin == .data || reason == .removedFromCluster))
        #expect(found.obstacles.map(\.code) == (found.needsNewData ? [] : [.memberEnds]))
    }

    @Test("A founder whose name is not in --initial-cluster has lost no data", arguments: [true, false])
    func wrongName(othersServe: Bool) {
        let found = diagnosis {
            $0.end(.notInInitialCluster)
            $0.facts.own.id = .noMember
            $0.facts.disk = .init()
            $0.list { $0[0].clientURLs = [] }
            if !othersServe { $0.silence(1, 2) }
        }
        #expect(found.findings.map(\.code) == [othersServe ? .memberNeverStarted : .memberEnds])
    }

    @Test("A failed start without a log proves no damage")
    func failedInSilence() {
        let found = diagnosis {
            $0.end()
            $0.machine.lastWords = nil
            $0.facts.hasFailedToStart = true
        }
        #expect(found.obstacles.map(\.code) == [.memberEnds])
    }

    @Test("A version that refuses the data stops a repair", arguments: [ExitReason.v2Keys, .v2Requests, .oldLog])
    func refusedVersion(reason: ExitReason) throws {
        let remedy = try #require(diagnosis { $0.end(reason) }.obstacles.first).remedySteps.description
        #expect(remedy.contains("former version") && remedy.contains("--snapshot-count=1"))
    }

    @Test("The moment between two failures is no running etcd")
    func crashLoop() {
        let found = diagnosis {
            $0.end(.logCorrupt)
            $0.machine.process = .init(id: 41)
            $0.machine.process?.age = .seconds(1)
        }
        #expect(found.findings.map(\.code) == [.memberDataLost] && found.needsNewData)
    }

    @Test("No remedy starts etcd on an empty directory, or with --force-new-cluster")
    func harmfulStart() {
        #expect(
            causes {
                $0.end(); $0.facts.disk = .init()
            } == ["MemberDataLost newData: recover"])
        func force(_ node: inout Node) { node.machine.flags["force-new-cluster"] = "true" }
        #expect(
            causes {
                $0.end(); force(&$0)
            } == ["FlagsDangerous cure: recover", "MemberStopped repair: recover; lodestone check"])
        #expect(diagnosis(force).cures == [.setFlags(["force-new-cluster": "false"], restarts: false)])
        let pod = diagnosis {
            force(&$0)
            $0.machine.starter = .staticPod(manifest: "etcd.yaml", isParked: false)
            $0.silence(2)
        }
        #expect(pod.cures == [] && pod.findings.first?.severity == .critical)
    }

    @Test("A stale peer URL is changed, unless it works")
    func peerURL() {
        func stale(_ node: inout Node) { node.list { $0[0].peerURLs = ["http://localhost:2380"] } }
        #expect(diagnosis(stale).cures == [.updatePeerURLs(of: 0xa, to: ["http://10.0.0.1:2380"])])
        #expect(
            diagnosis {
                stale(&$0); $0.loseQuorum()
            }.cures == [])
        for flag in [nil, "http://localhost:2380"] {
            let forgotten = diagnosis {
                $0.machine.flags["listen-peer-urls"] = nil
                $0.machine.flags["initial-advertise-peer-urls"] = flag
            }
            #expect(forgotten.findings.map(\.code) == [.peerURLStale] && forgotten.cures == [])
        }
        let behindNAT = causes {
            $0.list { $0[0].peerURLs = ["http://192.0.2.1:2380"] }
            $0.facts.sightings[0].isAtListedPeerURL = true
        }
        #expect(behindNAT == [])
    }

    @Test("Removed members, other clusters and learners are distinguished")
    func membership() {
        #expect(
            causes {
                $0.end(); $0.list { $0.removeFirst() }
            } == ["MemberRemoved newData: recover"])
        let alone = causes {
            $0.facts.sightings[0].cluster = 8
            $0.facts.sightings[0].members = [Node.members[0]]
        }
        #expect(alone == ["MemberOfOtherCluster repair: recover"])
        #expect(diagnosis { $0.facts.sightings[2].cluster = 8 }.findings.map(\.members) == [["c"]])
        let learner = causes {
            $0.list { $0[0].isLearner = true }
            $0.facts.sightings[0].servingURL = nil
        }
        #expect(learner == ["LearnerNotPromoted repair: recover"])
        #expect(diagnosis { $0.list { $0[2].isLearner = true } }.findings.map(\.members) == [["c"]])
    }

    @Test("A member that never started is removed only on request, with a quorum, and with a user if etcd has some")
    func neverStarted() {
        let added = EtcdMember(id: 0xd, peerURLs: ["http://10.0.0.4:2380"])
        func add(_ node: inout Node) { node.list { $0.append(added) } }
        #expect(causes(add) == ["MemberNeverStarted advice: recover; recover --gone d"])
        #expect(
            diagnosis {
                add(&$0); $0.wishes.gone = ["d"]
            }.cures == [.remove([added])])
        #expect(
            diagnosis {
                add(&$0); $0.wishes.gone = ["d"]; $0.loseQuorum()
            }.cures == [])
        #expect(
            causes {
                add(&$0); $0.facts.sightings[0].demandsUser = true
            }[0].hasSuffix("--user root --password-file FILE"))
        let besideSilent = causes {
            add(&$0)
            $0.silence(2)
            $0.facts.sightings.append(PeerSighting(member: added))
            for index in 0...1 { $0.facts.sightings[index].servingURL = nil }
        }
        #expect(
            besideSilent == ["QuorumLost repair: lodestone check; recover --gone c,d", "MemberNeverStarted advice: "])
    }

    @Test("Members that only the database remembers are removed where etcd lists them")
    func leftovers() {
        let former = EtcdMember(id: 0xf, name: "b", peerURLs: Node.members[1].peerURLs)
        #expect(causes { $0.facts.disk.leftovers = [former] } == ["MembersLeftOver advice: "])
        #expect(
            diagnosis {
                $0.facts.disk.leftovers = [former]; $0.list { $0.append(former) }
            }.cures == [.remove([former])])
    }

    @Test("Only live keys raise the quota, and only while all members serve")
    func quota() {
        func fill(_ node: inout Node, live: Int64) {
            node.machine.databaseUse = .init(
                quota: .mebibytes(100), fileSize: .mebibytes(100), liveSize: .mebibytes(live),
                largestPrefix: "/registry/events/", largestShare: 99)
        }
        #expect(diagnosis { fill(&$0, live: 95) }.cures == [.raiseQuota(.mebibytes(200))])
        #expect(
            causes {
                fill(&$0, live: 95); $0.silence(2)
            } == ["QuotaFilledByKeys advice: recover", "MemberUnreachable advice: lodestone check"])
        #expect(causes { fill(&$0, live: 20) } == [])
    }

    @Test("Data that a running etcd does not use, a foreign lock and an alarm are not healthy")
    func hidden() {
        for database in ["/data/member/snap/db", "/former/member/snap/db"] {
            #expect(
                diagnosis { $0.machine.process?.otherDatabase = database }.obstacles.map(\.code) == [
                    .dataDirectoryDiffers
                ])
        }
        #expect(
            causes {
                $0.silence(0); $0.machine.lockHolder = (77, "flock")
            } == ["FilesNotAccessible obstacle: kill 77"])
        #expect(diagnosis { $0.facts.sightings[0].alarms = ["NOSPACE"] }.findings.map(\.code) == [.alarmNoSpace])
    }

    @Test("After a change of the scheme on all members, the remedy goes back, and calls no member lost")
    func scheme() {
        let found = diagnosis {
            $0.loseQuorum()
            for flag in ["listen-peer-urls", "initial-advertise-peer-urls"] {
                $0.machine.flags[flag] = "https://10.0.0.1:2380"
            }
        }
        #expect(found.findings.map(\.code) == [.peerURLStale])
        #expect(found.findings.first?.remedy.contains("back to those of the list, here http://10.0.0.1:2380") == true)
    }

    @Test("A limit of open files, a proxy and another authority are named where a quorum seems lost")
    func behindSilence() {
        let limited = diagnosis {
            $0.loseQuorum(); $0.machine.process?.reachedFileLimit = 256
        }
        #expect(limited.obstacles.map(\.code) == [.openFilesExhausted])
        let proxied = diagnosis {
            for index in 0...2 { $0.facts.sightings[index].servingURL = nil }
            $0.machine.process?.proxyVariable = "HTTP_PROXY"
        }
        #expect(proxied.findings.first?.remedy.contains("NO_PROXY") == true)
        let foreign = diagnosis {
            $0.loseQuorum()
            for index in 1...2 { $0.facts.sightings[index].hasUntrustedPeerPort = true }
        }
        #expect(foreign.findings.map(\.code) == [.certificateUnfit])
    }

    @Test("No cure restarts an etcd that would not return with its data")
    func noRestart() {
        func force(_ node: inout Node) {
            node.machine.flags["force-new-cluster"] = "true"
            node.machine.starter = .staticPod(manifest: "etcd.yaml", isParked: false)
        }
        #expect(diagnosis(force).cures == [.setFlags(["force-new-cluster": "false"], restarts: true)])
        #expect(
            diagnosis {
                force(&$0); $0.facts.disk.isDeleted = true
            }.cures == [])
        let unfit = diagnosis {
            force(&$0); $0.machine.lacks = [.program("/bin/etcd")]
        }
        #expect(unfit.cures == [] && unfit.dangers.map(\.code) == [.serviceIncomplete])
    }

    @Test("A copy of a machine is not healthy because its original serves")
    func copy() {
        let unchanged = diagnosis {
            $0.machine.process = nil; $0.machine.addresses = ["10.0.0.9"]
        }
        #expect(
            unchanged.obstacles.map(\.code) == [.addressGone]
                && unchanged.judgement.message == "a was not seen to serve")
        #expect(
            diagnosis {
                $0.end(); $0.facts.original = Node.members[0]
            }.needsNewData)
    }

    @Test("The symptom of this member leads to its cause, and that of another keeps its remedy")
    func symptoms() {
        let found = diagnosis { $0.end() }
        let remedies = ["a", "b"].map {
            found.explaining(Finding(.memberUnreachable, .warning, members: [$0], "", remedy: "Own."), ownNames: ["a"])
                .remedy
        }
        #expect(remedies == ["Follow the remedy of this node's finding MemberStopped.", "Own."])
    }
}
