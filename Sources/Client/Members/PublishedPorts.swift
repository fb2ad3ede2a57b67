import Etcd
import Model
import Observers

/// The members that answer at given endpoints, although this machine reaches none of the URLs that they advertise.
///
/// That is usual in Compose, where etcd advertises a name that only the containers resolve.
struct PublishedPorts: Sendable {
    /// The endpoint for each advertised URL.
    private(set) var map: [String: String] = [:]
    /// The members that answer at no endpoint.
    private var missing: [(name: String, url: String)] = []
    /// The endpoints at which nothing answers.
    private var silent: [String] = []

    /// Asks who answers at each endpoint; nil if a member accepts connections at its URL, or if none answers.
    init?(_ health: HealthObservation, _ target: ClusterTarget, _ finder: MemberFinder) async {
        guard health.members.allSatisfy({ $0.id != nil && $0.connection.failure != nil }) else { return nil }
        for url in target.endpoints {
            // An endpoint that fails leads to no member.
            let list: EtcdMemberList? = try? await finder.client(for: url, of: target)
                .memberList(linearizable: false, timeout: .seconds(5))
            if list == nil, !health.members.contains(where: { $0.endpoint == url }) { silent.append(url) }
            guard let member = health.members.first(where: { $0.id == list?.header.memberID }),
                member.endpoint != url, !target.endpointMap.values.contains(member.endpoint)
            else { continue }
            map[member.endpoint] = url
        }
        guard !map.isEmpty else { return nil }
        missing = health.members.filter { [map] in map[$0.endpoint] == nil }.map { ($0.name, $0.endpoint) }
    }

    /// The same map, but members that answer nowhere get the silent endpoints, if there is one for each.
    ///
    /// Their failure is then that of a given port, and not that of a name which this machine never resolves. Nothing
    /// proves these pairs, so no command stores them.
    var completeMap: [String: String] {
        guard silent.count >= missing.count else { return map }
        return map.merging(zip(missing.map(\.url), silent)) { proven, _ in proven }
    }

    /// The advice of a command that stores addresses, which the user must confirm.
    var remedy: String { explanation("add") }

    /// The warning of a command that continues with the endpoints.
    var warning: String { explanation("continuing with") }

    private func explanation(_ verb: String) -> String {
        let options: [String] = map.sorted { $0.key < $1.key }.flatMap { ["--endpoint-map", "\($0.key)=\($0.value)"] }
        let names: String = missing.map(\.name).joined(separator: ", ").inert
        let others: String =
            silent.count >= missing.count
            ? "; nothing answers at \(silent.joined(separator: ", ").inert), and no endpoint leads to \(names)"
            : "; also name the published ports of \(names) in --endpoints"
        return "etcd answers, but this machine cannot reach the URLs that it advertises, as is usual in Compose; "
            + "\(verb) \(ShellCommand(arguments: options))\(missing.isEmpty ? "" : others)"
    }
}
