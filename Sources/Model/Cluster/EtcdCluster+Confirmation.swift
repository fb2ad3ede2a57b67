extension EtcdCluster {
    /// The annotation of a record that may be older than its members; the controller changes nothing while it exists.
    ///
    /// The restore of a controller sets it to ``uncheckedValue``. The controller removes it if the members match the record,
    /// and otherwise writes the difference into it. Only a person removes it then.
    package static let unconfirmedKey: String = "lodestone.dev/unconfirmed"
    package static let uncheckedValue: String = "restored"
    /// The reason of the condition Progressing while a record waits for that person.
    package static let olderRecordReason: String = "RecordOlder"

    package var isUnconfirmed: Bool { metadata.annotations[Self.unconfirmedKey] != nil }
}
