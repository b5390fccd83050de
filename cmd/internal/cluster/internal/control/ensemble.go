package control

import (
	"context"
	"crypto/rand"
	"errors"
	"os"
	"strings"
	"time"

	"github.com/zooctl/zooctl/cmd/internal/report/exit"
	"github.com/zooctl/zooctl/internal/proxy/fixture"
	"github.com/zooctl/zooctl/localcluster"
	"github.com/zooctl/zooctl/ops"
)

// operationTimeout limits each operation that involves the servers.
const operationTimeout = 3 * time.Minute

// ensemble is a temporary cluster. It never outlives this process.
type ensemble struct {
	cluster       *localcluster.Cluster
	servers       []string
	hasSeedData   bool
	superuserAuth string    // superuser's USER:PASSWORD, for deleting a test's znodes; empty if hasSeedData is set
	adminConn     *ops.Conn // opened on demand by withAdminConn
	faultOwner    *scope    // the test scope whose server faults have not been repaired yet, or nil
}

func (c *controller) handleUp(ctx context.Context, r *request) (jsonObject, error) {
	ctx, cancel := context.WithTimeout(ctx, operationTimeout)
	defer cancel()

	tick, err := r.Tick.duration("tick", 0)
	if err != nil {
		return nil, err
	}

	clusterSpec := localcluster.Spec{Size: 1, Engine: r.Engine, Tick: tick, Fsync: r.Fsync, ContainerInterval: fixture.ContainerInterval()}
	if r.Size != nil {
		clusterSpec.Size = *r.Size
	}
	switch {
	case clusterSpec.Size < 1:
		return nil, usageErrorf("size is %d: an ensemble must have at least 1 server", clusterSpec.Size)
	case r.Seed == nil:
		clusterSpec.Super = "zooctl:" + rand.Text()
	case *r.Seed == "" || *r.Seed == "-":
		return nil, usageErrorf("seed is %q: expected a file, a directory, CONTEXT:/PATH or disk:DIR", *r.Seed)
	case isMissingFile(*r.Seed):
		return nil, &replyError{Code: exit.NotFound, Message: "the seed " + *r.Seed + ": no such file or folder"}
	default:
		source, err := c.OpenSeed(ctx, *r.Seed, &clusterSpec)
		if err != nil {
			return nil, err
		}
		defer source.Close()
	}

	cluster, status, err := localcluster.Temporary(ctx, clusterSpec)
	if err != nil {
		return nil, err
	}
	e := &ensemble{cluster: cluster, servers: status.Servers, hasSeedData: r.Seed != nil, superuserAuth: clusterSpec.Super}
	return jsonObject{"ensemble": c.ensembles.add(e), "servers": e.servers, "folder": cluster.Folder()}, nil
}

// isMissingFile reports whether seed, the location of an ensemble's initial data, is an absolute path that is
// missing or inaccessible locally. Such a path must be rejected, because OpenSeed could treat it as a znode
// path and copy data from the user's current ensemble.
func isMissingFile(seed string) bool {
	if !strings.HasPrefix(seed, "/") {
		return false
	}
	_, err := os.Lstat(seed)
	return err != nil
}

func (c *controller) handleDown(ctx context.Context, r *request) (jsonObject, error) {
	if _, err := c.ensembles.get("ensemble", r.Ensemble); err != nil {
		return nil, err
	}
	return nil, c.removeEnsemble(ctx, r.Ensemble)
}

func (c *controller) removeEnsembles(ctx context.Context) (err error) {
	for id := range c.ensembles.items {
		err = errors.Join(err, c.removeEnsemble(ctx, id))
	}
	return err
}

func (c *controller) removeEnsemble(ctx context.Context, id int64) error {
	ctx, cancel := context.WithTimeout(ctx, operationTimeout)
	defer cancel()
	e := c.ensembles.items[id]
	delete(c.ensembles.items, id)
	for _, s := range c.scopesOn(e) {
		c.dropScope(s)
	}
	e.closeAdmin()
	return e.cluster.Down(ctx, false)
}

// withAdminConn runs f on the controller's own session, which connects directly to the servers and so is not
// affected by a test's fault rules. f is retried after connection errors, so it must be idempotent.
func (e *ensemble) withAdminConn(ctx context.Context, f func(*ops.Conn) error) error {
	interrupted := func(err error) bool {
		return errors.Is(err, ops.ErrSessionExpired) || errors.Is(err, ops.ErrOutcomeUnknown) || (e.adminConn != nil && ops.Transient(err))
	}
	return ops.Retry(ctx, interrupted, func() (err error) {
		if e.adminConn != nil && e.adminConn.Err() != nil {
			e.closeAdmin()
		}
		if e.adminConn == nil {
			if e.adminConn, err = e.dial(ctx); err != nil {
				return err
			}
		}
		return f(e.adminConn)
	})
}

func (e *ensemble) dial(ctx context.Context) (*ops.Conn, error) {
	cfg := ops.Config{Servers: e.servers}
	if e.superuserAuth != "" {
		cfg.Auth = []ops.Auth{{Scheme: "digest", Data: []byte(e.superuserAuth)}}
	}
	return ops.Dial(ctx, cfg)
}

// closeAdmin closes the admin session. Call it before each server fault, or the session could hang on a
// paused server.
func (e *ensemble) closeAdmin() {
	if e.adminConn != nil {
		_ = e.adminConn.Close() // a failure is harmless, because the session has no ephemeral znodes
		e.adminConn = nil
	}
}
