extension ControllerServices {
    var observing: ClusterObserver {
        ClusterObserver(
            board: observations, background: observer, health: health, consistency: consistency, checkup: checkup,
            store: store, wakeups: wakeups, noteFreeze: { [migrationBoard] in migrationBoard.noteFreeze($0) })
    }
}
