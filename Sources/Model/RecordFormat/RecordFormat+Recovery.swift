extension RecordFormat {
    /// In format 3, a recovery repeats the message of a failed restore if that restore is its own.
    static func markFailedRecovery(_ cluster: inout Value) {
        guard let recovery = cluster[path: "status", "recovery"], let restore = cluster[path: "status", "restore"],
            recovery["phase"]?.string == "Recovering", restore["phase"]?.string == "Failed",
            recovery["message"]?.string == restore["message"]?.string
        else { return }
        cluster["status"]?["recovery"]?["restoreFailed"] = true
    }
}
