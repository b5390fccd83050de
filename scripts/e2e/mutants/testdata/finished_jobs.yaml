# These mistakes fail a finished job, repeat or record an unfinished one, or leave a Go program without a safeguard.

- promise: A sleep that nothing waits for does not fail a job.
  file: recipes/runner/internal/watchdog/leftovers_linux.go
  old: 'p.Name == "sleep"'
  new: 'p.Name == "other"'
  package: ./scripts/e2e/wrappers
  test: TestJobShapesThatNeedOnlyAShell/canceled_timer

- promise: A sleep that delays a step is spared.
  file: recipes/runner/internal/watchdog/leftovers_linux.go
  old: ' && p.Parent == t.parentPID()'
  new: ''
  package: ./scripts/e2e/wrappers
  test: TestJobShapesThatNeedOnlyAShell/delayed_step

- promise: A sleep under nohup is spared.
  file: recipes/runner/internal/watchdog/leftovers_linux.go
  old: ' && !isUnderNohup(p)'
  new: ''
  package: ./scripts/e2e/wrappers
  test: TestJobShapesThatNeedOnlyAShell/sleep_under_nohup

- promise: A sleep that feeds a consumer is spared.
  file: recipes/runner/internal/watchdog/leftovers_linux.go
  old: ' && !t.keepsInputOpen(p, all)'
  new: ''
  package: ./scripts/e2e/wrappers
  test: TestJobShapesThatNeedOnlyAShell/sleep_that_feeds_a_consumer

- promise: The logger of a daemon does not fail a job.
  file: recipes/runner/internal/watchdog/process_tree_unix.go
  old: 'return t.groupHasOnlyReaders || t.daemonReaders[p.identity()]'
  new: 'return false'
  package: ./scripts/e2e/wrappers
  test: TestJobShapesThatNeedOnlyAShell/logger_of_a_daemon

- promise: A pipeline behind timeout is unfinished work.
  file: recipes/runner/internal/watchdog/leftovers_linux.go
  old: 't.markReaders(all, t.calledSetsid, true)'
  new: 't.markReaders(all, t.isDaemon, true)'
  package: ./scripts/e2e/wrappers
  test: TestJobShapesThatNeedOnlyAShell/pipeline_behind_timeout

- promise: A reader of unfinished work is no daemon.
  file: recipes/runner/internal/watchdog/leftovers_linux.go
  old: 'return !t.isDaemon(p) }, false)'
  new: 'return false }, false)'
  package: ./scripts/e2e/wrappers
  test: TestJobShapesThatNeedOnlyAShell/consumer_of_both_a_daemon_and_unfinished_work

- promise: A sleep that keeps a server's named pipe open is spared.
  file: recipes/runner/internal/watchdog/leftovers_linux.go
  old: '(isConsole || '
  new: '(isConsole && false || '
  package: ./scripts/e2e/wrappers
  test: TestJobShapesThatNeedOnlyAShell/sleep_that_keeps_a_server's_console_open

- promise: The hint of a job that was cut short says how to keep a server.
  file: cmd/internal/cli/run_command.go
  old: 'job, --leftovers leave if they should outlive it, or'
  new: 'job, or'
  package: ./cmd/internal/coord
  test: TestScript/cli/job_leftovers

- promise: A job that was cut short is not repeated in its period.
  file: recipes/history.go
  old: 'end.CutShort = o.CutShort'
  new: 'end.CutShort = false'
  package: ./recipes
  test: TestJobThatIsCutShortIsNotRepeatedInItsPeriod

- promise: A crash after a period that was cut short is retried.
  file: recipes/once.go
  old: ' || end.At.Before(tried.Began)'
  new: ''
  package: ./recipes
  test: TestOtherFailuresAreRepeatedInTheirPeriod

- promise: Ctrl-C keeps a job from being recorded as done.
  file: recipes/run.go
  old: 'cmd.Interrupted(s)'
  new: '_ = s'
  package: ./scripts/e2e/wrappers
  test: TestKeyboardSignalKeepsJobFromBeingRecordedAsDone/Ctrl-C

