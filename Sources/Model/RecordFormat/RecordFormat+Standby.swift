extension RecordFormat {
    /// Format 3 has the phase `Restoring` for a standby whose voters were all seen working.
    static func nameStandby(_ cluster: inout Value) {
        guard let status = cluster["status"], status["phase"]?.string == "Restoring",
            status[path: "restore", "phase"]?.string == "Following", status["observedTime"] != .none
        else { return }
        let voters: Int = (status["members"]?.array ?? []).count { member in
            member["role"]?.string != "Learner" && member["joiningFor"] == .none
        }
        guard status["readyMembers"]?.integer ?? 0 >= max(1, voters) else { return }
        cluster["status"]?["phase"] = "Standby"
    }
}
