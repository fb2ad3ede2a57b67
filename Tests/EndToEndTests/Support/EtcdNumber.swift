import TestSupport

/// The versions of the etcd releases on this machine, which can be later patch releases than their names.
enum EtcdNumber {
    static let v3_4 = RealEtcd.Version.v3_4.number
    static let v3_5_16 = RealEtcd.Version.v3_5_16.number
    static let v3_5_30 = RealEtcd.Version.v3_5_30.number
}
