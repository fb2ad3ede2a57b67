import Model

/// The colours of cells in tables of records.
///
/// Unknown states are never green, and neither are words that this version of lodestone does not know.
enum CellStyle {
    /// The style of a cell; nil for plain text.
    static func style(of text: String, column: String, kind: Kind) -> Paint.Style? {
        // The first word is the state. A good state with an addition, such as "Running (paused)", is yellow.
        let word = String(text.prefix { $0 != " " })
        let style = style(ofWord: word, column: column.lowercased(), kind: kind)
        return style == .green && word != text ? .yellow : style
    }

    /// The style of the reason of a gateway's condition Ready.
    static func style(ofGateway state: String) -> Paint.Style {
        state == "Serving" ? .green : ["Unknown", "HostSilent"].contains(state) ? .magenta : .yellow
    }

    private static func style(ofWord word: String, column: String, kind: Kind) -> Paint.Style? {
        switch (kind, column) {
        case (EtcdCluster.kind, "phase"): ClusterPhase(rawValue: word)?.style
        case (EtcdCluster.kind, "ready"): style(ofShare: word)
        case (EtcdCluster.kind, "consistency"), (EtcdInspection.kind, "verdict"): Verdict(rawValue: word)?.style
        case (EtcdBackup.kind, "phase"): word == EtcdBackup.withdrawnReason ? .red : BackupPhase(rawValue: word)?.style
        case (EtcdMigration.kind, "phase"): MigrationPhase(rawValue: word)?.style
        case (EtcdMigration.kind, "proof"): MigrationVerdict(rawValue: word)?.style
        case (EtcdGateway.kind, "state"): style(ofGateway: word)
        case (AccessToken.kind, "state"): AccessToken.State(rawValue: word)?.style
        case (Event.kind, "type"): word == "Warning" ? .yellow : nil
        default: nil
        }
    }

    /// The style of a share such as "2/3".
    private static func style(ofShare text: String) -> Paint.Style? {
        let parts = text.split(separator: "/").map { Int($0) }
        guard parts.count == 2, let ready = parts[0], let all = parts[1], all > 0 else { return nil }
        return ready >= all ? .green : ready == 0 ? .red : .yellow
    }
}

extension ClusterPhase {
    var style: Paint.Style {
        switch self {
        case .running: .green
        case .pending, .deleting, .hibernated, .retired, .standby: .dim
        case .creating, .restoring, .degraded: .yellow
        case .quorumLost, .failed: .red
        case .unknown: .magenta
        }
    }
}

extension BackupPhase {
    var style: Paint.Style {
        switch self {
        case .succeeded: .green
        case .pending: .dim
        case .running: .yellow
        case .failed, .lost: .red
        }
    }
}

extension MigrationPhase {
    var style: Paint.Style {
        switch self {
        case .ready, .completed: .green
        case .preflight, .cancelled: .dim
        case .seeding, .replaying, .opening, .cutOver, .rolledBack: .yellow
        case .failed: .red
        }
    }
}

extension MigrationVerdict {
    var style: Paint.Style {
        switch self {
        case .equal: .green
        case .different: .red
        case .unknown: .magenta
        }
    }
}

extension AccessToken.State {
    var style: Paint.Style {
        switch self {
        case .active: .green
        case .expired: .dim
        case .revoked: .red
        }
    }
}
