# These mistakes make health or doctor blame the wrong server, or give dangerous advice.

- promise: doctor names the replica that differs, not the majority.
  file: internal/ops/doctor/digests.go
  old: disagreements[server]++
  new: disagreements[server] = 1
  package: ./internal/ops/doctor
  test: TestReplicasDifferNamesTheServersInTheMinority

- promise: The advice for a heavy session names that session.
  file: internal/ops/doctor/znode_rules.go
  old: emptySession.With(strings.TrimPrefix(subject, "session "))
  new: emptySession.With(strings.TrimSpace(subject))
  package: ./cmd/internal/e2e
  test: TestDoctorSuggestsEmptyingAHeavySessionBeforeItEnds

- promise: Discovery does not call a member down because it has only a TLS port.
  file: ops/health/picture.go
  old: return s.origin.listsOnlyTLS && !replied
  new: return false && !replied
  package: ./ops/health
  test: TestDiscoveryDoesNotCallATLSOnlyMemberDown

- promise: A member with a TLS line is reported if its plaintext port replies that it has no quorum.
  file: ops/health/picture.go
  old: return s.origin.listsOnlyTLS && !replied
  new: return s.origin.listsOnlyTLS && (replied || !replied)
  package: ./ops/health
  test: TestDiscoveryDoesNotCallATLSOnlyMemberDown
