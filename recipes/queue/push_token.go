package queue

import (
	"context"
	"crypto/rand"
	"errors"
	"slices"
	"strings"
	"time"

	"github.com/zooctl/zooctl/internal/wire"
	"github.com/zooctl/zooctl/internal/zk/recipelayout"
	"github.com/zooctl/zooctl/internal/zk/session"
	"github.com/zooctl/zooctl/ops"
	"github.com/zooctl/zooctl/recipes/internal/txn"
)

// pushToken is an idempotency token: a persistent znode that is created before a push and deleted by the push
// transaction. The transaction can therefore be applied at most once, and any session can check whether it
// was, so a push can be resumed on a new session.
type pushToken struct {
	path           string
	parentCzxid    int64     // detects that the token's parent was recreated
	zxidBeforePush int64     // a zxid from before the push
	created        time.Time // wall-clock time, which keeps advancing while the machine sleeps
}

const (
	tokenPrefix = "ticket-" // a stored name, unrelated to the consumers' tickets
	// Tokens left behind by killed producers are deleted after tokenLifetime. A producer accepts a missing
	// token as proof of its push only for the much shorter tokenTrustPeriod.
	tokenLifetime    = 24 * time.Hour
	tokenTrustPeriod = time.Hour
	// tokenDeleteTimeout bounds the time that a failed push spends deleting its token.
	tokenDeleteTimeout = time.Second
)

var errTokenInconclusive = errors.New("cannot verify the push: another client may have deleted the znode that records whether the push succeeded")

// createToken creates an idempotency token. It returns nil if the push has to proceed without one: the queue
// is new, the client lacks delete permission, or the token would cost an extra round trip.
func (q *Queue) createToken(ctx context.Context) *pushToken {
	now, dir := time.Now().Round(0), q.metaPath(recipelayout.QueuePushing)
	t := &pushToken{path: ops.Join(dir, tokenPrefix+utcDate(now, 0)+"-"+rand.Text()), created: now}

	// This transaction fails unless the client may also delete the token.
	create := append(txn.CheckAbsent(t.path), txn.Create(t.path, nil))
	_, found, err := q.conn.CreateThenRead(session.AssumeOpenACL(ctx), create, []string{dir}, nil)
	if isOutcomeUnknown(err) || (err == nil && found[0].Err != nil) {
		q.deleteToken(ctx, t)
		return nil
	}
	if err != nil {
		return nil
	}

	t.parentCzxid, t.zxidBeforePush = found[0].Stat.Czxid, found[0].Stat.Pzxid
	q.removeOldTokens(ctx, t, found[0].Children, tokenLifetime)
	return t
}

// deleteToken deletes an unused token, even if ctx is done or its fence is lost.
func (q *Queue) deleteToken(ctx context.Context, t *pushToken) {
	ctx, cancel := context.WithTimeout(session.WithoutFence(context.WithoutCancel(ctx)), tokenDeleteTimeout)
	defer cancel()
	_ = q.conn.DeleteSurely(ctx, t.path) // on failure, a later push deletes the token after tokenLifetime
}

// removeOldTokens deletes the tokens among names that were created at least lifetime before own, the token of
// the current push. The date in each name avoids reading recent tokens, but the decision is based on server
// timestamps.
func (q *Queue) removeOldTokens(ctx context.Context, own *pushToken, names []string, lifetime time.Duration) {
	paths := []string{own.path}
	for _, name := range names {
		if strings.HasPrefix(name, tokenPrefix) && name < tokenPrefix+utcDate(own.created, -1) && len(paths) <= maxInFlight {
			paths = append(paths, q.metaPath(recipelayout.QueuePushing, name))
		}
	}
	if len(paths) == 1 {
		return
	}

	found, err := q.conn.ReadAll(ctx, paths, ops.Want{Stat: true})
	if err != nil || found[0].Err != nil {
		return
	}

	_ = forEachConcurrently(found, func(i int, f *ops.Found) error { // on failure, a later push tries again
		if i == 0 || f.Err != nil || found[0].Stat.Ctime-f.Stat.Ctime < lifetime.Milliseconds() {
			return nil
		}
		return q.conn.Delete(ctx, paths[i], ops.Any)
	})
}

// pushWithToken applies a push exactly once, even across a session loss.
func (q *Queue) pushWithToken(ctx context.Context, push []wire.MultiOp, t *pushToken) error {
	all := slices.Concat([]wire.MultiOp{txn.Delete(t.path)}, push)
	unanswered := false
	err := q.write(ctx, all, func() (bool, error) {
		unanswered = true
		return q.isTokenUsed(ctx, t)
	})

	cause, _ := errors.AsType[*ops.Error](err)
	gone := errors.Is(err, ops.ErrNoNode) && cause.Path == t.path
	switch {
	case err == nil, isOutcomeUnknown(err):
		return err
	case gone && unanswered: // an earlier attempt may have been applied late
		if used, _ := q.isTokenUsed(ctx, t); !used {
			return &ops.Error{Op: "queue", Path: q.path, Err: ops.ErrOutcomeUnknown}
		}
		return nil
	case gone: // another client has deleted the token, so push without one
		_, err = q.pushOnce(ctx, push, "")
		return err
	}

	q.deleteToken(ctx, t)
	// Once the counter is exhausted, Apache ZooKeeper repeats the last sequence number.
	if errors.Is(err, ops.ErrNodeExists) && ops.Parent(cause.Path) == q.entriesDir {
		return q.errSequenceExhausted()
	}
	return err
}

// isTokenUsed reports whether the push transaction has deleted its token.
func (q *Queue) isTokenUsed(ctx context.Context, t *pushToken) (bool, error) {
	names, dir, err := q.conn.Children(ctx, ops.Parent(t.path))
	switch {
	case err != nil, slices.Contains(names, ops.Base(t.path)):
		return false, err
	case dir.Czxid != t.parentCzxid, time.Since(t.created) > tokenTrustPeriod:
		return false, errTokenInconclusive
	}

	// The token is gone, but another client may have deleted it. A successful push would also have changed
	// the list of items, so require that too. This is not proof, because other clients change that list as
	// well.
	entries, _, err := q.conn.Exists(ctx, q.entriesDir)
	switch {
	case errors.Is(err, ops.ErrNoAuth): // producers are not required to have read permission
	case err != nil:
		return false, err
	case entries.Pzxid <= t.zxidBeforePush:
		return false, errTokenInconclusive
	}
	return true, nil
}
