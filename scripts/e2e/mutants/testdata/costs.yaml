# These mistakes leave every result right. They only add requests or round trips.

- promise: Pushes on one Conn overlap.
  file: recipes/queue/push_marker.go
  old: semaphore.NewWeighted(maxMarkers)
  new: semaphore.NewWeighted(1)
  package: ./cmd/internal/costtest
  test: TestCost/Queue.Push/one_Conn

- promise: A push remembers that its marker exists.
  file: recipes/queue/push_marker.go
  old: 'suffix: m.suffix, session: id}'
  new: 'suffix: m.suffix}'
  package: ./recipes/queue
  test: TestPushToEstablishedQueueSendsFewRequests

- promise: Goroutines take turns at a counter.
  file: recipes/counter/counter.go
  old: turn.take(ctx)
  new: ''
  package: ./recipes/counter
  test: TestConcurrentAddsOnOneConnSendFewRequests

- promise: The next addition's read does not wait for the reply to the previous write.
  file: recipes/counter/counter.go
  old: turn.beforeWrite(stat.Version)
  new: ''
  package: ./recipes/internal/simtest
  test: TestAddsWithDeadlinesOnOneConn

- promise: A busy Conn lets a farther client add to a counter.
  file: recipes/counter/turn.go
  old: ' && !mustPause'
  new: ' && (true || mustPause)'
  package: ./recipes/internal/simtest
  test: TestBusyConnLetsAFartherClientAdd

- promise: An idle consumer does not wait a round trip for the queue's ACL.
  file: recipes/queue/wait.go
  old: w.entriesChanged = dir == w.q.entriesDir
  new: w.entriesChanged = dir == w.q.claimsDir
  package: ./cmd/internal/costtest
  test: TestCost/Consumer.Next,_one_item/sessions

- promise: A queue burst invites no more workers than it needs.
  file: recipes/queue/invite.go
  old: entries -= invitableSlots(name)
  new: entries--
  package: ./recipes/internal/simtest
  test: TestBurstInvitesNoMoreWorkersThanItNeeds

- promise: Surplus queue workers stop racing for a stream of items.
  file: recipes/queue/consumer.go
  old: s.listsRead >= maxLostLists && c.isSurplus(s.previous)
  new: false && c.isSurplus(s.previous)
  package: ./recipes/internal/simtest
  test: TestSurplusWorkersStopRacingForAStream

- promise: Consumers on one Conn do not wait for each other's entries.
  file: recipes/queue/claim.go
  old: name := reserve.Try(q.conn.Conn, q.claimPath(entry))
  new: name, _ := reserve.Await(ctx, q.conn.Conn, q.claimPath(entry))
  package: ./recipes/internal/simtest
  test: TestConsumersOnOneConnDoNotWaitForEachOthersEntries

- promise: Consumers of one Queue do not claim the entries that the others have finished.
  file: recipes/queue/consumer.go
  old: hasSince(*name, c.requestedAt)
  new: hasSince(*name, time.Now())
  package: ./recipes/internal/simtest
  test: TestConsumerSkipsTheEntriesThatAnotherOnItsQueueHasFinished

- promise: A double barrier does not read the members that have UUID names.
  file: recipes/barrier/double.go
  old: if recipelayout.IsUUID(name) {
  new: if false {
  package: ./cmd/internal/costtest
  test: TestCost/Member.Leave/sessions

- promise: A refused multiRead halves the session's batches.
  file: ops/bulk_budget.go
  old: min(b.multiReadSize, n/2)
  new: min(b.multiReadSize, n-1)
  package: ./ops
  test: TestRefusedMultiReadHalvesTheLimitOfTheSession

- promise: After a refused multiRead, only a single znode is read plainly.
  file: ops/bulk_pass.go
  old: n == 1 && (failed || refused == 1)
  new: (n == 1 && failed) || refused > 0
  package: ./ops
  test: TestReadAllAdaptsToMultiReadLimits

- promise: Overlapping pushes delete the old IDs once.
  file: recipes/queue/push.go
  old: q.conn.Conn, q.metaPath(recipelayout.QueueIDs))
  new: q.conn.Conn, q.metaPath(recipelayout.QueueIDs)+time.Now().String())
  package: ./cmd/internal/costtest
  test: TestOverlappingPushesDeleteOldIDsOnce

- promise: A finished item wakes an idle consumer once.
  file: recipes/queue/wait.go
  old: for dir, events := range w.events {
  new: for dir, events := range w.events { continue
  package: ./cmd/internal/costtest
  test: TestFinishedItemWakesIdleConsumerOnce

- promise: A process that waits for the next round reads only one member.
  file: recipes/barrier/double.go
  old: '{names[:1], names[1:]}'
  new: '{names}'
  package: ./recipes/barrier
  test: TestWaitingForNextRoundDoesNotReadEveryChild

- promise: A latch lists its hits only when it may be full.
  file: recipes/barrier/latch.go
  old: "\tif l.Hits < l.N {\n\t\treturn stat, nil"
  new: "\tif l.Hits == 0 {\n\t\treturn stat, nil"
  package: ./recipes/barrier
  test: TestHitDoesNotListALatchThatIsNotFull

- promise: Workers do not retry the delays that another worker has ended.
  file: recipes/queue/listing.go
  old: hasCause && cause.Path == all[0].Path
  new: hasCause && cause.Path == ""
  package: ./recipes/internal/simtest
  test: TestItemsThatBecomeDueTogetherCostFewWrites

- promise: An import reads nothing below a missing parent.
  file: ops/backup/compare.go
  old: return i.tasks[at].action == Create
  new: return at < 0
  package: ./ops/backup
  test: TestImportReadsOnlyZnodesThatMayExist

- promise: A scan reads the child lists of a level together with its values.
  file: ops/scan_read.go
  old: '[]wire.Op{wire.OpGetData, wire.OpGetChildren}'
  new: '[]wire.Op{wire.OpGetData}'
  package: ./cmd/internal/costtest
  test: TestCost/export,_nested/script

- promise: A scan does not list a znode twice.
  file: ops/scan_read.go
  old: ' && len(v.Children) == 0'
  new: ''
  package: ./cmd/internal/costtest
  test: TestCost/export,_nested/script

- promise: The heartbeat of a semaphore waiter does not block the next one.
  file: recipes/semaphore.go
  old: inQueue.Leave()
  new: ''
  package: ./cmd/internal/costtest
  test: TestCost/AcquirePermit,_all_permits/sessions

- promise: A diff parses a file once.
  file: ops/backup/tree.go
  old: cacheTree(f)
  new: f
  package: ./ops/backup
  test: TestDiffParsesFileOnce

- promise: The check of a field does not decode the whole value.
  file: internal/ops/content/field_type.go
  old: old := gjson.ParseBytes(data)
  new: old := gjson.ParseBytes(data); _ = old.Value()
  package: ./cmd/internal/data/mutation
  test: TestCheckFieldDoesNotDecodeTheWholeValue

- promise: A watcher does not keep rereading the short-lived children of a busy parent.
  file: ops/watch/reconcile.go
  old: 'if isKnown || s.isMissing() {'
  new: 'if isKnown {'
  package: ./cmd/internal/costtest
  test: TestCost/watch,_of_a_busy_parent/script
