# Mistakes in the cache of a watcher, and in the mirrors and waits that depend on it.

- promise: A watcher caches a znode only after its parent.
  file: ops/watch/reconcile.go
  old: 'case old == nil && r.lacksParent(s.path):'
  new: 'case false:'
  package: ./ops/watch
  test: TestParentIsCreatedBeforeItsChildInOneTransaction

- promise: A watcher reads a parent whose creation was withheld.
  file: ops/watch/read.go
  old: 'b.addUnknownParent(s)'
  new: '_ = s'
  package: ./ops/watch
  test: TestUnreadableParentIsCachedBeforeItsChild

- promise: A watcher that resumes keeps the children of an unreadable znode.
  file: ops/watch/state.go
  old: 'w.restoreAncestors(m.Path)'
  new: '_ = m'
  package: ./ops/watch
  test: TestUnreadableParentIsCachedBeforeItsChild

- promise: A watcher rereads a listed child that was missing a moment ago.
  file: ops/watch/read.go
  old: 'exists = !read.isMissing()'
  new: 'exists = exists || !read.isMissing()'
  package: ./ops/watch
  test: TestZnodeThatReturnsBeforeItsParentIsListedIsFollowed

- promise: A watcher keeps the new descendants of a recreated znode.
  file: ops/watch/read.go
  old: 'b.addChildrenOfRecreated(s)'
  new: '_ = s'
  package: ./ops/watch
  test: TestDescendantsSurviveTheLateNoticeOfARecreatedParent

- promise: A watcher lists a znode that has become readable.
  file: ops/watch/read.go
  old: 'else if b.mayHaveUnknownChildren(s)'
  new: 'else if false'
  package: ./ops/watch
  test: TestRepairedZnodeIsListed

- promise: A watcher reports a znode that is readable again.
  file: ops/watch/reconcile.go
  old: 'if isWritten || wasDenied {'
  new: 'if isWritten || (wasDenied && false) {'
  package: ./ops/watch
  test: TestACLChangeIsReportedOnlyIfItChangesWhatIsReadable

- promise: A watcher reports a short-lived znode before the deletion of its parent.
  file: ops/watch/reconcile.go
  old: 'r.emitShortLived(path)'
  new: '_ = path'
  package: ./ops/watch
  test: TestShortLivedZnodeIsReportedWithinItsParentsLifetime

- promise: A watcher with one-time watches polls only unreadable znodes.
  file: ops/watch/poll.go
  old: 'if !w.tail.Stays() {'
  new: 'if false {'
  package: ./ops/watch
  test: TestOnlyUnreadableZnodesArePolledWithOneTimeWatches

- promise: A wait confirms conditions on several znodes.
  file: ops/watch/wait_proof.go
  old: '|| !t.watcher.isBehind()'
  new: '|| true'
  package: ./ops/watch
  test: TestWaitIsNotFooledByAJobThatKeepsBeingRenamed

- promise: A wait counts a match that was renamed before it could be read.
  file: ops/watch/wait.go
  old: 'w.onSkip = t.considerSkipped'
  new: '_ = t'
  package: ./ops/watch
  test: TestWaitIsNotFooledByAJobThatKeepsBeingRenamed

- promise: A wait does not trust one batch that has missed states.
  file: ops/watch/wait_proof.go
  old: 'p.doubtful >= maxDoubtfulBatches'
  new: 'true'
  package: ./ops/watch
  test: TestWaitIsNotFooledByZnodesThatTakeTurns

- promise: A wait does not take a poll for a confirmation.
  file: ops/watch/wait_proof.go
  old: 'w.polls.next = laterOf(w.polls.next, time.Now().Add(minPollInterval))'
  new: '_ = w'
  package: ./ops/watch
  test: TestWaitDoesNotTakeAPollForAConfirmation

- promise: A wait does not take an unread value for an empty one.
  file: ops/watch/wait_proof.go
  old: '&& !needsValue'
  new: '|| needsValue'
  package: ./ops/watch
  test: TestShortLivedZnodeProvesOnlyWhatIsKnownOfIt

- promise: A wait does not end its stable period without a connection.
  file: ops/watch/wait_proof.go
  old: 'return w.tail == nil || w.batch != nil || w.tail.HasNotices()'
  new: 'return w.tail != nil && (w.batch != nil || w.tail.HasNotices())'
  package: ./ops/watch
  test: TestStablePeriodEndsOnlyWithAConnection

- promise: A mirror cleans a directory whose znode has become readable.
  file: internal/ops/mirror/mirror.go
  old: 'if len(directories) > 0 {'
  new: 'if false {'
  package: ./internal/ops/mirror
  test: TestMirrorCleansADirectoryThatBecomesReadable

- promise: A mirror synchronizes only the directory of a znode that has become readable.
  file: internal/ops/mirror/mirror.go
  old: 'm.syncDirectories(directories)'
  new: 'm.syncAll()'
  package: ./internal/ops/mirror
  test: TestRepairLeavesTheRestOfTheDirectoryAlone

- promise: A mirror copies the children that an unreadable leaf has gained.
  file: internal/ops/mirror/mirror.go
  old: 'if denialEnded || slices'
  new: 'if (denialEnded && false) || slices'
  package: ./internal/ops/mirror
  test: TestMirrorCopiesAChildThatAnUnreadableLeafHasGained

- promise: A mirror that starts during an import waits for the rest.
  file: internal/ops/mirror/data_loss.go
  old: 'opts.EarlierPzxid = written.pzxid()'
  new: 'opts.EarlierPzxid = 0'
  package: ./internal/ops/mirror
  test: TestStartDuringAnImport

- promise: A watcher corrects a number of children that includes one that it never cached.
  file: ops/watch/selection.go
  old: w.recordCounts(events)
  new: _ = w
  package: ./ops/watch/internal/historytest
  test: TestFollowersPassKnownHistories

- promise: A list of members never shows half of a transaction.
  file: ops/watch/lists.go
  old: 'case !l.isBehind():'
  new: 'case true:'
  package: ./ops/watch/internal/historytest
  test: TestFollowersPassKnownHistories

- promise: A list that is read during constant changes has no value that was written after its listing.
  file: ops/watch/lists_read.go
  old: s.Stat.Mzxid <= cut.Zxid
  new: s.Stat.Mzxid > 0
  package: ./ops/watch/internal/historytest
  test: TestFollowersPassKnownHistories

- promise: A list that is read during constant changes has no stale value from the cache.
  file: ops/watch/lists_read.go
  old: ' && !l.mayBeStale(path)'
  new: ''
  package: ./ops/watch/internal/historytest
  test: TestFollowersPassKnownHistories

- promise: A list does not omit the successor in a handover that is too fast to read.
  file: ops/watch/lists.go
  old: if l.mayBeHandover(read) {
  new: if false {
  package: ./recipes/internal/simtest
  test: TestGroupWatchShowsNoHalfOfHandoversThatAreTooFastToRead

- promise: A value follows a restore that its session has survived.
  file: ops/watch/value.go
  old: connectionChanged := v.conn.Changed()
  new: var connectionChanged chan struct{}
  package: ./scripts/examples/service
  test: TestServiceFollowsARestoreFromABackup
