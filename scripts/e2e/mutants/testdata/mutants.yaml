# Each entry breaks a promise, and names a test that must then fail. See "Testing the tests" in
# docs/development/testing.md.

# Locks, leases and the client

- promise: Replies to reads do not extend a lease.
  file: ops/request.go
  old: if write && replyCodes
  new: if replyCodes
  package: ./recipes/internal/simtest
  test: TestOnlyAcknowledgedWritesExtendTheLease

- promise: The lease clock keeps running while the machine sleeps.
  file: internal/sys/clock/clock_linux.go
  old: bootTime = 7
  new: bootTime = 1
  package: ./internal/sys/clock
  test: TestMonotonicClockIsBootTime

- promise: A lease allows for observers if the configuration is unreadable.
  file: ops/session_confirm.go
  old: case errors.Is(err, ErrNoNode),
  new: case errors.Is(err, ErrNoNode), errors.Is(err, ErrNoAuth),
  package: ./ops
  test: TestLeaseAllowsForObserversUnlessConfigurationRulesThemOut

- promise: A job is killed before its lease ends.
  file: recipes/runner/lease_unix.go
  old: time.Until(end)-killMargin
  new: time.Until(end)+DefaultGrace
  package: ./recipes/runner
  test: TestWatchdogKillsJobBeforeLeaseDeadline

- promise: The locks of a killed holder are released only after its last job has exited.
  file: recipes/runner/internal/watchdog/main_unix.go
  old: chosen = true
  new: return true
  package: ./recipes/runner
  test: TestKilledHolderKeepsItsSessionUntilItsLastJobHasExited

- promise: A fenced ACL change is never applied.
  file: ops/request_fence.go
  old: 'fmt.Errorf("%w: a transaction cannot contain %v", ErrNoFence, op)'
  new: nil
  package: ./ops
  test: TestNoFencedWriteIsAppliedIfAnyLockIsLost

- promise: A lagging server cannot confirm a deleted lock.
  file: cmd/internal/cli/fence.go
  old: conn.Sync(ctx, node)
  new: ctx.Err()
  package: ./cmd/internal/coord
  test: TestScript/cli/fenced

- promise: A write with an unknown outcome is never resent.
  file: ops/request_reply.go
  old: 'wire.CodeOperationTimeout: {classOutcomeUnknown'
  new: 'wire.CodeOperationTimeout: {classTemporary'
  package: ./ops
  test: TestNoWriteIsResentIfItsOutcomeIsUnknown

- promise: A shard's job runs under the lease of its key.
  file: recipes/shard/command.go
  old: 'Lease:      lock,'
  new: 'Lease:      nil,'
  package: ./cmd/internal/e2e
  test: TestEveryJobExitsBeforeSessionOfItsKilledOwnerIsClosed

- promise: A lock is released even after the fence of its context is lost.
  file: internal/zk/session/fence.go
  old: context.WithValue(ctx, FenceKey{}, nil)
  new: ctx
  package: ./recipes/internal/simtest
  test: TestOnlyGivingBackIgnoresContextAndFence

- promise: A denied lock does not close a shared session.
  file: recipes/place.go
  old: err == nil || errors.Is(err, ops.ErrOutcomeUnknown)
  new: 'true'
  package: ./recipes
  test: TestDeniedLockKeepsConnIfServerCannotListEphemerals

- promise: An interrupted attempt at a denied lock does not close a shared session.
  file: recipes/place.go
  old: errors.Is(err, ops.ErrNoAuth) && p.ownsNoNode(ctx)
  new: 'false'
  package: ./recipes/internal/simtest
  test: TestInterruptedAttemptAtDeniedLockKeepsConn

- promise: A second Join does not pass a barrier alone.
  file: recipes/barrier/meeting.go
  old: "pass alone.\n\tm.node = \"\"\n\tm.sequence = -1\n\tm.unackedSession = 0"
  new: "pass alone."
  package: ./recipes/internal/simtest
  test: TestMeetingJoinsNextRoundAfterSuccess

- promise: A member that leaves never deletes the znode of its successor.
  file: recipes/internal/owned/owned.go
  old: '!exists || stat.EphemeralOwner != c.SessionID()'
  new: '!exists || stat.Czxid == 0'
  package: ./recipes/internal/simtest
  test: TestLeavingMemberSparesItsStandby

