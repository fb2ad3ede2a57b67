import FoundationEssentials
import Model
import Store
import Transport

/// One request in the audit log: the user, the action, the address and the result.
///
/// An entry never contains a body, a secret, or query values other than selectors and what names a read value, because
/// readers of the log may have no other rights.
struct AuditEntry: Sendable {
    /// The bytes of a key that are logged.
    private static let longestKey: Int = 192 << 10

    /// The largest length of a client's text; longer texts are cut, so that a client cannot fill the log.
    private static let limit = 256

    let id: String
    let time: Timestamp
    let method: String
    var requester: Requester?
    var address = ""
    var agent = ""
    var path = ""
    var selectors: [(name: String, value: String)] = []
    var action: AccessAttributes?
    var status = 0
    var reason = ""
    var message = ""
    var took = Duration.zero
    /// Whether the server refused the request before it read what the request was for.
    private(set) var isUnread = false
    /// The number of refusals from the same address that were left out before this one.
    var omitted = 0
    /// Whether the request only asked what a write would do.
    var isDryRun: Bool = false

    init(_ request: HTTPServerRequest, at time: Timestamp) {
        id = UUID().uuidString.lowercased()
        self.time = time
        method = request.method
        address = request.client.address
        agent = request.header("user-agent") ?? ""
        path = request.rawPath
        selectors = request.query.filter { ["labelSelector", "fieldSelector"].contains($0.name) }
            .map { ($0.name, $0.value) }
        selectors += KeyRestoreEndpoint.auditFields(of: request, isAuthorised: false)
        guard request.path.last == "value" || request.path.last == "changes" else { return }
        let isList = request.path.last == "changes"
        for name in isList ? ["key", "prefix", "after"] : ["key"] {
            if let key = request.query(name).flatMap(EtcdKey.init(encoded:)) {
                selectors.append((name, EtcdKey(Array(key.bytes.prefix(Self.longestKey))).description))
            }
        }
        let states =
            isList
            ? ["since", "sinceRevision", "until", "untilRevision", "kubernetesNamespace", "kind"]
            : ["atTime", "atRevision", "backup"]
        selectors += (states + ["incarnation"]).compactMap { name in request.query(name).map { (name, $0) } }
    }

    /// Creates the entry of a request that was refused before it was read.
    init(_ refused: HTTPRefusedRequest, at time: Timestamp) {
        id = UUID().uuidString.lowercased()
        self.time = time
        method = refused.method
        address = refused.client.address
        agent = refused.agent
        path = refused.rawPath
        status = refused.status
        reason = APIStatus(status: refused.status, refused.reason).reason.rawValue
        message = refused.reason
        isUnread = true
    }

    /// Creates the entry of a write that the controller has made for a user.
    init(_ action: AccessAttributes, of requester: Requester, at time: Timestamp) {
        (id, method, status) = (
            UUID().uuidString.lowercased(), ["create": "POST", "delete": "DELETE"][action.verb] ?? "PATCH", 200
        )
        (self.action, self.requester, self.time) = (action, requester, time)
    }

    /// Returns the plural of the request's kind, for metrics.
    func kind(in kinds: KindIndex) -> String {
        guard case .resource(_, let plural, _, _, _)? = action?.target,
            kinds.all.contains(where: { $0.kind.plural == plural })
        else { return "none" }
        return plural
    }

    /// Notes a dry run of a request for records or a storage; routes that ignore the parameter `dryRun` are not marked.
    mutating func noteDryRun(_ request: HTTPServerRequest, _ route: Route) {
        switch route {
        case .records where request.method == "DELETE":
            isDryRun = (try? RecordRemoval.options(request))?.isDryRun ?? false
        case .records where isWrite:
            isDryRun = (try? WriteParameters(request, validation: .strict))?.isDryRun ?? false
        case .protection(.storageTrial, _, _): isDryRun = true
        default: break
        }
    }

    /// Whether the request asked for a change, or for its dry run.
    var isWrite: Bool { !["GET", "HEAD", "OPTIONS"].contains(method) }

    /// Whether the request was refused because of its credentials, its rights or a rate limit.
    var isRefusal: Bool { [401, 403, 429].contains(status) }

    func belongs(at level: AuditLevel) -> Bool {
        if level == .all || isWrite || isRefusal || isUnread { return true }
        return switch action?.target {
        case .resource(_, Secret.kind.plural, _, _, _), .resource(_, EtcdCluster.kind.plural, "values", _, _): true
        default: false
        }
    }

    var line: [UInt8] {
        var members: Value.Members = [
            "time": .string(time.text(fractionDigits: 6)), "id": .string(id), "status": .integer(Int64(status)),
        ]
        func note(_ name: String, _ text: String) {
            if !text.isEmpty { members.append(name, .string(String(text.prefix(Self.limit)))) }
        }
        if let requester {
            note("user", requester.user)
            members.append("groups", .array(requester.groups.map { .string(String($0.prefix(Self.limit))) }))
            note("by", requester.method)
        }
        note("address", address)
        note("agent", agent)
        note("verb", action?.verb ?? method.lowercased())
        if isDryRun { members.append("dryRun", true) }
        switch action?.target {
        case .resource(let group, let plural, let subresource, let namespace, let name):
            note("group", group)
            note("resource", plural)
            note("subresource", subresource)
            note("namespace", namespace)
            note("name", name)
        case .path, nil: break
        }
        note("path", path)
        for selector in selectors {
            note(selector.name, selector.value)
        }
        note("reason", reason)
        note("message", isRefusal || isUnread ? message : "")
        members.append("milliseconds", .double(Double((took / .microseconds(1)).rounded()) / 1_000))
        if omitted > 0 {
            members.append("omitted", .integer(Int64(omitted)))
        }
        return Value.object(members).jsonBytes + [UInt8(ascii: "\n")]
    }
}
