extension EtcdClient {
    /// Calls `body` with a watch stream of this member.
    ///
    /// The stream ends when `body` returns.
    ///
    /// ```
    /// try await client.withWatchStream { stream in
    ///     for try await batch in stream.watch(.prefix("/registry/"), from: revision + 1) { … }
    /// }
    /// ```
    ///
    /// - Throws: the errors of `body`.
    public func withWatchStream<Result>(
        options: WatchStream.Options = WatchStream.Options(), _ body: (WatchStream) async throws -> Result
    ) async throws -> Result {
        try await EtcdEndpoints(self).withWatchStream(options: options, body)
    }
}

extension EtcdEndpoints {
    /// Calls `body` with a watch stream of any of these members.
    ///
    /// The stream ends when `body` returns.
    ///
    /// - Throws: the errors of `body`.
    public func withWatchStream<Result>(
        options: WatchStream.Options = WatchStream.Options(), _ body: (WatchStream) async throws -> Result
    ) async throws -> Result {
        let stream = WatchStream(self, options: options)
        return try await withThrowingTaskGroup(of: Void.self) { group in
            group.addTask { await stream.run() }
            defer { group.cancelAll() }
            return try await body(stream)
        }
    }
}