- promise: Only the front of a long lock queue polls.
  file: recipes/queue.go
  old: len(before) <= maxAheadForPolling
  new: 'true'
  package: ./cmd/internal/costtest
  test: TestCost/Acquire,_hand-over/sessions

- promise: Idle queue consumers near the front poll only every few seconds.
  file: recipes/queue/standby.go
  old: min(interval, lookoutDelay)
  new: min(interval, 100*time.Millisecond)
  package: ./cmd/internal/costtest
  test: TestCost/Consumer.Next,_long_line/sessions

- promise: Breaking a lock leaves its waiters alone.
  file: cmd/internal/coord/lock_break.go
  old: return !q.First
  new: return false
  package: ./cmd/internal/coord
  test: TestScript/cli/lock_break

- promise: A script cannot rely on the lock of a paused holder.
  file: internal/recipes/hold/file_unix.go
  old: int64(ops.MonotonicNow()) >= deadline
  new: deadline == 0
  package: ./internal/recipes/hold
  test: TestCheckFailsOneGracePeriodBeforeLeaseOfPausedHolderEnds

# Servers and security

- promise: A server syncs its log before it acknowledges a write.
  file: localcluster/serve.go
  old: zoo.NoSync,
  new: '!zoo.NoSync,'
  package: ./localcluster
  test: TestServerUsesFsyncUnlessForceSyncIsOff

- promise: A leader rejects a proposal of another term.
  file: internal/server/consensus/receive.go
  old: st.Term == binary.BigEndian.Uint64(body)
  new: 'true'
  package: ./internal/server/consensus
  test: TestOnlyTheLeaderOfItsTermAcceptsAProposal

- promise: TLS ignores the common name of a certificate that has alternative names.
  file: ops/tls.go
  old: '!hasNames && matches'
  new: (!hasNames || true) && matches
  package: ./localcluster
  test: TestDialOverTLSSucceedsOnlyWithValidCertificatesAndHostName

- promise: A fleet that resumes its TLS sessions does not overload the servers.
  file: ops/conn_attempt.go
  old: s.resuming && !a.hadTurn
  new: false && !a.hadTurn
  package: ./ops/internal/scorecard
  test: TestScorecard/TLS_with_5_s_of_work_on_three_servers

- promise: Only the owner can read a saved password.
  file: cmd/internal/ensemble/javafiles/secrets.go
  old: err = atomicfile.WriteNoFollow(file, []byte(secret))
  new: err = errors.Join(atomicfile.WriteNoFollow(file, []byte(secret)), os.Chmod(file, 0o644))
  package: ./cmd/internal/admin
  test: TestScript/cli/context_add

- promise: The password of an auth entry is discarded before it can reach the journal.
  file: cmd/internal/data/aclparse/entry.go
  old: e.ID = ""
  new: _ = e.ID
  package: ./cmd/internal/znode
  test: TestScript/cli/auth_entry_password

- promise: An export that ignores ACLs contains no password hash.
  file: cmd/internal/znode/export.go
  old: ' || ignore.ACL'
  new: ''
  package: ./cmd/internal/znode
  test: TestScript/cli/hidden_hashes

- promise: A silent admin port does not decide the health verdict.
  file: ops/health/verdict.go
  old: return Verdict{}
  new: 'return Verdict{Level: Level(min(len(p.Servers[0].Unseen), 1))}'
  package: ./ops/health
  test: TestGlanceDoesNotWaitForSilentAdminPort

- promise: A znode's name cannot control the terminal.
  file: cmd/internal/render/names.go
  old: p.formatPath(name)
  new: name
  package: ./cmd/internal/render
  test: TestEveryViewEscapesControlCharactersOnATerminal

- promise: A broken link to the leader closes connections with unfinished writes.
  file: internal/server/sessions.go
  old: lost := st.Role == old.Role
  new: lost := false
  package: ./internal/server
  test: TestStatusChangeClosesConnectionsWhoseWritesMayBeLost

- promise: A session lasts for at least its timeout.
  file: internal/server/sessions.go
  old: now.Add(-gracePeriod))
  new: now.Add(gracePeriod))
  package: ./internal/server
  test: TestSessionExpiresOnlyAfterItsTimeout

- promise: A server that lost its data does not vote until it has rejoined.
  file: internal/server/consensus/node.go
  old: cfg.Join = true
  new: cfg.Join = false
  package: ./internal/server/consensus
  test: TestNodeThatLostItsDataIsNoMemberAfterRestart

