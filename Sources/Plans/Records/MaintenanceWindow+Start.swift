package import Model

extension MaintenanceWindow {
    /// When the window opened that is open now; nil if it is closed.
    package func start(at now: Timestamp) -> Timestamp? {
        guard let line = try? CronLine(schedule), let start = line.next(after: now - duration), start <= now else {
            return nil
        }
        return start
    }
}
