import Etcd
import Model
import Synchronization
import TestSupport
import Testing
import Transport

@testable import Archive

struct WatchLagTests {
    private let start = Timestamp(secondsSinceEpoch: 1000)

    @Test(
        "After revision 10 and reports every 5 seconds, revision 11 is late only if it was awaited for long",
        arguments: [
            ([10, 10], 9, 0), ([12], 1, 0), ([12], 3, 12), ([12, 20, 30], 1, 30), ([12, 10], 0, 12),
            ([nil], 1, 0), ([nil, nil], 1, 11), ([nil, 10], 3, 0), ([12, nil], 0, 12),
        ] as [([Int64?], Int, Int64)])
    func lateness(reports: [Int64?], secondsLater: Int, lateThrough: Int64) {
        var (lag, time) = (WatchLag(), start)
        for report in reports {
            time = time + .seconds(5)
            _ = lag.note(reported: report, received: 10, at: time)
        }
        #expect(lag.noteArrival(of: 11, at: time + .seconds(secondsLater)) == lateThrough)
    }

    @Test(
        "After a pause of the controller, revision 11 is late unless a member has shown that it came afterwards",
        arguments: [
            (5, 14, [], 0), (5, 16, [], 11), (5, 16, [12], 12), (5, 16, [nil], 11), (5, 16, [10], 0),
            (5, 14, [12], 0), (60, 16, [], 0), (nil, 99, [], 0),
        ] as [(Int?, Int, [Int64?], Int64)])
    func pause(interval: Int?, seconds: Int, reports: [Int64?], lateThrough: Int64) {
        var lag = WatchLag()
        lag.interval = interval.map { .seconds($0) }
        _ = lag.note(reported: 10, received: 10, at: start)
        for report in reports { _ = lag.note(reported: report, received: 10, at: start + .seconds(seconds)) }
        #expect(lag.noteArrival(of: 11, at: start + .seconds(seconds)) == lateThrough)
    }

    @Test("A member that is behind does not make the cluster seem idle, and a watch that has caught up is in time")
    func behind() {
        var lag = WatchLag()
        #expect([12, 10, nil].map { lag.note(reported: $0, received: 10, at: start) } == [12, 12, nil])
        #expect([11, 12, 13].map { lag.noteArrival(of: $0, at: start + .seconds(9)) } == [12, 12, 12])
    }

    @Test("A watch is stuck only while it brings nothing of what is awaited")
    func stuck() {
        var lag = WatchLag()
        #expect(!lag.isStuck(at: start + .seconds(99)) && !lag.isFlowing(at: start))
        _ = lag.note(reported: 20, received: 10, at: start)
        #expect([35, 45].map { lag.isStuck(at: start + .seconds($0)) } == [false, true])
        _ = lag.noteArrival(of: 11, at: start + .seconds(30))
        #expect([45, 75].map { lag.isStuck(at: start + .seconds($0)) } == [false, true])
        #expect([0, 31, 33].map { lag.isFlowing(at: start + .seconds($0)) } == [false, true, false])
    }

    @Test("A watch that brings nothing moves after a second, and each further move waits twice as long")
    func moves() {
        var lag = WatchLag()
        func moves(at seconds: [Int]) -> [Int] { seconds.filter { lag.takeMove(at: start + .seconds($0)) } }
        #expect(moves(at: [99]).isEmpty)
        _ = lag.note(reported: 20, received: 10, at: start)
        #expect(moves(at: Array(0...16)) == [1, 3, 7, 15])
        _ = lag.noteArrival(of: 11, at: start + .seconds(17))
        #expect(moves(at: [17, 18]) == [18])
        _ = lag.noteArrival(of: 20, at: start + .seconds(19))
        #expect(moves(at: [99]).isEmpty)
    }

    @Test("A watch stays at a member that sends a large revision, or reads one for it")
    func largeRevision() {
        var lag = WatchLag()
        _ = lag.note(reported: 20, received: 10, at: start)
        let late = start + .seconds(100)
        #expect(!lag.isStuck(at: late, quietFor: .seconds(2)) && lag.isStuck(at: late, quietFor: .seconds(50)))
        #expect(lag.isOverdue(at: late))
        let movesWhileReceiving = lag.takeMove(at: late, quietFor: .milliseconds(100))
        #expect(!movesWhileReceiving)
        let moves = (0...60).filter { lag.takeMove(at: start + .seconds($0), isConfirmed: true) }
        #expect(moves == [1, 17, 49])
    }

