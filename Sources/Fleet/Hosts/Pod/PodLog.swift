import Glibc

/// Copies the log of a Pod's member or gateway to the output of its container, where `kubectl logs` and log collectors
/// read it.
///
/// The files stay, because the controller reads them too, and because they outlive the Pod.
actor PodLog {
    /// How much of one log is copied at a time.
    private static let limit: Int = 4 << 20

    private let host: LocalHost
    /// The end of what was copied, by the path of the log.
    private var ends: [String: Int] = [:]

    /// Begins behind what former containers have shown.
    init(of host: LocalHost) async {
        self.host = host
        for path in await paths() { ends[path] = MemberLog(path: path).size }
    }

    /// Copies new lines until the task is cancelled, and then the last ones.
    func follow() async {
        var paths: [String] = []
        for round in 0... {
            let isLast: Bool = (try? await Task.sleep(for: .milliseconds(500))) == nil
            // The search for homes reads the table of processes.
            if round.isMultiple(of: 10) || paths.isEmpty, !isLast { paths = await self.paths() }
            for path in paths { copy(path) }
            if isLast { return }
        }
    }

    private func copy(_ path: String) {
        // A log that cannot be read now is read in the next round.
        guard let part = try? MemberLog(path: path).part(from: ends[path] ?? 0, limit: Self.limit) else { return }
        let whole: Int =
            part.bytes.lastIndex(of: UInt8(ascii: "\n")).map { $0 + 1 }
            ?? (part.bytes.count == Self.limit ? Self.limit : 0)
        ends[path] = max(0, part.end - (part.bytes.count - whole))
        guard whole > 0 else { return }
        var rest: ArraySlice<UInt8> = part.bytes[..<whole]
        while !rest.isEmpty {
            let count: Int = rest.withUnsafeBytes { write(STDOUT_FILENO, $0.baseAddress, $0.count) }
            guard count > 0 || errno == EINTR else { return }
            rest = rest.dropFirst(max(0, count))
        }
    }

    private func paths() async -> [String] {
        let members: [MemberIdentity] = ((try? await host.homes()) ?? []).compactMap(\.owner)
        return members.compactMap { try? host.home(of: $0).logPath }
            + ((try? host.gateways()) ?? []).compactMap { try? host.instances.directory(of: $0).logPath }
    }
}
