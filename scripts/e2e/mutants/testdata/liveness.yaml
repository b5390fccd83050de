# Mistakes in the health checks of leaders and shards. A wrong verdict terminates a healthy service.

- promise: A job that has not passed a health check yet is never terminated.
  file: internal/probe/liveness.go
  old: 'case l.hasPassed:'
  new: 'case true:'
  package: ./internal/probe
  test: TestLivenessVerdicts

- promise: A health check that cannot start does not count as a failure.
  file: internal/probe/liveness.go
  old: errors.Is(result, ErrNotRun)
  new: 'false'
  package: ./internal/probe
  test: TestLivenessVerdicts

- promise: A job that is shutting down is not judged by its health check.
  file: recipes/runner/liveness_unix.go
  old: r.wasInterrupted || r.keyboardSignal != 0
  new: r.keyboardSignal != 0
  package: ./recipes/runner
  test: TestChecksFollowTheStateOfTheJob

- promise: A job that zooctl has paused is not judged by its health check.
  file: recipes/runner/liveness_unix.go
  old: isExcused || r.isPaused() ||
  new: isExcused ||
  package: ./recipes/runner
  test: TestChecksFollowTheStateOfTheJob

- promise: An outage of ZooKeeper counts as one failed health check.
  file: recipes/runner/liveness_unix.go
  old: result != nil && conn != nil
  new: 'false'
  package: ./recipes/runner
  test: TestChecksWaitForTheEnsembleOnlyAfterAFailure

- promise: A health check does not get the terminal.
  file: cmd/internal/cmdline/healthflags/check.go
  old: probe.NoInput{},
  new: nil,
  package: ./cmd/coord
  test: TestHealthCheckLeavesTheTerminalToTheJob

- promise: An unhealthy leader counts as having lost the leadership.
  file: cmd/coord/internal/holding/candidate.go
  old: true, cmp.Or(res.LostErr, err)
  new: false, cmp.Or(res.LostErr, err)
  package: ./cmd/coord
  test: TestScript/cli/elect_run_health

- promise: A health check does not hide a job's daemon.
  file: recipes/runner/orphans_linux.go
  old: other.noWatchdog && !other.isCheck
  new: other.noWatchdog
  package: ./recipes/runner
  test: TestJobKeepsItsDaemonDuringACheck
