import HTTP2
import Model
import Traffic
import Transport

/// Changes the answers that would lead a client past the gateway, and rejects the calls that mean one member.
enum AnswerRewriter {
    /// Why the gateway does not pass a method.
    static func refusal(of method: EtcdMethod) -> CallStatus? {
        switch method {
        case .defragment: refusal("Defragment", command: "defrag")
        case .moveLeader: refusal("MoveLeader", command: "move-leader")
        default: nil
        }
    }

    /// Whether the answer of a method must be whole before it passes.
    static func rewrites(_ method: EtcdMethod) -> Bool {
        switch method {
        case .authenticate, .status, .memberList, .memberAdd, .memberRemove, .memberUpdate, .memberPromote: true
        default: false
        }
    }

    /// The answer for the client; one that cannot be read passes unchanged.
    static func rewrite(_ message: UnsafeRawBufferPointer, of call: Call) -> [UInt8] {
        let loop = call.loop
        var edited: [UInt8]?
        switch call.method {
        case .authenticate:
            let request = UnsafeRawBufferPointer(rebasing: call.request.bytes.dropFirst(5))
            edited = AnswerEdits.login(message, request: request, mark: loop.tokens.mark)
        case .status: edited = loop.cluster.lowestVersion.flatMap { AnswerEdits.status(message, lowest: $0) }
        case _ where loop.configuration.endpoints.isEmpty: break
        default:
            // MemberAdd has the new member before the list.
            let fields = call.method == .memberAdd ? 2...3 : 2...2
            edited = AnswerEdits.members(message, fields: fields, endpoints: loop.configuration.endpoints)
        }
        return edited ?? [UInt8](message)
    }

    private static func refusal(_ method: String, command: ShellCommand) -> CallStatus {
        CallStatus(
            .failedPrecondition,
            "gateway: \(method) applies to one member, but this address is a gateway to all of them; "
                + "run \("lodestone \(command) CLUSTER" as ShellCommand), or connect to the member")
    }
}
