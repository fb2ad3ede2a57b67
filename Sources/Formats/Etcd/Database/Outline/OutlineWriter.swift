/// Writes the outline of a snapshot while its bytes arrive; one task at a time may use it.
///
/// Which pages are in use is known only at the end, so the writer judges nothing. A reader accepts only a page that
/// begins with its own number. Such a page is abridged if it is a faultless leaf of records, and otherwise kept whole
/// with its overflow pages. It is also kept whole if one of these begins with its own number: either the leaf is free and
/// its space was used again, or a value looks like a page. No reader can accept the remaining pages, so they are left out.
package final class OutlineWriter {
    /// Larger leaves are kept whole, so that a damaged header cannot request gigabytes of memory.
    private static let largestLeaf: Int = 64 << 20
    /// The page size that is assumed if the first meta page is not valid; the first two pages then include both.
    private static let largestPage: Int = 1 << 16
    private static let batchSize: Int = 64 << 10

    private let abridger: LeafAbridger
    private let output: (UnsafeRawBufferPointer) throws -> Void
    private var index: OutlineIndex = OutlineIndex()
    private var byteCount: Int = 0
    /// 0 until the first meta page has arrived.
    private var pageSize: Int = 0
    private var pageCount: Int = 2
    /// The beginning of a page whose rest has not arrived.
    private var partial: [UInt8] = []
    /// The first pages of a leaf with overflow pages, and the number of the first page after it.
    private var leaf: [UInt8] = []
    private var leafEnd: Int = 0
    /// The pages before this one are kept whole.
    private var wholeEnd: Int = 2
    private var batch: [UInt8] = []

    /// Creates a writer whose `output` appends to an empty file.
    package init(
        keeping keeps: DatabaseOutline.KeptBytes? = nil, output: @escaping (UnsafeRawBufferPointer) throws -> Void
    ) {
        abridger = LeafAbridger(keeps: keeps)
        self.output = output
    }

    /// Takes the next bytes of the snapshot.
    ///
    /// - Throws: The errors of `output`.
    package func write(_ bytes: RawSpan) throws { try bytes.withUnsafeBytes { try divide($0) } }

    private func divide(_ bytes: UnsafeRawBufferPointer) throws {
        byteCount += bytes.count
        var position: Int = 0
        while position < bytes.count {
            let wanted: Int = pageSize > 0 ? pageSize : DatabaseMeta.size
            let end: Int = min(bytes.count, position + wanted - partial.count)
            let part: UnsafeRawBufferPointer = UnsafeRawBufferPointer(rebasing: bytes[position..<end])
            position = end
            if part.count == pageSize {
                try take(part)
                continue
            }
            partial.append(contentsOf: part)
            guard partial.count == wanted else { return }
            if pageSize > 0 {
                try partial.withUnsafeBytes(take)
                partial.removeAll(keepingCapacity: true)
            } else {
                // `finish` reports a meta page that is not valid.
                let meta: DatabaseMeta? = partial.withUnsafeBytes { try? DatabaseMeta($0, number: 0) }
                (pageSize, pageCount) = (meta?.pageSize ?? Self.largestPage, Int(meta?.pageCount ?? 2))
            }
        }
    }

    /// Ends the snapshot, and opens the file that `output` has written; errors call it `name`.
    ///
    /// The caller checks the SHA-256 of the snapshot.
    ///
    /// - Throws: `DatabaseError` as when the snapshot is opened; the errors of `output`.
    package func finish(at path: String, named name: String) throws -> DatabaseOutline {
        try (batch + partial).withUnsafeBytes(output)
        return DatabaseOutline(try DatabaseFile(outline: path, index, ofSnapshot: name, byteCount: byteCount))
    }

    private func take(_ page: UnsafeRawBufferPointer) throws {
        let number: Int = index.pageCount + leaf.count / pageSize
        guard number < pageCount else { return }
        let header: PageHeader = PageHeader(page)
        guard header.id == UInt64(number) else {
            if leaf.isEmpty { return number < wholeEnd ? try keep(page) : index.add(0) }
            leaf.append(contentsOf: page)
            guard number + 1 == leafEnd else { return }
            try leaf.withUnsafeBytes(abridge)
            return leaf.removeAll(keepingCapacity: true)
        }
        if !leaf.isEmpty {
            try leaf.withUnsafeBytes(keep)
            leaf.removeAll(keepingCapacity: true)
            wholeEnd = leafEnd
        }
        let end: Int = number + Int(header.overflow) + 1
        // A reader rejects other headers before it reads their overflow pages.
        guard header.kind != nil, end <= pageCount else { return try keep(page) }
        if header.kind != .leaf || number < wholeEnd || (end - number) * pageSize > Self.largestLeaf {
            wholeEnd = max(wholeEnd, end)
            try keep(page)
        } else if header.overflow == 0 {
            try abridge(page)
        } else {
            leaf.reserveCapacity((end - number) * pageSize)
            leaf.append(contentsOf: page)
            leafEnd = end
        }
    }

    private func abridge(_ pages: UnsafeRawBufferPointer) throws {
        guard let short = abridger.abridge(Page(header: PageHeader(pages), bytes: pages), pageSize: pageSize) else {
            return try keep(pages)
        }
        index.add(short.count, isAbridged: true)
        for _ in 1..<pages.count / pageSize { index.add(0) }
        try emit(short)
    }

    private func keep(_ pages: UnsafeRawBufferPointer) throws {
        for _ in 0..<pages.count / pageSize { index.add(pageSize) }
        try emit(pages)
    }

    private func emit(_ bytes: UnsafeRawBufferPointer) throws {
        if batch.count + bytes.count > Self.batchSize {
            try batch.withUnsafeBytes(output)
            batch.removeAll(keepingCapacity: true)
        }
        if bytes.count > Self.batchSize { try output(bytes) } else { batch.append(contentsOf: bytes) }
    }
}
