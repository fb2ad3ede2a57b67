import Model

/// Formats the client connections of members as text.
struct ConnectionText {
    let members: [MemberConnections]
    let paint: Paint

    /// Returns a table with a row for each member and client address, and why the numbers of a member are unknown.
    var lines: [String] {
        guard !members.isEmpty else { return [] }
        var table = TextTable(["MEMBER", "CONNECTIONS", "CLIENT ADDRESS"], rightAligned: [1])
        for member in members {
            guard let count = member.connections, let addresses = member.addresses else {
                table.add([.init(member.member), .init("?", .magenta), .init("unknown: \(member.message)")])
                continue
            }
            table.add([.init(member.member), .init("\(count)"), "(all)"])
            for client in member.clients { table.add(["", .init("\(client.connections)"), .init(client.address)]) }
            let others = addresses - Int64(member.clients.count)
            guard others > 0 else { continue }
            let rest = member.clients.reduce(count) { $0 - $1.connections }
            table.add(["", .init("\(rest)"), .init("(\(others) more)")])
        }
        return table.lines(paint)
    }
}
