import Model
import Observers

/// A file with a profile that the controller has kept, and the rules that bound their number and size.
struct KeptProfile: Sendable, Equatable {
    /// The shortest time between two profiles of a member.
    static let interval: Duration = .seconds(6 * 3600)
    static let lifetime: Duration = .seconds(30 * 86400)
    /// The number of profiles of one type that are kept of a member.
    static let mostOfMember: Int = 4
    /// The size of the profiles of all clusters in bytes.
    static let mostBytes: Int = 256 << 20

    /// The directory of the cluster.
    var folder: String
    var time: Timestamp
    /// The member and the type of the profile.
    var series: String
    /// The size in bytes.
    var size: Int = 0

    /// The name of the file, such as `20261226T113000Z-orders-1-heap.pb.gz`.
    var name: String { "\(time.description.filter { $0 != "-" && $0 != ":" })-\(series).pb.gz" }

    static func series(of member: String, _ profile: MemberProfile) -> String {
        "\(MemberPageSource.fileName(of: member))-\(profile.rawValue)"
    }

    /// The profiles to delete.
    ///
    /// A member keeps its first profile and its newest ones, because a leak shows in their difference. Beyond the size
    /// for all clusters, the oldest profiles go.
    static func surplus(of profiles: [KeptProfile], at now: Timestamp) -> [KeptProfile] {
        let current = profiles.filter { now - $0.time <= lifetime }.sorted { ($0.time, $0.name) < ($1.time, $1.name) }
        var surplus = profiles.filter { now - $0.time > lifetime }
        for series in Dictionary(grouping: current, by: { [$0.folder, $0.series] }).values {
            surplus += series.dropFirst().dropLast(mostOfMember - 1)
        }
        var bytes = 0
        for profile in current.reversed() where !surplus.contains(profile) {
            bytes += profile.size
            if bytes > mostBytes { surplus.append(profile) }
        }
        return surplus
    }
}

extension KeptProfile {
    /// Reads the name of a file; nil if it is not that of a profile.
    init?(name: String, in folder: String) {
        let stamp = Array(name.prefix(17))
        guard stamp.count == 17, name.hasSuffix(".pb.gz") else { return nil }
        let text = [(0..<4, "-"), (4..<6, "-"), (6..<11, ":"), (11..<13, ":"), (13..<16, "")]
            .map { String(stamp[$0.0]) + $0.1 }.joined()
        guard let time = Timestamp(text) else { return nil }
        self.init(folder: folder, time: time, series: String(name.dropFirst(17).dropLast(6)))
        guard self.name == name else { return nil }
    }
}
