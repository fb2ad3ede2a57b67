package import Model

/// The reason why a restore of keys wrote nothing.
package enum KeyRestoreError: Error, Equatable {
    /// The keys or the undo record could not be read or stored.
    case reading(KeyReadingError)
    /// The state of the cluster does not allow the restore, or is not that of the plan.
    case conflict(String)
}
