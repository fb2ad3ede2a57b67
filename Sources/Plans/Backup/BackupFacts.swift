package import Model

/// What a step needs to know about a backup; the state of its record says which case is read.
package indirect enum BackupFacts: Sendable {
    /// Nothing is read for a backup that has failed, or that can be deleted at once.
    case none
    /// The store did not answer.
    case unreadable(any Error)
    /// The cluster has no record.
    case noCluster
    /// The cluster of a pending backup, the storage with all defaults, and why it cannot be used.
    case pending(EtcdCluster, BackupStorageSpec, obstacle: (any Error)? = nil)
    /// The cluster has other settings for the bucket of this backup, such as another Secret.
    case newSettings(BackupStorageSpec)
    /// The cluster of a running backup that has no job.
    case startable(EtcdCluster)
    /// The answer to ``BackupEffect/transfer(_:)``: where the job writes, or why the storage cannot be opened.
    case started(location: Result<String, any Error>)
    /// The job of a running backup.
    case transfer(JobState<TransferProgress, StoredBackup>)
    case finished(BackupPresence.Facts)
    /// A deleted backup still has a job that makes or checks it, or that removes files which are to stay.
    case busy(isRunning: Bool)
    /// The job that removes the files of a deleted backup, its cluster, and the directory for backups without a storage.
    case deleted(removal: JobState<Never, RetentionListing>, EtcdCluster?, defaultDirectory: String)

    /// The job whose result these facts hold.
    var endedJob: BackupJob? {
        switch self {
        case .transfer(let job): job.hasEnded ? .transfer : nil
        case .finished(let facts): facts.check.hasEnded ? .check : nil
        case .deleted(let job, _, _): job.hasEnded ? .removal : nil
        case .none, .unreadable, .noCluster, .pending, .newSettings, .startable, .started, .busy: nil
        }
    }
}

package enum BackupJob: Sendable {
    case transfer
    case check
    case removal
}

package enum BackupEffect: Sendable, Equatable {
    /// Removes the result of a job from its board, so that the job can start again.
    case collect(BackupJob)
    /// Opens the storage, and makes the backup in a job unless the storage has its manifest already.
    case transfer(EtcdCluster)
    /// Looks for the backup in a job; `isWhole` verifies all its bytes, and the result repeats `request`.
    case check(BackupStorageSpec, isWhole: Bool, request: String?)
    /// Cancels the jobs that make, check or remove the backup.
    case cancelJobs
    /// Removes the stored files in a job; with `endsLog`, no recording needs the change log in that storage.
    case remove(BackupStorageSpec, endsLog: Bool)
    case forgetSecrets
    case wakeCluster
}

/// How far the job of a backup has come.
package struct TransferProgress: Sendable {
    let phase: String
    let received: Int
    let expected: Int

    package init(phase: String, received: Int, expected: Int) {
        (self.phase, self.received, self.expected) = (phase, received, expected)
    }
}

/// The figures of a backup's manifest.
package struct StoredBackup: Retainable {
    package var name: String = ""
    package var startTime: Timestamp = Timestamp(secondsSinceEpoch: 0)
    package var finishTime: Timestamp = Timestamp(secondsSinceEpoch: 0)
    package var clusterID: String = ""
    package var member: String = ""
    package var etcdVersion: String = ""
    package var heldRevision: Int64 = 0
    package var compactRevision: Int64?
    package var keys: Int64 = 0
    package var leases: Int64 = 0
    package var hashKV: Int64 = 0
    package var sha256: String = ""
    package var size: Int64 = 0
    package var storedSize: Int64 = 0
    package var isCompressed: Bool = false
    /// The name of the key; nil if the backup is not encrypted.
    package var keyID: String?
    /// Why its data may be wrong; empty if there is no doubt.
    package var doubt: String = ""
    package var isWithdrawn: Bool = false
    /// Whether it has node files that fit its data; nil if its cluster did not ask for them.
    package var nodeFiles: Condition?
    /// The end of its object lock; nil without one.
    package var lockedUntil: Timestamp?

    package init() {}

    package var isInDoubt: Bool { !doubt.isEmpty }
}

/// An error of a storage or of etcd, as far as steps decide on it.
package struct BackupFailure: Error, CustomStringConvertible {
    package enum Kind: Sendable {
        case notFound
        /// The manifest cannot be read, or the stored bytes do not match it.
        case damaged
        /// The key is not in its Secret, or is no key.
        case keyMissing
        /// The key has the right name, but the bytes were encrypted with another one.
        case wrongKey
        /// The storage refuses to delete before a date.
        case locked
        /// Data is missing from a snapshot or from a change log.
        case incomplete
        /// etcd does not have the wanted revisions any more.
        case compacted
        case other
    }

    let kind: Kind
    /// Whether another attempt may succeed without any action by a person.
    let isRetryable: Bool
    package let description: String
    /// A stored revision that the cluster lacks, because it has another history.
    package var lostRevision: Int64?

    package init(_ kind: Kind, _ description: String, isRetryable: Bool = false) {
        (self.kind, self.description, self.isRetryable) = (kind, description, isRetryable)
    }

    static func kind(of error: any Error) -> Kind { (error as? BackupFailure)?.kind ?? .other }

    /// The result of a job that has ended, for which a cancellation is an error too.
    static func result<Progress, Output>(of job: JobState<Progress, Output>) -> Result<Output, any Error>? {
        switch job {
        case .absent, .waiting, .running: nil
        case .succeeded(let output): .success(output)
        case .failed(let error): .failure(error)
        case .cancelled: .failure(CancellationError())
        }
    }
}

extension BackupStorageSpec {
    /// The settings with every default filled in, so that a later change of the defaults does not affect them.
    package func resolved(in defaultDirectory: String) -> BackupStorageSpec {
        var spec = self
        if type == .directory { spec.path = path ?? defaultDirectory }
        return spec
    }
}
