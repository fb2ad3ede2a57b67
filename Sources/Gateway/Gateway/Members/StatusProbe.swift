import Etcd
import HTTP2
import Model
import Traffic
import Transport

/// Asks one member for its status again and again, on a connection of its own.
///
/// With users on, newer etcd answers Status only to a user. If the member refuses, the probe logs in if it can.
/// Meanwhile the header `hasleader` still shows whether the member has a leader, because etcd checks it first.
///
/// A member serves for a second after its removal, and panics at a Status meanwhile (etcd#21966). So each round begins
/// with the member's own list. The removal can still fall between both calls, so an idle follower rarely gets a Status.
final class StatusProbe: CallSink {
    /// How long a member may be silent, and how long its status may be overdue, before it counts as slow.
    private static let patience: (silence: Int64, status: Int64) = (2 * .second, 5 * .second)
    /// After this time without any byte, even in answer to a ping, the connections to a member are closed.
    private static let deadTime: Int64 = 15 * .second
    /// How long the status of an idle follower stays valid while its term stays.
    private static let idleTime: Int64 = 10 * .second

    private unowned let member: Member
    /// The question under way: the member list, or the status.
    private var status: Call?
    private var login: Call?
    private var token: [UInt8] = []
    private var isDenied: Bool = false
    private var isStopped: Bool = false
    private var nextRun: Int64 = .max
    private var askedAt: Int64 = 0
    private var pingedAt: Int64 = 0
    /// When the member last reported its status.
    private var reportedAt: Int64 = 0
    /// The ID of the cluster with which that status was compared.
    private var checkedID: String = ""
    private var removalEnd: Int64 = .min
    /// When the next login may begin, because each one costs the member a password hash.
    private var nextLogin: Int64 = .min

    init(_ member: Member) { self.member = member }

    private var loop: GatewayLoop { member.loop }

    /// Asks now, or as soon as the member is not asked too often.
    func hurry() { run(at: max(loop.now, askedAt + 10 * .millisecond)) }

    /// Drops the token: a member that was filled again would wait for the raft index in it.
    func forgetLogin() { token = [] }

    /// Asks for no status in the next seconds, because a client removes the member now.
    func expectRemoval() { removalEnd = loop.now + 2 * .second }

    func stop() {
        isStopped = true
        status.take()?.close()
        login.take()?.close()
    }

    private func run(at instant: Int64) {
        guard instant < nextRun else { return }
        nextRun = instant
        loop.at(instant) { [member] in
            if member.probe.nextRun == instant { member.probe.run() }
        }
    }

    private func run() {
        nextRun = .max
        guard !isStopped else { return }
        if let status {
            supervise(status)
        } else {
            status = begin(.memberList, message: [], token: token, wantsLeader: true)
            if status != nil { askedAt = loop.now }
        }
        // A member that has been away for long is asked less often, unless calls wait for it.
        let isTroubled = !member.view.serves || member.cluster?.routes.primary == nil || isLeaderMissing
        let isRecent = loop.now - member.view.servedAt < 10 * .second
        let isUrgent = isTroubled && (isRecent || loop.dispatcher.waitingCount > 0)
        run(at: loop.now + (isUrgent ? 100 : 500) * .millisecond)
    }

    private var isLeaderMissing: Bool { !isDenied && member.cluster?.routes.leader == nil }

    private func supervise(_ status: Call) {
        let (overdue, silence) = (loop.now - status.sentAt, loop.now - max(member.heardAt, status.sentAt))
        guard silence >= Self.patience.silence || overdue >= Self.patience.status else { return }
        if member.view.health == .up { member.note(.slow, problem: "its status is overdue") }
        // A member that defragments answers pings. etcd tolerates one every 5 seconds.
        if loop.now - pingedAt > 6 * .second {
            pingedAt = loop.now
            status.link?.ping()
        }
        if silence >= Self.deadTime { member.disconnect("it has been silent for 15s") }
    }

    private func begin(_ method: EtcdMethod, message: [UInt8], token: [UInt8], wantsLeader: Bool) -> Call? {
        guard let link = member.link(for: .probe, isStream: false) else { return nil }
        let call = Call(loop: loop, peer: .gateway, sink: self, isOwn: true)
        // Without a deadline, a token of another cluster would let the call wait forever.
        var headers = HTTP2Headers([(":path", method.path), ("grpc-timeout", "20S")])
        if wantsLeader { headers.append("hasleader", "true") }
        if !token.isEmpty { headers.append("token", String(decoding: token, as: UTF8.self)) }
        headers.each(call.header)
        call.headersEnded()
        call.request.appendPrefix(length: message.count)
        message.withUnsafeBytes { call.request.append($0) }
        call.requestEnded()
        return call.send(on: link) ? call : nil
    }

    func requestTaken(_ call: Call, count: Int) {}

