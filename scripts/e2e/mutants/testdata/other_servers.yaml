- promise: A session outlasts a brief election of ClickHouse Keeper.
  file: ops/session_ping.go
  old: MonotonicNow()-z.refusedSince >= minPingTimeout
  new: MonotonicNow()-z.refusedSince >= 0
  package: ./ops
  test: TestSessionOutlastsBriefElectionsOfClickHouseKeeper

- promise: A stopped follower of ClickHouse Keeper does not count as a live voter.
  file: ops/health/census.go
  old: 'c.Synced = &quorum.Range{Min: 1, Max: synced}'
  new: 'c.Synced = &quorum.Range{Min: synced, Max: synced}'
  package: ./ops/health
  test: TestVerdictOnClickHouseKeeper

- promise: A voter of ClickHouse Keeper that runs standalone is not taken for a learner.
  file: ops/health/members.go
  old: return x.ID == id && x.Observer
  new: return x.ID == id
  package: ./ops/health
  test: TestVerdictOnClickHouseKeeper
