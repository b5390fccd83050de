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

- promise: A process that reconnects to ClickHouse Keeper counts once at a barrier.
  file: recipes/barrier/orphans.go
  old: isSameBarrier && other != r
  new: isSameBarrier && other == nil
  package: ./recipes/internal/simtest
  test: TestDoubleBarrierAdmitsNAtATime

- promise: A unique group member does not mistake its lost session for another member.
  file: recipes/group/member.go
  old: m.hasLost(stat.EphemeralOwner)
  new: "false"
  package: ./recipes/internal/simtest
  test: TestGroupMembersRejoinAfterFaults

- promise: A client keeps its connection to a slow ClickHouse Keeper.
  file: ops/conn.go
  old: s != nil && canResume
  new: s != nil && (canResume || true)
  package: ./ops
  test: TestCutKeepsTheConnectionOnlyOnClickHouseKeeper
