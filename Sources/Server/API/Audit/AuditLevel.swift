/// The requests that the audit log contains.
public enum AuditLevel: String, Sendable, CaseIterable {
    /// Every write, every refusal, and every read of Secrets and of values in etcd.
    case changes
    case all
}
