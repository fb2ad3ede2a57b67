import Model

/// Chooses the notes for a state by their names.
struct RightsChoice {
    /// The last note before an earlier state; nil if the backup is later, and for the latest state.
    private(set) var then: RightsArchive.Entry?
    /// The newest note; for an earlier state, that of any incarnation.
    private(set) var today: RightsArchive.Entry?

    /// - Parameters:
    ///   - all: The notes of all incarnations, oldest first.
    ///   - incarnation: The incarnation of the state.
    ///   - begun: The time before which its backup has all changes.
    ///   - target: The point of the state; nil for exactly the backup.
    init(among all: [RightsArchive.Entry], of incarnation: String, after begun: Timestamp, for target: PointInTime?) {
        let later: [RightsArchive.Entry] = all.filter { $0.time >= begun }
        let own: [RightsArchive.Entry] = later.filter { $0.incarnation == incarnation }
        today = target == .latest ? own.last : later.last
        switch target {
        case .time(let time): then = own.last { $0.time <= time }
        case .revision(let revision): then = own.last { $0.revision <= revision }
        case .latest, nil: break
        }
    }
}
