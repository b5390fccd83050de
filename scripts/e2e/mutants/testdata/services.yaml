- promise: A supervised session does not survive an outage that has outlasted the cleanup of its tasks.
  file: ops/supervise.go
  old: c.abandonAfterOutage(ctx, c.SessionTimeout())
  new: c.abandonAfterOutage(ctx, time.Hour)
  package: ./recipes/internal/simtest
  test: TestSuperviseGivesUpASessionOnlyAfterASessionTimeoutWithoutAServer

- promise: An outage begins with the first request that a silent server has not answered.
  file: ops/conn_transport.go
  old: min(c.outageStart, k.sentAt)
  new: max(c.outageStart, k.sentAt)
  package: ./recipes/internal/simtest
  test: TestSuperviseCountsAnOutageFromTheFirstUnansweredRequest

- promise: An outage delays the shutdown of a service by at most the connect timeout.
  file: ops/supervise.go
  old: c.abandonAfterOutage(c.ctx, c.cfg.ConnectTimeout)
  new: c.abandonAfterOutage(c.ctx, time.Hour)
  package: ./recipes/internal/simtest
  test: TestSuperviseLimitsAShutdownOnlyDuringAnOutage

- promise: A service with a rejected login fails instead of reconnecting forever.
  file: ops/supervise.go
  old: err != nil || len(cfg.Auth) == 0
  new: 'true'
  package: ./ops
  test: TestSuperviseFailsOnlyIfTheLoginIsRejected
