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
}

// record ends an attempt. reason is empty if the attempt has succeeded.
func (k *keyState) record(reason string) {
	k.lastRunTime, k.runningSince = k.runTime(), time.Time{}
	if k.failures == 0 || reason == "" || k.lastRunTime >= stableRun {
		k.failures, k.failingSince = 0, time.Now()
	}
	if reason != "" {
		k.failures++
		k.reason = strings.ToValidUTF8(reason[:min(len(reason), maxReasonBytes)], "")
	}
}

func (k *keyState) runTime() time.Duration {
	if k.runningSince.IsZero() {
		return 0
	}
	return time.Since(k.runningSince)
}

// isFailing reports whether the key is in a crash loop. A single failure is an ordinary restart.
func (k *keyState) isFailing() bool {
	return k.failures > 1 && k.runTime() < min(2*k.lastRunTime+recoveryMargin, stableRun)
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
		return cmp.Or(a.failingSince.Compare(b.failingSince), cmp.Compare(a.key, b.key))
	})

	for _, k := range failing[:min(len(failing), maxFailingKeys)] {
		list = append(list, recipelayout.FailingKey{Key: k.key, Reason: k.reason, Millis: time.Since(k.failingSince).Milliseconds(), CannotStart: k.cannotStart})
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
			published, inDoubt, pause = failing, err != nil, restartPause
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