- promise: Servers that listen beyond loopback need a secret file.
  file: localcluster/serve_files.go
  old: if s.zooCfg.ListenAll ||
  new: if false ||
  package: ./localcluster
  test: TestPeerPortBeyondLoopbackNeedsSecretFile

- promise: TLS verifies the certificate chain even if any name is accepted.
  file: ops/tls.go
  old: leaf.Verify(opts); err != nil
  new: leaf.Verify(opts); err != nil && name != "*"
  package: ./localcluster
  test: TestCertificatesOfAnotherAuthorityAreRejected

# Safeguards and output

- promise: Exactly one of several racing deletions succeeds.
  file: cmd/internal/data/mutation/remove_delete.go
  old: 'if n > 0 || r.deletedBelow[root] {'
  new: 'if err == nil || n > 0 || r.deletedBelow[root] {'
  package: ./cmd/internal/e2e/safeguards
  test: TestUndoAfterLostRaceKeepsTheWinnersDeletion

- promise: The loser of a race for a literal path fails.
  file: cmd/internal/data/mutation/remove_delete.go
  old: 'return &ops.Error{Op: "rm", Path: root, Err: ops.ErrNoNode}'
  new: return nil
  package: ./cmd/internal/znode
  test: TestScript/cli/lost_race

- promise: The matches of a pattern are deleted in shared transactions.
  file: cmd/internal/data/mutation/remove_batch.go
  old: len(r.roots) < 2 ||
  new: true ||
  package: ./cmd/internal/e2e/safeguards
  test: TestRemovalOfManyMatchesSharesTransactionsAndCountsNoSubtree

- promise: A move never loses a concurrent write.
  file: ops/backup/move.go
  old: ops.DeleteOp(e.Path, e.Stat.Version)
  new: ops.DeleteOp(e.Path, ops.Any)
  package: ./cmd/internal/e2e/safeguards
  test: TestCommandsKeepChangeMadeJustBeforeTheirWrite/mv

- promise: A nested command cannot escape a read-only context by connecting above its chroot.
  file: cmd/internal/ensemble/target/child_safeguards.go
  old: ' || strings.HasPrefix(b+"/", a+"/")'
  new: ' || false'
  package: ./cmd/internal/ensemble/target
  test: TestNestedCommandInheritsSafeguardsIfItCanReachTheSameZnodes

- promise: An undo never overwrites a concurrent write.
  file: internal/ops/journal/undo.go
  old: s.desired.Data, s.current.stat.Version
  new: s.desired.Data, ops.Any
  package: ./cmd/internal/e2e/safeguards
  test: TestCommandsKeepChangeMadeJustBeforeTheirWrite/undo

- promise: A value that set overwrites is saved for undo, even if it was written concurrently.
  file: cmd/internal/data/mutation/txn.go
  old: send(ctx, conn, pinned)
  new: send(ctx, conn, t.writes[:len(pinned)])
  package: ./cmd/internal/e2e/safeguards
  test: TestCommandsKeepChangeMadeJustBeforeTheirWrite/set

- promise: The undo of a move honours the safeguards of the source context.
  file: cmd/internal/data/mutation/undo.go
  old: 'sourceGate: source, write'
  new: write
  package: ./cmd/internal/e2e/safeguards
  test: TestUndoOfMoveNeedsConfirmationIfEitherContextIsProtected

- promise: Enter alone does not confirm a change.
  file: cmd/internal/cli/confirm.go
  old: 'case "y", "yes":'
  new: 'case "y", "yes", "":'
  package: ./cmd/internal/e2e/safeguards
  test: TestRiskyCommandsAskOnceAndWriteOnlyAfterYes

- promise: A bare undo asks before it reverts a command other than the terminal's latest write.
  file: cmd/internal/data/mutation/undo.go
  old: c.alwaysConfirm = reasonToAsk != ""
  new: c.alwaysConfirm = false
  package: ./cmd/internal/znode
  test: TestBareUndoAsksUnlessItRevertsTheTerminalsLatestWrite

- promise: A dry run of undo never writes.
  file: cmd/internal/data/mutation/undo.go
  old: opts.DryRun = dryRun
  new: opts.DryRun = dryRun && err != nil
  package: ./cmd/internal/e2e/safeguards
  test: TestDryRunChangesNeitherZnodesNorLocalState

