import Etcd
import Model

extension MemberIdentity: WireRecord {
    static let blank = MemberIdentity(cluster: "", clusterUID: "", incarnation: "", member: "")
    static let fields: [WireField<Self>] = [
        .init("cluster", \.cluster), .init("clusterUID", \.clusterUID), .init("incarnation", \.incarnation),
        .init("member", \.member),
    ]
}

extension MemberSpec.Peer: WireRecord {
    static let blank = MemberSpec.Peer(name: "", url: "")
    static let fields: [WireField<Self>] = [.init("name", \.name), .init("url", \.url)]
}

extension MemberCertificates: WireRecord {
    static let blank = MemberCertificates(own: "", authorities: "", trust: "")
    static let fields: [WireField<Self>] = [
        .init("own", \.own), .init("authorities", \.authorities), .init("trust", \.trust),
        .init("peerName", \.peerName),
    ]
}

extension MemberSpec.InitialState: WireValue {}
extension StorageMedium: WireValue {}
extension ClusterResources: WireStructure {}
extension MemberResourceStatus: WireStructure {}
extension MemoryKills: WireStructure {}

extension MemberSpec: WireRecord {
    static let blank = MemberSpec(identity: .blank, version: "", clientURL: "", peerURL: "", initialCluster: [])
    static let fields: [WireField<Self>] = [
        .init("identity", \.identity), .init("version", \.version), .init("clientURL", \.clientURL),
        .init("peerURL", \.peerURL), .init("initialCluster", \.initialCluster), .init("initialState", \.initialState),
        .init("quotaBytes", \.quotaBytes), .init("extraArguments", \.extraArguments),
        .init("mustHoldData", \.mustHoldData), .init("certificates", \.certificates),
        .init("otherClientURL", \.otherClientURL), .init("otherPeerURL", \.otherPeerURL),
        .init("processors", \.processors), .init("resources", \.resources), .init("walPath", \.walPath),
        .init("medium", \.medium),
    ]
}

extension ProcessExitStatus: WireValue {
    static func read(_ value: Value?) throws(WireError) -> ProcessExitStatus {
        var parts = try WireParts(value)
        return switch parts.name {
        case "code": .code(try parts.next())
        case "signal": .signal(try parts.next())
        default: .unknown
        }
    }

    var written: Value {
        switch self {
        case .code(let code): WireParts.write("code", code)
        case .signal(let signal): WireParts.write("signal", signal)
        case .unknown: WireParts.write("unknown")
        }
    }
}

extension ExitReason: WireValue {
    /// Reads a reason; one that only a later version knows is unexplained here.
    static func read(_ value: Value?) throws(WireError) -> ExitReason {
        ExitReason(rawValue: try String.read(value)) ?? .unexplained
    }
}

extension MemberExit: WireRecord {
    static let blank = MemberExit(
        member: .blank, status: .unknown, reason: .unexplained, at: Timestamp(secondsSinceEpoch: 0), evidence: [])
    static let fields: [WireField<Self>] = [
        .init("member", \.member), .init("status", \.status), .init("reason", \.reason), .init("at", \.at),
        .init("evidence", \.evidence), .init("isRestarted", \.isRestarted),
    ]
}

extension MemberState: WireValue {
    static func read(_ value: Value?) throws(WireError) -> MemberState {
        var parts = try WireParts(value)
        switch parts.name {
        case "running": return .running(pid: try parts.next(), since: try parts.next())
        case "stopping": return .stopping(pid: try parts.next())
        case "stopped": return .stopped
        case "exited": return .exited(try parts.next())
        case "backingOff":
            return .backingOff(until: try parts.next(), failures: try parts.next(), last: try parts.next())
        case "blocked":
            let (error, text): (Value, String) = (try parts.next(), try parts.next())
            // An error that only a later version knows keeps its text.
            return .blocked((try? NodeError.read(error)) ?? .invalidSpec(member: "", problem: text))
        default: throw WireError("the member state \"\(parts.name)\" is unknown")
        }
    }

    var written: Value {
        switch self {
        case .running(let pid, let since): WireParts.write("running", pid, since)
        case .stopping(let pid): WireParts.write("stopping", pid)
        case .stopped: WireParts.write("stopped")
        case .exited(let exit): WireParts.write("exited", exit)
        case .backingOff(let until, let failures, let last): WireParts.write("backingOff", until, failures, last)
        case .blocked(let error): WireParts.write("blocked", error.written, error.description)
        }
    }
}

extension MemberChange: WireRecord {
    static let blank = MemberChange(identity: .blank, state: .stopped)
    static let fields: [WireField<Self>] = [.init("identity", \.identity), .init("state", \.state)]
}

extension HostedMemberReport.Process: WireRecord {
    static let blank = HostedMemberReport.Process(hasFlagsOfSpec: false, hasStorageOfSpec: false)
    static let fields: [WireField<Self>] = [
        .init("version", \.version), .init("hasFlagsOfSpec", \.hasFlagsOfSpec), .init("resources", \.resources),
        .init("hasStorageOfSpec", \.hasStorageOfSpec),
    ]
}

extension HostedMemberReport: WireRecord {
    static let blank = HostedMemberReport(state: .stopped)
    static let fields: [WireField<Self>] = [
        .init("state", \.state), .init("process", \.process), .init("memoryKills", \.memoryKills),
    ]
}

extension MemberLogPart: WireRecord {
    static let blank = MemberLogPart(bytes: [], end: 0)
    static let fields: [WireField<Self>] = [.init("bytes", \.bytes.sent), .init("end", \.end)]
}
