extension ControllerServices {
    var observing: ClusterObserver {
        ClusterObserver(
            board: observations, background: observer, health: health, consistency: consistency, checkup: checkup,
            store: store, wakeups: wakeups, noteFreeze: { [migrationBoard] in migrationBoard.noteFreeze($0) })
    }

    var inspectionReconciler: InspectionReconciler {
        let boards = ReadingBoards(snapshots: readings, watches: watches)
        return InspectionReconciler(
            reader: InspectionReader(store: store, access: access, observer: observing, boards: boards),
            executor: InspectionExecutor(
                observations: observations, boards: boards, origins: origins, scratch: archives.scratchDirectory),
            events: events)
    }
}
