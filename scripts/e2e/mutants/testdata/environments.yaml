# These mistakes show only on certain hosts, or with certain servers and settings.

# Old kernels and sandboxes

- promise: Without subreapers, a lock is not released while an orphan of the job runs.
  file: recipes/runner/internal/watchdog/process_tree_unix.go
  old: return t.childless && adoptsOrphans()
  new: return t.childless
  package: ./scripts/e2e/wrappers
  test: TestProcessGroupIsKilledBeforeReleaseWithoutSubreapers/zooctl_is_terminated

- promise: Old kernels let zooctl adopt the job of a killed watchdog.
  file: recipes/runner/watchdog_unix.go
  old: return forkAsSubreaper(
  new: return syscall.ForkExec(
  package: ./scripts/e2e/wrappers
  test: TestZooctlBecomesASubreaperBeforeItsWatchdog

# SRV records

- promise: A session uses the current SRV records when it reconnects.
  file: ops/conn_search.go
  old: lookups := make(map[string]dns.Lookup)
  new: c.cfg.Servers = servers; lookups := make(map[string]dns.Lookup)
  package: ./ops
  test: TestSessionAvoidsRunningServerWhoseSRVRecordIsGone

- promise: A new SRV answer replaces the remembered servers.
  file: internal/sys/dns/srv.go
  old: 'e = entry{servers: servers,'
  new: 'e = entry{servers: append(e.servers, servers...),'
  package: ./internal/sys/dns
  test: TestServersFollowSRVRecordsAndSurviveDNSFailures

- promise: A failed SRV lookup keeps the last known servers.
  file: internal/sys/dns/srv.go
  old: e.pending, e.err = nil, err
  new: 'e = entry{err: err}'
  package: ./internal/sys/dns
  test: TestServersFollowSRVRecordsAndSurviveDNSFailures

- promise: The SRV name, not its current hosts, identifies the ensemble.
  file: ops/server_list.go
  old: return dns.SRVPrefix + name, nil
  new: return dns.KnownServers([]string{dns.SRVPrefix + name})[0], nil
  package: ./cmd/internal/e2e
  test: TestSRVNameIdentifiesTheEnsembleAfterItsRecordsChange

# The client and the servers' settings

- promise: With --admin-port, a refused four-letter word goes to the AdminServer.
  file: cmd/internal/admin/admin.go
  old: cfg.TLS, int(f.sources.adminPort), word)
  new: cfg.TLS, 0, word)
  package: ./cmd/internal/admin
  test: TestAdminSendsOnlyRefusedWordsToTheAdminServer

- promise: An allowed four-letter word does not go to the AdminServer.
  file: cmd/internal/admin/admin.go
  old: if isWord {
  new: if isWord && f.sources.adminPort == 0 {
  package: ./cmd/internal/admin
  test: TestAdminSendsOnlyRefusedWordsToTheAdminServer

- promise: The --maxbuffer flag raises the limit for replies.
  file: ops/conn_transport.go
  old: max(maxReplyBytes, z.c.cfg.MaxBuffer)
  new: maxReplyBytes
  package: ./ops
  test: TestMaxBufferRaisesTheReplyLimit

- promise: An empty transaction needs no existing znode.
  file: ops/request_submit.go
  old: return ignoreZnodeError(codeError(results[0].Err))
  new: return codeError(results[0].Err)
  package: ./ops
  test: TestEmptyTransactionSucceedsButIsNotSentEmpty

- promise: A client prefers its own key store to the shared one.
  file: internal/auth/javaconf/client_tls.go
  old: c.byName["ssl.client.keyStore.location"].Value != ""
  new: c.byName["ssl.keyStore.location"].Value == ""
  package: ./internal/auth/javaconf
  test: TestClientKeyStoreReplacesSharedKeyStore

# The keys of ZooKeeper 3.10 in the embedded server

- promise: The embedded server honours multiRead.maxOps.
  file: localcluster/serve.go
  old: zoo.MaxMultiReadOps,
  new: 0,
  package: ./localcluster
  test: TestServerRefusesMultiReadBeyondConfiguredLimits

- promise: The embedded server limits the operations of a multiRead only if the key is set.
  file: internal/server/read_multi.go
  old: s.cfg.MaxMultiReadOps > 0 && len(ops)
  new: len(ops)
  package: ./localcluster
  test: TestServerAnswersLargeMultiReadWithinConfiguredLimits

- promise: The embedded server deletes unused containers only if the key is set.
  file: internal/server/tree/kinds.go
  old: (unused > 0 && idle > unused)
  new: idle > unused
  package: ./internal/server/tree
  test: TestEmptyContainersAndExpiredTTLZnodesAreCollected

- promise: The embedded server prefers its own trust store to the shared one.
  file: internal/server/zoocfg/stores.go
  old: if p.serverTrust.store.Location != "" {
  new: if c.TLS.Trust.Location == "" {
  package: ./internal/server/zoocfg
  test: TestServerTrustStoreReplacesSharedTrustStore
