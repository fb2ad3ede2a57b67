import Members

extension ControllerServices {
    var restorer: RestoreExecutor {
        RestoreExecutor(
            reader: RestoreReader(local: local, sources: restoreSources, jobs: restores), origins: origins,
            destination: { [migrationEnds] in try await migrationEnds.destination(of: $0).endpoints },
            finder: members, observer: health, events: events)
    }

    var succession: SuccessionExecutor {
        SuccessionExecutor(
            reader: SuccessionReader(store: store, sources: restoreSources, hosts: local.hosts), restorer: restorer,
            reach: reach, store: store, events: events)
    }

    var drills: DrillExecutor { DrillExecutor(store: store, hosts: local.hosts, turns: drillTurns, events: events) }

    private var restoreSources: RestoreSources {
        RestoreSources(store: store, access: access, reach: reach, archives: archives, events: events)
    }
}
