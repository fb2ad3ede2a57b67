import Testing

@testable import Archive

struct FileFormTests {
    @Test(
        "A file that is no snapshot is called by its form, with a remedy",
        arguments: [
            ([0xFD, 0x37, 0x7A, 0x58, 0x5A, 0, 0], "s.xz", "an xz file", "xz --decompress"),
            (Array("BZh91AY".utf8), "s.bz2", "a bzip2 file", "bzip2 --decompress"),
            ([0x04, 0x22, 0x4D, 0x18, 0x40], "s.lz4", "an lz4 file", "lz4 --decompress"),
            ([0x1F, 0x9D, 0x90], "s.Z", "a file of the program compress", "gzip --decompress"),
            ([0x37, 0x7A, 0xBC, 0xAF, 0x27, 0x1C], "s.7z", "a 7z archive", "7z x"),
            ([UInt8](repeating: 0x61, count: 257) + Array("ustar".utf8), "s.tar", "a tar archive", "tar -xf"),
            (Array("age-encryption.org/v1\n".utf8), "s.age", "a file encrypted with age", "decrypt it"),
            (Array("Salted__abcdefgh".utf8), "s.enc", "a file encrypted with openssl enc", "decrypt it"),
            ([0x85, 0x02, 0x0C, 0x03, 0xAA], "s.gpg", "a file encrypted with GnuPG", "decrypt it"),
            ([], "s.db", "an empty file", "etcdctl snapshot save"),
            ([0x80, 0x0B], "Full-1-2-3.lzw", "a file compressed with LZW", "configure gzip"),
            (Array("[{\"etcdEvent\":".utf8), "x", "an incremental snapshot of etcd-backup-restore", "Full-"),
            (Array("SQLite format 3\0".utf8), "state.db", "an SQLite database", "etcdctl snapshot save"),
            ([0, 1, 2], "0000000000000001-0000000000000001.snap", "a raft file of a member", "member/snap/db"),
            (Array("\r\n<!DOCTYPE html>".utf8), "snapshot.db", "a web page", "download"),
            (Array("<?xml version=\"1.0\"?><Error>".utf8), "snapshot.db", "an XML message", "download"),
            (Array("kind: Secret\n".utf8), "keys.yaml", "a text file", "etcdctl snapshot save"),
        ] as [([UInt8], String, String, String)])
    func unsupported(head: [UInt8], name: String, form: String, remedy: String) {
        guard case .unsupported(let found, let advice) = FileForm(head: head, name: name) else {
            Issue.record("\(name) counts as \(FileForm(head: head, name: name))")
            return
        }
        #expect(found.contains(form) && advice.contains(remedy), "\(found); \(advice)")
    }

    @Test("The forms that can be read are recognised, whatever the name of the file")
    func supported() {
        let page = [UInt8](repeating: 0, count: 16) + [0xED, 0xDA, 0x0C, 0xED] + [2, 0, 0, 0, 0, 0x10, 0, 0]
        for (head, form) in [
            (page, FileForm.database), ([0x1F, 0x8B, 8], .deflated), ([0x78, 0x9C, 1], .deflated),
            ([0x78, 0x01, 1], .deflated), ([0x50, 0x4B, 3, 4], .zip), ([0x28, 0xB5, 0x2F, 0xFD], .zstd),
        ] as [([UInt8], FileForm)] {
            #expect(FileForm(head: head, name: "snapshot") == form)
        }
    }
}