- promise: Ctrl-C in a job that runs only once reaches the caller.
  file: recipes/run.go
  old: 'key != 0 && o.Code == 0'
  new: 'key != 0 && o.Code < 0'
  package: ./scripts/e2e/wrappers
  test: TestKeyboardSignalKeepsJobFromBeingRecordedAsDone/loop

- promise: A worker rejects a placeholder that it will not replace.
  file: internal/recipes/braces/braces.go
  old: 'return plain'
  new: 'return plain[:1]'
  package: ./cmd/internal/work
  test: TestScript/cli/worker_warnings

- promise: The command of a watch fails if it was cut short.
  file: cmd/internal/znode/watch.go
  old: 'runner.SurvivorsFail'
  new: 'runner.SurvivorsWarn'
  package: ./cmd/internal/znode
  test: TestScript/cli/command_leftovers

- promise: A watch does not retry a command that was cut short.
  file: internal/recipes/react/react.go
  old: 'remaining <= 0 || o.CutShort'
  new: 'remaining <= 0'
  package: ./cmd/internal/znode
  test: TestScript/cli/command_leftovers

- promise: In Go, a job under a lease fails if it was cut short.
  file: recipes/runner/command.go
  old: 'cmp.Or(c.Survivors, SurvivorsFail)'
  new: 'cmp.Or(c.Survivors, SurvivorsWarn)'
  package: ./recipes/queue
  test: TestWorkKeepsItemWhoseJobIsCutShort

- promise: In Go, a queue's item is not executed as code.
  file: recipes/internal/job/placeholder.go
  old: 'if placeholder != "" {'
  new: 'if false {'
  package: ./recipes/queue
  test: TestWorkChecksPlaceholdersBeforeItTakesAnItem

- promise: In Go, a pool's payload is not executed as code.
  file: recipes/pool/command.go
  old: 'job.CheckPlaceholders(c, o.placeholder)'
  new: 'job.CheckPlaceholders(runner.Command{}, "")'
  package: ./recipes/pool
  test: TestCommandWithMisplacedPlaceholderRunsNoTask

- promise: In Go, Remove keeps a whole chroot.
  file: ops/znode_remove.go
  old: ' || (path == "/" && opts.Recursive)'
  new: ''
  package: ./ops
  test: TestRemoveKeepsWholeChrootUnlessAsked

- promise: In Go, a member's name has no slash.
  file: recipes/internal/owned/name.go
  old: 'strings.Contains(name, "/")'
  new: 'strings.Contains(name, "//")'
  package: ./recipes/group
  test: TestIDWithSlashIsRejectedBeforeAnyWrite

- promise: A job under timeout can read the terminal.
  file: recipes/runner/job_control_unix.go
  old: 'r.followJob()'
  new: '_ = r.followedGroup'
  package: ./scripts/e2e/wrappers
  test: TestJobUnderTimeoutCanReadTerminal/later

- promise: A lock does not take consul's -n=1 for --try.
  file: cmd/internal/coord/lock_run.go
  old: 't.Value == "1"'
  new: 't.Value == "2"'
  package: ./cmd
  test: TestScript/cli/related_command_syntax

- promise: In Go, the export of a chroot is not restored at the real root.
  file: ops/backup/chroot.go
  old: 'c.Absolute("/") == "/"'
  new: 'c.Absolute("/") == ""'
  package: ./ops/backup
  test: TestImportOfChrootNeedsDestination

- promise: In Go, losing the counter of a new znode is an error.
  file: ops/backup/plan_counters.go
  old: 'len(i.lostCounters) == 0'
  new: 'len(i.lostCounters) >= 0'
  package: ./ops/backup
  test: TestImportFailsIfNewZnodeLosesItsCounter

- promise: In Go, an import does not restore an old password.
  file: ops/backup/import.go
  old: 'if i.wrongPassword != nil {'
  new: 'if false {'
  package: ./ops/backup
  test: TestImportDoesNotRestoreOldPassword
