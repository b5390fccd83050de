package localcluster

import (
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	"sync"
	"time"

	"github.com/zooctl/zooctl/internal/await"
	"github.com/zooctl/zooctl/internal/zk/serverline"
	"github.com/zooctl/zooctl/ops"
)

// srvrAnswer is a server's parsed reply to the srvr command.
type srvrAnswer struct {
	version string
	zxid    string
	mode    string // "" if the server is not serving requests
}

// The backoff between probes of a server that is not ready. The delays of ops.Retry are ten times as long,
// which would slow the start of every embedded ensemble.
const (
	minPollDelay = 2 * time.Millisecond
	maxPollDelay = 50 * time.Millisecond
)

// probeTimeout is the timeout of a four-letter word.
const probeTimeout = time.Second

// querySrvr sends srvr to a server.
func querySrvr(ctx context.Context, addr string) (srvrAnswer, error) {
	text, err := sendFourLetterWord(ctx, addr, "srvr")
	if err != nil {
		return srvrAnswer{}, err
	}
	a := serverline.ParseSrvr(text)
	return srvrAnswer{version: a.Version, zxid: a.Zxid, mode: a.Mode}, nil
}

// sendFourLetterWord sends a four-letter word to a server and returns the reply. It returns "" and no error
// if the server is running but not serving requests.
func sendFourLetterWord(ctx context.Context, addr, word string) (string, error) {
	ctx, cancel := context.WithTimeout(ctx, probeTimeout)
	defer cancel()
	text, err := ops.FourLetterWord(ctx, addr, nil, word)
	if errors.Is(err, ops.ErrNoQuorum) {
		return "", nil
	}
	return text, err
}

// pollUntil calls f with exponential backoff until it returns true or an error, or ctx is done.
func pollUntil(ctx context.Context, f func() (bool, error)) error {
	for pause := minPollDelay; ; pause = min(2*pause, maxPollDelay) {
		ok, err := f()
		if ok || err != nil {
			return err
		}
		if !await.Sleep(ctx, pause) {
			return ctx.Err()
		}
	}
}

// errNotReady is the fallback cause of a startup failure.
var errNotReady = errors.New("the server is not ready")

// checkReplication creates a znode through the first server in addrs and waits until every other server can
// read it.
func checkReplication(ctx context.Context, addrs []string) error {
	conns := make([]*ops.Conn, len(addrs))
	errs := make([]error, len(addrs))
	var wg sync.WaitGroup
	for i, a := range addrs {
		wg.Go(func() { conns[i], errs[i] = ops.Dial(ctx, ops.Config{Servers: []string{a}}) })
	}
	wg.Wait()

	defer func() {
		for _, c := range conns {
			if c != nil {
				wg.Go(func() { _ = c.Close() }) // on failure, the session and its ephemeral znode expire later
			}
		}
		wg.Wait()
	}()
	if err := errors.Join(errs...); err != nil {
		return err
	}

	// Create the znode under /zookeeper, so that it does not trigger a client's child watch on the root.
	path := "/zookeeper/zooctl-ready-" + rand.Text()
	if _, err := conns[0].Create(ctx, path, nil, ops.CreateOptions{Ephemeral: true}); err != nil {
		return err
	}

	for i, c := range conns[1:] {
		wg.Go(func() {
			// A follower of Apache ZooKeeper that has just joined may answer a sync before it has applied all
			// committed writes.
			errs[i] = pollUntil(ctx, func() (there bool, err error) {
				if err = c.Sync(ctx, path); err == nil {
					_, there, err = c.Exists(ctx, path)
				}
				return there, err
			})
			if errs[i] != nil {
				errs[i] = fmt.Errorf("%s: %w", addrs[i+1], errs[i])
			}
		})
	}
	wg.Wait()
	return errors.Join(errs...)
}
