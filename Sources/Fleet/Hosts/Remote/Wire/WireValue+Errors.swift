import Archive
import Etcd
import Model
import Transport

extension EtcdBinary: WireRecord {
    static let blank = EtcdBinary(path: "", version: "")
    static let fields: [WireField<Self>] = [.init("path", \.path), .init("version", \.version)]
}

extension NodeError: WireValue {
    static func read(_ value: Value?) throws(WireError) -> NodeError {
        var parts = try WireParts(value)
        switch parts.name {
        case "invalidSpec": return .invalidSpec(member: try parts.next(), problem: try parts.next())
        case "reservedFlag":
            return .reservedFlag(member: try parts.next(), flag: try parts.next(), reason: try parts.next())
        case "binaryMissing":
            return .binaryMissing(wanted: try parts.next(), found: try parts.next(), searched: try parts.next())
        case "binaryNotExecutable": return .binaryNotExecutable(member: try parts.next(), path: try parts.next())
        case "inUse": return .inUse(directory: try parts.next(), pid: try parts.next())
        case "rootInUse": return .rootInUse(directory: try parts.next())
        case "locked": return .locked(directory: try parts.next())
        case "foreignData":
            return .foreignData(directory: try parts.next(), wanted: try parts.next(), found: try parts.next())
        case "copiedData":
            return .copiedData(directory: try parts.next(), original: try parts.next(), member: try parts.next())
        case "unmarkedData": return .unmarkedData(directory: try parts.next())
        case "dataLost": return .dataLost(directory: try parts.next(), member: try parts.next())
        case "insufficientSpace":
            return .insufficientSpace(
                directory: try parts.next(), available: try parts.next(), needed: try parts.next())
        case "portsExhausted":
            let (first, last, reserved): (Int, Int, Int) = (try parts.next(), try parts.next(), try parts.next())
            guard first <= last else { throw WireError("\(first)-\(last) is no range") }
            return .portsExhausted(range: first...last, reserved: reserved)
        case "restoreFailed": return .restoreFailed(member: try parts.next(), problem: try parts.next())
        case "replayFailed":
            return .replayFailed(member: try parts.next(), reason: try parts.next(), evidence: try parts.next())
        case "stillRunning":
            return .stillRunning(directory: try parts.next(), pid: try parts.next(), after: try parts.next())
        case "otherFileSystem": return .otherFileSystem(directory: try parts.next(), quarantine: try parts.next())
        case "notInQuarantine": return .notInQuarantine(entry: try parts.next(), quarantine: try parts.next())
        case "storageUnusable": return .storageUnusable(member: try parts.next(), problem: try parts.next())
        case "system": return .system(call: try parts.next(), path: try parts.next(), code: try parts.next())
        default: throw WireError("the error \"\(parts.name)\" is unknown")
        }
    }

    var written: Value {
        switch self {
        case .invalidSpec(let member, let problem): WireParts.write("invalidSpec", member, problem)
        case .reservedFlag(let member, let flag, let reason): WireParts.write("reservedFlag", member, flag, reason)
        case .binaryMissing(let wanted, let found, let searched):
            WireParts.write("binaryMissing", wanted, found, searched)
        case .binaryNotExecutable(let member, let path): WireParts.write("binaryNotExecutable", member, path)
        case .inUse(let directory, let pid): WireParts.write("inUse", directory, pid)
        case .rootInUse(let directory): WireParts.write("rootInUse", directory)
        case .locked(let directory): WireParts.write("locked", directory)
        case .foreignData(let directory, let wanted, let found):
            WireParts.write("foreignData", directory, wanted, found)
        case .copiedData(let directory, let original, let member):
            WireParts.write("copiedData", directory, original, member)
        case .unmarkedData(let directory): WireParts.write("unmarkedData", directory)
        case .dataLost(let directory, let member): WireParts.write("dataLost", directory, member)
        case .insufficientSpace(let directory, let available, let needed):
            WireParts.write("insufficientSpace", directory, available, needed)
        case .portsExhausted(let range, let reserved):
            WireParts.write("portsExhausted", range.lowerBound, range.upperBound, reserved)
        case .restoreFailed(let member, let problem): WireParts.write("restoreFailed", member, problem)
        case .replayFailed(let member, let reason, let evidence):
            WireParts.write("replayFailed", member, reason, evidence)
        case .stillRunning(let directory, let pid, let after): WireParts.write("stillRunning", directory, pid, after)
        case .otherFileSystem(let directory, let quarantine):
            WireParts.write("otherFileSystem", directory, quarantine)
        case .notInQuarantine(let entry, let quarantine): WireParts.write("notInQuarantine", entry, quarantine)
        case .storageUnusable(let member, let problem): WireParts.write("storageUnusable", member, problem)
        case .system(let call, let path, let code): WireParts.write("system", call, path, code)
        }
    }
}

extension ArchiveError: WireValue {
    /// Reads an error; one that only a later version knows can be retried here.
    static func read(_ value: Value?) throws(WireError) -> ArchiveError {
        var parts = try WireParts(value)
        return ArchiveError(
            Code(rawValue: parts.name) ?? .storageUnavailable, try parts.next(), try parts.next(),
            remedy: try parts.next())
    }

    var written: Value { WireParts.write(code.rawValue, subject, detail, remedy) }
}

extension Sent: WireValue {
    static func read(_ value: Value?) throws(WireError) -> Sent {
        switch try String.read(value) {
        case "no": .no
        case "yes": .yes
        default: .unknown
        }
    }

    var written: Value {
        switch self {
        case .no: "no"
        case .yes: "yes"
        case .unknown: "unknown"
        }
    }
}

extension EtcdError: WireValue {
    static func read(_ value: Value?) throws(WireError) -> EtcdError {
        var parts = try WireParts(value)
        return EtcdError(
            Code(rawValue: parts.name) ?? .unknown, try parts.next(), endpoint: try parts.next(),
            wasSent: try parts.next(), isIdempotent: try parts.next(), compactRevision: try parts.next())
    }

    var written: Value {
        WireParts.write(code.rawValue, message, endpoint, wasSent, isIdempotent, compactRevision)
    }
}
