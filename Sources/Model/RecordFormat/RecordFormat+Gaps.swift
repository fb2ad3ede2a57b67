extension RecordFormat {
    /// Format 3 has the cause `NotRecorded` for a withdrawal, and only a message for a clock that was set back.
    static func nameGapCauses(_ cluster: inout Value) {
        guard var maps = cluster[path: "status", "backup", "maps"]?.array else { return }
        for index in maps.indices {
            // No other fault has that cause, and a gap has the message of its fault.
            let withdrawals: [Value?] = (maps[index]["faults"]?.array ?? [])
                .filter { $0["cause"]?.string == "NotRecorded" }.map { $0["message"] }
            for list in ["faults", "gaps"] {
                guard let gaps = maps[index][list]?.array else { continue }
                maps[index][list] = .array(gaps.map { named($0, among: withdrawals) })
            }
        }
        cluster["status"]?["backup"]?["maps"] = .array(maps)
    }

    private static func named(_ stored: Value, among withdrawals: [Value?]) -> Value {
        var gap: Value = stored
        if withdrawals.contains(gap["message"]) { gap["cause"] = "Withdrawn" }
        if gap["message"]?.string == "the controller's clock was set back" { gap["clockSetBack"] = true }
        return gap
    }
}
