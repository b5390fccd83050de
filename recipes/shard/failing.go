package shard

import (
	"cmp"
	"context"
	"encoding/json"
	"slices"
	"strings"
	"time"

	"github.com/zooctl/zooctl/internal/await"
	"github.com/zooctl/zooctl/internal/zk/recipelayout"
	"github.com/zooctl/zooctl/ops"
)

const (
	// stableRun is the run time after which a failure is unrelated to the previous one.
	stableRun = time.Minute
	// recoveryMargin is added to twice the run time of the last failure. A key whose command has run for that
	// long is no longer reported.
	recoveryMargin = 3 * time.Second

	// These limits keep the member's znode small.
	maxFailingKeys = 100
	maxReasonBytes = 200
)

// keyState tracks the consecutive failures of one key. It is protected by member.mu.
type keyState struct {
	key          string
	runningSince time.Time // zero unless Do is running
	failures     int
	failingSince time.Time
	lastRunTime  time.Duration
	reason       string
	cannotStart  bool

	// These are set from the warning that a job is slow to pass its health check until a check passes. They outlast
	// the job, so that a restart does not make the key look healthy.
	unreadySince  time.Time
	unreadyReason string
}

// record ends an attempt. reason is empty if the attempt has succeeded.
func (k *keyState) record(reason string) {
	k.lastRunTime, k.runningSince = k.runTime(), time.Time{}
	if k.failures == 0 || reason == "" || k.lastRunTime >= stableRun {
		k.failures, k.failingSince = 0, time.Now()
	}
	if reason != "" {
		k.failures++
		k.reason = shortenReason(reason)
	}
}

func shortenReason(reason string) string {
	return strings.ToValidUTF8(reason[:min(len(reason), maxReasonBytes)], "")
}

func (k *keyState) runTime() time.Duration {
	if k.runningSince.IsZero() {
		return 0
	}
	return time.Since(k.runningSince)
}

// isCrashLooping reports whether the key's job keeps failing. A single failure is an ordinary restart.
func (k *keyState) isCrashLooping() bool {
	return k.failures > 1 && k.runTime() < min(2*k.lastRunTime+recoveryMargin, stableRun)
}

func (k *keyState) isUnready() bool { return !k.unreadySince.IsZero() }

func (k *keyState) isFailing() bool { return k.isCrashLooping() || k.isUnready() }

// since returns when a failing key began to fail.
func (k *keyState) since() time.Time {
	if k.isUnready() {
		return k.unreadySince
	}
	return k.failingSince
}

// describe returns the entry that the member publishes for a failing key.
func (k *keyState) describe() recipelayout.FailingKey {
	reason := k.unreadyReason
	if k.isCrashLooping() {
		reason = k.reason
	}

	return recipelayout.FailingKey{
		Key:         k.key,
		Reason:      reason,
		Millis:      time.Since(k.since()).Milliseconds(),
		CannotStart: k.cannotStart,
	}
}

// recordStartup notes that the running job is slow to pass its first health check, or has passed it if err is nil.
func (k *keyState) recordStartup(err error) {
	if err == nil {
		k.unreadySince = time.Time{}
		return
	}

	switch {
	case k.isUnready():
	case k.isCrashLooping():
		k.unreadySince = k.failingSince
	default:
		k.unreadySince = k.runningSince
	}
	k.unreadyReason = shortenReason(err.Error())
	k.cannotStart = false
}

func (m *member) recordStartup(k *keyState, err error) {
	m.mu.Lock()
	defer m.mu.Unlock()
	k.recordStartup(err)
	m.announceIfFailing(k)
}

// announceIfFailing wakes publishFailures if k is failing. The caller must hold m.mu.
func (m *member) announceIfFailing(k *keyState) {
	if k.isFailing() && len(m.failed) == 0 {
		m.failed <- struct{}{}
	}
}

// failingKeys returns the keys that have been failing longest.
func (m *member) failingKeys() (list []recipelayout.FailingKey) {
	m.mu.Lock()
	defer m.mu.Unlock()

	var failing []*keyState
	for k := range m.states {
		if k.isFailing() {
			failing = append(failing, k)
		}
	}
	slices.SortFunc(failing, func(a, b *keyState) int {
		return cmp.Or(a.since().Compare(b.since()), cmp.Compare(a.key, b.key))
	})

	for _, k := range failing[:min(len(failing), maxFailingKeys)] {
		list = append(list, k.describe())
	}
	return list
}

// publishFailures keeps the failing keys in the member's znode until ctx is done. It writes only when they
// change, so a healthy member sends no requests.
func (m *member) publishFailures(ctx context.Context) {
	var published []recipelayout.FailingKey
	inDoubt := false // the last write may or may not have been applied
	for pause := restartPause; ; {
		failing := m.failingKeys()
		if inDoubt || !slices.EqualFunc(failing, published, func(a, b recipelayout.FailingKey) bool { return a.Key == b.Key && a.Reason == b.Reason }) {
			// Strings and numbers always encode, so Marshal cannot fail.
			data, _ := json.Marshal(recipelayout.ShardMember{Keys: m.digest, Failing: failing})
			_, err := m.conn.Set(ctx, m.node(), data, ops.Any)
			published = failing
			inDoubt = err != nil
			pause = restartPause
			if inDoubt {
				pause = m.conn.SessionTimeout()
			}
		}

		if !await.Sleep(ctx, pause) {
			return
		}
		if len(published) == 0 && !inDoubt {
			select {
			case <-m.failed:
			case <-ctx.Done():
				return
			}
		}
	}
}
