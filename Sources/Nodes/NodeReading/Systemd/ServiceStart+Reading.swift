import Diagnosis

extension ServiceStart {
    /// Nil if systemd does not answer, or waits for no notice from this unit.
    init?(of unit: String, asking systemd: Systemd) {
        let names: [String] = ["Type", "NotifyAccess", "TimeoutStartUSec", "SubState", "MainPID", "ExecStart"]
        guard let properties = try? systemd.properties(names, of: unit), properties["Type"] == "notify" else {
            return nil
        }
        // systemd prints a command as `{ path=/bin/sh ; argv[]=...`.
        let path: Substring? = properties["ExecStart"]?.split(separator: " ").first { $0.hasPrefix("path=") }
        let isEtcd: Bool = path?.split(separator: "/").last?.hasPrefix("etcd") == true
        self.init(
            timeout: properties["TimeoutStartUSec"].flatMap { $0 == "infinity" ? nil : $0 },
            listensToWrapper: !isEtcd && properties["NotifyAccess"] != "all",
            awaitedProcess: properties["SubState"] == "start" ? properties["MainPID"].flatMap { Int($0) } : nil)
    }
}
