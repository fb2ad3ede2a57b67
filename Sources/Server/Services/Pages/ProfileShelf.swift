package import Model
package import Store
import System
import Threads

/// The profiles that this controller has kept, in one directory for each cluster.
///
/// A directory has the uid of the record in its name, so a later cluster with the same name does not get them.
package struct ProfileShelf: Sendable {
    private let root: String

    /// Creates the shelf in a directory, which is made with the first profile.
    package init(in root: String) { self.root = root }

    /// The names of a cluster's profiles, the oldest first.
    package func names(of cluster: EtcdCluster) async throws -> [String] {
        try await BlockingTask.run { try profiles(in: Self.folder(of: cluster)).map(\.name) }
    }

    /// A profile of a cluster; nil if none has this name.
    package func profile(named name: String, of cluster: EtcdCluster) async throws -> [UInt8]? {
        try await BlockingTask.run {
            // The name comes from a user, so it is only compared.
            try profiles(in: Self.folder(of: cluster)).first { $0.name == name }.flatMap { try File.read(path(of: $0)) }
        }
    }

    /// Whether the shelf lacks a recent profile of a member.
    package func isDue(
        _ profile: MemberProfile, of member: String, in cluster: EtcdCluster, at now: Timestamp
    ) async throws -> Bool {
        let series = KeptProfile.series(of: member, profile)
        let recent = now - KeptProfile.interval...now + KeptProfile.interval
        return try await BlockingTask.run {
            try !profiles(in: Self.folder(of: cluster)).contains { $0.series == series && recent.contains($0.time) }
        }
    }

    /// Stores a profile, and deletes those beyond the limits.
    package func keep(
        _ bytes: [UInt8], as profile: MemberProfile, of member: String, in cluster: EtcdCluster, at now: Timestamp
    ) async throws {
        let kept = KeptProfile(
            folder: Self.folder(of: cluster), time: now.wholeSeconds, series: KeptProfile.series(of: member, profile))
        try await BlockingTask.run {
            try File.makeDirectory("\(root)/\(kept.folder)")
            // The next profile replaces a draft that a crash has left.
            try File.write(bytes, through: "\(root)/\(kept.folder)/draft", to: path(of: kept))
            try trim(at: now)
        }
    }

    /// Deletes the profiles of clusters that no longer exist, and those beyond the limits.
    ///
    /// - Throws: `StoreError` if a record cannot be read; `SystemError`.
    package func sweep(by store: RecordStore, at now: Timestamp) async throws {
        guard File.isDirectory(root) else { return }
        // A controller that has not read the shared records yet may not know a cluster.
        if let standing = store.standing, standing.age == nil { return }
        try await BlockingTask.run {
            try trim(at: now)
            for folder in try File.names(in: root) ?? [] {
                let parts = folder.split(separator: "_").map(String.init)
                guard parts.count == 3 else { continue }
                let cluster = try await store.find(EtcdCluster.self, named: parts[1], in: parts[0])
                if cluster?.metadata.uid != parts[2] { try File.removeTree("\(root)/\(folder)") }
            }
        }
    }

    private func trim(at now: Timestamp) throws {
        let all = try (File.names(in: root) ?? []).flatMap(profiles)
        for profile in KeptProfile.surplus(of: all, at: now) { try File.removeTree(path(of: profile)) }
    }

    private func profiles(in folder: String) throws -> [KeptProfile] {
        try (File.names(in: "\(root)/\(folder)") ?? []).compactMap { name in
            guard var profile = KeptProfile(name: name, in: folder) else { return nil }
            profile.size = File.size(path(of: profile)) ?? 0
            return profile
        }
    }

    private func path(of profile: KeptProfile) -> String { "\(root)/\(profile.folder)/\(profile.name)" }

    /// Names of records have no underscore.
    private static func folder(of cluster: EtcdCluster) -> String {
        "\(cluster.metadata.namespace)_\(cluster.metadata.name)_\(cluster.metadata.uid)"
    }
}