- promise: After a failed cluster env, cluster down does not delete the stopped cluster instead of the one in use.
  file: cmd/internal/cluster/cluster_down.go
  old: if last != name {
  new: if last == "" {
  package: ./cmd/internal/cluster
  test: TestScript/cli/cluster_down_after_failed_env

- promise: Taking all clusters down with --keep-data keeps their data.
  file: cmd/internal/cluster/cluster_down.go
  old: c, s.Name, f.keepData)
  new: c, s.Name, false)
  package: ./cmd/internal/cluster
  test: TestScript/cli/cluster_down

- promise: stdout carries only the result.
  file: cmd/internal/znode/apply.go
  old: 'Out: a.IO.Err, Err'
  new: 'Out: a.IO.Out, Err'
  package: ./cmd/internal/e2e/safeguards
  test: TestRiskyCommandsAskOnceAndWriteOnlyAfterYes

- promise: A status line on a paused terminal does not keep a waiter from running its job.
  file: cmd/internal/report/statusline/write_unix.go
  old: if written == len(text) || time.Now().After(deadline) {
  new: if written == len(text) || deadline.IsZero() {
  package: ./cmd/internal/e2e
  test: TestStatusLineIsNotErasedAfterTheJobHasStarted

- promise: A status line does not erase an unfinished line that was printed before it.
  file: cmd/internal/report/statusline/statusline.go
  old: out = l.freshRow()
  new: out = ""
  package: ./cmd/internal/e2e
  test: TestStatusLineLeavesEarlierOutputIntact/lock_after_unfinished_line

- promise: A status line does not suspend a background job that waits for a lock.
  file: cmd/internal/report/statusline/statusline.go
  old: if wouldSuspend(l.Terminal) {
  new: if false {
  package: ./cmd/internal/e2e
  test: TestStatusLineDoesNotSuspendABackgroundJob/lock

- promise: A lock waiter with a redirected stdin does not poll.
  file: cmd/internal/coord/internal/holding/position.go
  old: if !c.Interactive {
  new: if false {
  package: ./cmd/internal/coord/internal/holding
  test: TestWaiterReadsTheQueueOnlyIfInteractiveOrVerbose

- promise: The progress bar of pool wait counts dead tasks.
  file: cmd/internal/report/waitreason/pool_progress.go
  old: if n.dead == 0 {
  new: if true {
  package: ./cmd/internal/report/waitreason
  test: TestProgressBarMarksDeadTasks

- promise: An interrupted --once-per job does not exit with code 0.
  file: cmd/internal/coord/lock_flags.go
  old: "f.Terms.Once || f.Terms.OncePer > 0 {\n\t\tjob"
  new: "f.Terms.Once {\n\t\tjob"
  package: ./cmd/internal/e2e
  test: TestSIGTERMIsReportedEvenIfJobExitsCleanly

- promise: The --quiet flag does not hide that a command cannot be undone.
  file: cmd/internal/data/mutation/save.go
  old: g.Warn(
  new: g.Notice(
  package: ./cmd/internal/e2e/safeguards
  test: TestQuietFlagDoesNotHideThatJournalIsUnwritable

- promise: A command does not reconnect without TLS to the port of a stopped cluster.
  file: cmd/internal/ensemble/target/credentials.go
  old: session.SetServerCheck(&c, t.checkStillLocal)
  new: session.SetServerCheck(&c, nil)
  package: ./cmd/internal/cluster
  test: TestIgnoredSettingsDoNotOutlastTheLocalCluster

- promise: The address of a stopped cluster does not turn TLS off.
  file: localcluster/running.go
  old: ' || !hasSupervisor(ctx, dir)'
  new: ''
  package: ./cmd/internal/cluster
  test: TestScript/cli/exported_settings

- promise: A zooctl without a command does not report success for commands on stdin.
  file: cmd/root.go
  old: if hasInput(a) {
  new: if false {
  package: ./cmd
  test: TestScript/cli/input_without_command

- promise: Overlapping pushes never share a marker.
  file: recipes/queue/push_marker.go
  old: if p.named > 0 {
  new: if p.named < 0 {
  package: ./recipes/queue
  test: TestLaterPushKeepsTheProofOfAnUnansweredOne

- promise: A queue command does not delete the dead tasks of a pool.
  file: recipes/queue/dead.go
  old: if mayBePool {
  new: if mayBePool && false {
  package: ./cmd/internal/work
  test: TestScript/cli/queue_or_pool

- promise: A queue burst wakes idle consumers together.
  file: recipes/queue/consumer.go
  old: c.inviteOthers(ctx, items[0])
  new: ''
  package: ./recipes/internal/simtest
  test: TestFrozenIdleWorkerDoesNotStrandAnEarlyItem

- promise: A queue burst invites nobody while a consumer without tickets waits.
  file: recipes/queue/invite.go
  old: ' || !allInvitable(names)'
  new: ''
  package: ./recipes/internal/simtest
  test: TestBurstStartsInOrderWithoutInvitations

- promise: A worker that is late for a queue burst takes the first item.
  file: recipes/queue/invite.go
  old: '!drawnAt.Before(deadline)'
  new: deadline.IsZero()
  package: ./recipes/internal/simtest
  test: TestLateWorkerTakesTheUrgentItemAfterABurst

- promise: A bulk read survives a refused multiRead.
  file: ops/bulk_pass.go
  old: if multi && errors.Is(err, ErrBadArguments) {
  new: if false {
  package: ./ops
  test: TestReadAllAdaptsToMultiReadLimits

- promise: A bulk read recovers its batch size after a refused multiRead.
  file: ops/bulk_budget.go
  old: min(b.multiReadSize+1, maxPerMultiRead)
  new: min(b.multiReadSize, maxPerMultiRead)
  package: ./ops
  test: TestReadAllAdaptsToMultiReadLimits

- promise: An empty transaction is never sent.
  file: ops/request_submit.go
  old: if len(s.txn) == 0 {
  new: if false {
  package: ./ops
  test: TestEmptyTransactionSucceedsButIsNotSentEmpty

- promise: An overloaded Counter still completes calls that have deadlines.
  file: recipes/counter/turn.go
  old: if !hasDeadline ||
  new: if true || !hasDeadline ||
  package: ./recipes/internal/simtest
  test: TestAddsWithDeadlinesOnOneConn

- promise: A failed script leaves later input in an open pipe.
  file: shell/script_reader.go
  old: r.isLimited.Store(true)
  new: r.isLimited.Store(false)
  package: ./cmd/internal/repl
  test: TestFailedScriptLeavesLaterInputInAnOpenPipe

- promise: An interrupted removal of a quota finishes.
  file: ops/znode_quota.go
  old: withGracePeriod(ctx, deleteGracePeriod)
  new: context.WithCancel(ctx)
  package: ./ops
  test: TestInterruptedRemoveQuotaChangesNothingOrFinishes

- promise: A removal of a quota that runs out of time reports the caller's deadline.
  file: ops/znode_quota.go
  old: path, ctx.Err())
  new: path, finishing.Err())
  package: ./ops
  test: TestRemoveQuotaGivesUpAfterItsGracePeriod/unreachable_server

- promise: An uninterrupted removal of a quota waits for a slow server.
  file: ops/znode_quota.go
  old: withGracePeriod(ctx, deleteGracePeriod)
  new: context.WithTimeout(context.WithoutCancel(ctx), deleteGracePeriod)
  package: ./ops
  test: TestRemoveQuotaWaitsForSlowServer

- promise: A worker that stops after claiming an item gives it back.
  file: recipes/queue/work.go
  old: "IsBlocked() {\n\t\treturn w.finishItem(i, \"given back\", i.Release)"
  new: "IsBlocked() {\n\t\treturn w.finishItem(i, \"given back\", i.Done)"
  package: ./recipes/queue
  test: TestStoppedWorkerRunsOrKeepsItsItem

- promise: A push keeps its marker until its outcome is known.
  file: recipes/queue/push_once.go
  old: defer q.freeMarker(ctx, m)
  new: m.pool.keep(m, maxMarkers)
  package: ./recipes/queue
  test: TestLaterPushKeepsTheProofOfAnUnansweredOne

- promise: A status message that cannot be redrawn does not block on a paused terminal.
  file: cmd/internal/report/statusline/statusline.go
  old: write(l.Terminal, text+"\n")
  new: _, _ = l.Terminal.WriteString(text + "\n")
  package: ./cmd/internal/report/statusline
  test: TestPrintDoesNotBlockOnAPausedTerminal