    func answerChanged(_ call: Call) {
        guard let result = call.status else { return }
        var message = call.answer.bytes
        _ = message.takeFirst(5)
        if call === login {
            login = nil
            token = result.code == .ok ? Self.token(in: message) : []
            if !token.isEmpty { hurry() }
        } else if call === status, call.method == .memberList {
            status = nil
            listed(
                result.code == .ok ? try? EtcdMemberList(message: message) : nil, result,
                hadLeader: call.head.wantsLeader)
        } else if call === status {
            status = nil
            if result.code == .ok { read(message) } else { refused(result) }
        }
        call.close()
    }

    /// Asks for the status, if the member survives that and the gateway needs it.
    private func listed(_ list: EtcdMemberList?, _ result: CallStatus, hadLeader: Bool) {
        guard result != .deadlineExceeded, result != .interrupted else { return refused(result) }
        guard result != .noLeader else {
            status = begin(.memberList, message: [], token: token, wantsLeader: false)
            return
        }
        guard list?.isOfRemovedMember != true else { return member.fail("it was removed from the cluster") }
        if hadLeader, let header = list?.header, loop.now < removalEnd || isIdle(header) {
            return answered(hasLeader: true)
        }
        status = begin(.status, message: [], token: token, wantsLeader: isDenied)
    }

    /// Whether the member is the same follower as at its last status, which is recent, and gets no calls.
    private func isIdle(_ header: ResponseHeader) -> Bool {
        guard let routes = member.cluster?.routes, routes.followers.contains(member.index) else { return false }
        return routes.leader != nil && routes.primary == routes.leader && loop.configuration.routing == .leader
            && member.calls + member.streams == 0 && loop.now - reportedAt < Self.idleTime
            && header.memberID == member.view.id && header.raftTerm == member.view.term
            && member.cluster?.settings.clusterID == checkedID
    }

    private func read(_ message: UnsafeRawBufferPointer) {
        guard let status = try? EtcdStatus(message: message) else { return member.fail("its status is damaged") }
        let wanted = member.cluster?.settings.clusterID ?? ""
        guard wanted.isEmpty || ClusterID(text: wanted) == status.header.clusterID else {
            member.fail("it belongs to the cluster \(status.header.clusterID), not to \(wanted)")
            return loop.dispatcher.rescue(from: member)
        }
        (isDenied, reportedAt, checkedID) = (false, loop.now, wanted)
        // The last login has worked, so only a new change of users or a restart can end its token.
        nextLogin = min(nextLogin, loop.now + .second)
        (member.version, member.revision) = (EtcdVersion(status.version), status.header.revision)
        member.database = (status.databaseSize, status.databaseQuota)
        let hasChanged = member.view.leader != status.leader
        (member.view.id, member.view.leader) = (status.header.memberID, status.leader)
        member.view.term = status.raftTerm
        guard !status.isLearner else { return member.fail("it is a learner") }
        answered(hasLeader: status.leader != .noMember)
        if hasChanged { member.cluster?.probeAll() }
    }

    private func refused(_ result: CallStatus) {
        guard result != .noLeader else { return answered(hasLeader: false) }
        token = []
        // The Maintenance service of etcd 3.4 and 3.5 reports these errors with the code Unknown.
        let texts = ["user name is empty", "permission denied", "invalid auth token", "revision of auth store is old"]
        guard
            [.permissionDenied, .unauthenticated].contains(result.code)
                || texts.contains(where: result.message.hasSuffix)
        else {
            if result == .deadlineExceeded || result == .interrupted { return }
            return member.fail("it does not report its status (\(result.message))")
        }
        logIn()
        guard isDenied else {
            isDenied = true
            return hurry()
        }
        // Tokens expire. What is known stays until the next login has had its chance.
        if login == nil {
            member.view.id = .noMember
            member.view.leader = .noMember
            member.view.term = 0
            member.database = nil
        }
        answered(hasLeader: true)
    }

    private func answered(hasLeader: Bool) {
        member.view.hasLeader = hasLeader
        if hasLeader { member.view.servedAt = loop.now } else { member.view.leader = .noMember }
        member.note(.up, problem: hasLeader ? nil : "it has no leader")
    }

    private func logIn() {
        guard login == nil, let settings = member.cluster?.settings, !settings.probeUser.isEmpty, loop.now >= nextLogin
        else { return }
        nextLogin = loop.now + 10 * .second
        var request = ProtobufWriter()
        request.string(1, settings.probeUser)
        request.string(2, settings.probePassword)
        login = begin(.authenticate, message: request.bytes, token: [], wantsLeader: isDenied)
    }

    private static func token(in message: UnsafeRawBufferPointer) -> [UInt8] {
        var reader = ProtobufReader(message)
        while let field = try? reader.next() {
            if field.number == 2 { return (try? reader.array(field)) ?? [] }
            guard (try? reader.skip(field)) != nil else { break }
        }
        return []
    }
}
