- promise: A session leaves a ClickHouse Keeper server that has no leader.
  file: ops/session_ping.go
  old: z.refusedSince = cmp.Or(z.refusedSince, sent)
  new: z.refusedSince = cmp.Or(sent, z.refusedSince)
  package: ./ops
  test: TestSessionLeavesClickHouseKeeperThatHasNoLeader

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
