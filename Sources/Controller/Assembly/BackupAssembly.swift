extension ControllerServices {
    var origins: BackupOrigins {
        BackupOrigins(
            store: store, access: access, finder: members, observer: health, observations: observations,
            wakeups: wakeups)
    }
}