    @Test("A member that reaches no other one does not confirm that the cluster is idle")
    func cutOffMember() async throws {
        let engine = HTTPEngine()
        defer { engine.shutdown() }
        try await withRealEtcd(members: 2) { etcd in
            let client = EtcdClient(engine: engine, endpoint: try Endpoint(url: etcd.endpoints[0]))
            let header = try await client.put("a", "0").header
            let log = ChangeLog(of: orders, in: try DirectoryStorage(path: "\(etcd.scratchDirectory)/backups"))
            var options = ChangeLogRecorder.Options()
            options.interval = .milliseconds(100)
            let recorder = ChangeLogRecorder(
                log, of: EtcdEndpoints(client), clusterID: header.clusterID, options: options)
            try await withThrowingTaskGroup(of: Void.self) { group in
                let promised = Mutex(start)
                defer { group.cancelAll() }
                group.addTask {
                    try await recorder.run(after: header.revision) { update in promised.withLock { $0 = update.time } }
                }
                try await eventually("idle time is promised", timeout: .seconds(60)) {
                    promised.withLock { $0 > start }
                }
                etcd.pause(1)
                let cut = Timestamp.now
                try await Task.sleep(for: .seconds(4))
                #expect(promised.withLock { $0 } <= cut)
                etcd.resume(1)
                try await eventually("it is promised again", timeout: .seconds(60)) { promised.withLock { $0 > cut } }
            }
        }
    }

    @Test("The restart of a single member makes no change late")
    func restart() {
        var lag = WatchLag()
        _ = lag.note(reported: nil, received: 10, at: start)
        lag.noteConnection()
        #expect(lag.noteArrival(of: 11, at: start + .seconds(9)) == 0)
    }

    enum Recorder: CaseIterable { case stores, waitsForStorage, isReplaced }

    @Test(
        "A time at which the watched member hung does not restore an older state",
        arguments: Recorder.allCases)
    func hangingMember(while state: Recorder) async throws {
        let engine = HTTPEngine()
        defer { engine.shutdown() }
        try await withRealEtcd(members: 3) { etcd in
            let clients = try etcd.endpoints.map { EtcdClient(engine: engine, endpoint: try Endpoint(url: $0)) }
            let header = try await clients[0].put("a", "0").header
            let snapshot = "\(etcd.scratchDirectory)/base.db"
            try await etcd.etcdctl("snapshot", "save", snapshot, endpoint: 0)
            let log = ChangeLog(of: orders, in: try DirectoryStorage(path: "\(etcd.scratchDirectory)/backups"))
            var options = ChangeLogRecorder.Options()
            options.interval = .milliseconds(100)
            let (members, unstored) = (EtcdEndpoints(clients[0], [clients[1]]), UnstoredChanges())
            let hasBegun = Mutex(false)
            let hasResumed = Mutex(false)
            let awaitResumption: @Sendable () async throws -> Void = {
                try await eventually("the member resumes", timeout: .seconds(120)) { hasResumed.withLock { $0 } }
            }
            let recorder = ChangeLogRecorder(
                log, of: members, clusterID: header.clusterID, options: options, unstored: unstored,
                willStore: {
                    guard !hasBegun.withLock({ exchange(&$0, with: true) }) else { return }
                    if state == .waitsForStorage { try await awaitResumption() }
                    if state == .isReplaced { throw CancellationError() }
                })
            try await withThrowingTaskGroup(of: Void.self) { group in
                let stored = Mutex<Int64>(0)
                defer { group.cancelAll() }
                group.addTask {
                    try await ChangeFeed.with(members, after: header.revision, care: MemberCare()) { feed in
                        for _ in 1...2 {
                            try? await recorder.run(feed, after: unstored.through ?? header.revision) { update in
                                stored.withLock { $0 = update.revision }
                            }
                            try Task.checkCancellation()
                            try await awaitResumption()
                            try await unstored.store(in: log)
                        }
                    }
                }
                try await clients[0].put("a", "1")
                try await eventually("the watch runs", timeout: .seconds(60)) { hasBegun.withLock { $0 } }
                etcd.pause(0)
                let missed: Int64 = try await eventually("the others take a write", timeout: .seconds(60)) {
                    try? await clients[1].put("a", "2").header.revision
                }
                let time = Timestamp.now + .seconds(1)
                try await Task.sleep(for: .seconds(10))
                etcd.resume(0)
                hasResumed.withLock { $0 = true }
                let later: Int64 = try await eventually("the cluster takes a later write", timeout: .seconds(60)) {
                    try? await clients[1].put("a", "3").header.revision
                }
                try await eventually("the writes are stored", timeout: .seconds(60)) { stored.withLock { $0 >= later } }
                do {
                    // The watch can have moved to the other member before that time.
                    let base = try DatabaseFile(path: snapshot)
                    let found = try await log.revision(at: time, after: try base.summary().revision)
                    let revision: Int64 = try await log.rebuild(
                        through: found, from: base, to: "\(etcd.scratchDirectory)/past.db")
                    #expect((missed..<later).contains(revision))
                } catch let error as ArchiveError {
                    #expect("\(error)".contains("were recorded later"))
                }
            }
        }
    }
}
