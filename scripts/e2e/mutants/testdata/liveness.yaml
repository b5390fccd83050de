# Mistakes in the health checks of leaders and shards. A wrong verdict terminates a healthy service.

- promise: Failed health checks do not terminate a job that has not passed one yet.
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
  old: r.checks.isStopping || r.outcome.Lost
  new: r.outcome.Lost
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
  old: countsAsFailure && conn != nil
  new: countsAsFailure && false
  package: ./recipes/runner
  test: TestChecksWaitForTheEnsembleOnlyAfterAFailure

- promise: A health check does not get the terminal.
  file: cmd/internal/cmdline/healthflags/check.go
  old: probe.NoInput{},
  new: nil,
  package: ./cmd/internal/coord
  test: TestHealthCheckLeavesTheTerminalToTheJob

- promise: An unhealthy leader counts as having lost the leadership.
  file: cmd/internal/coord/internal/holding/candidate.go
  old: true, cmp.Or(res.LostErr, err)
  new: false, cmp.Or(res.LostErr, err)
  package: ./cmd/internal/coord
  test: TestScript/cli/elect_run_health

- promise: A health check does not hide a job's daemon.
  file: recipes/runner/orphans_linux.go
  old: other.noWatchdog && !other.isCheck
  new: other.noWatchdog
  package: ./recipes/runner
  test: TestJobKeepsItsDaemonDuringACheck

- promise: A slow starter without a standby is never restarted.
  file: cmd/internal/coord/internal/holding/standby.go
  old: 'len(candidates) > 1'
  new: 'len(candidates) > 0'
  package: ./cmd/internal/coord/internal/holding
  test: TestLeaderThatNeverPassesGivesWayOnlyToAStandby

- promise: A slow starter gets more time on each attempt.
  file: cmd/internal/coord/internal/holding/candidate.go
  old: 'startLimit *= startLimitGrowth'
  new: 'startLimit *= 1'
  package: ./cmd/internal/coord/internal/holding
  test: TestStartLimitGrowsWithEachAttempt

- promise: The start limit spares a job that has passed a health check.
  file: recipes/runner/liveness_unix.go
  old: 'r.checks.cancelStartLimit == nil || isUnchecked'
  new: 'isUnchecked'
  package: ./recipes/runner
  test: TestChecksFollowTheStateOfTheJob

- promise: A graceful shutdown after SIGQUIT outlasts failing health checks.
  file: recipes/runner/liveness_unix.go
  old: 'r.checks.judge = probe.Liveness{}'
  new: '_ = r.checks.judge'
  package: ./recipes/runner
  test: TestChecksFollowTheStateOfTheJob

- promise: The stderr of a health check does not reach ZooKeeper.
  file: recipes/runner/liveness_unix.go
  old: '"%s: %v", verdict, failure)'
  new: '"%s: %v", verdict, probe.Describe(failure))'
  package: ./cmd/internal/coord
  test: TestScript/cli/elect_run_health

- promise: A graceful shutdown after SIGQUIT ends --rejoin, even if it passes a health check.
  file: cmd/internal/coord/internal/holding/thread_dump.go
  old: '!d.gotOther && errors.Is(err, probe.ErrUnhealthy)'
  new: '!d.gotOther && !errors.Is(err, probe.ErrNotRun)'
  package: ./cmd/internal/coord
  test: TestScript/cli/elect_run_health
