// Package seed populates a new local cluster, either from the location given by --seed or with the demo's
// sample shop.
package seed

import (
	"cmp"
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	"os"
	"strings"

	"github.com/zooctl/zooctl/cmd/internal/data/location"
	"github.com/zooctl/zooctl/internal/sys/dns"
	"github.com/zooctl/zooctl/internal/text/hints"
	"github.com/zooctl/zooctl/localcluster"
	"github.com/zooctl/zooctl/ops"
	"github.com/zooctl/zooctl/ops/backup"
)

const seedFromExport hints.Hint = "authenticate to the source, or export the readable znodes with `zooctl cp {source} @FILE`, and seed from that file"

// Seed is an opened source of seed data. The zero value means that --seed was not given.
type Seed struct {
	env              *location.Env
	name             string // the --seed argument
	tree             backup.Tree
	closeTree        func()
	superCredentials string // superuser credentials as USER:PASSWORD, or ""
	acls             aclPolicy
	written          bool
}

// Open reads the entire --seed source, so that invalid input fails before any server starts, and configures
// spec to populate the cluster from it. The caller must close the Seed after the cluster has started.
func Open(ctx context.Context, env *location.Env, name string, spec *localcluster.Spec) (*Seed, error) {
	s := &Seed{env: env, name: name, superCredentials: spec.Super}
	s.acls.supportsX509 = spec.TLS || spec.Engine == "apache" || (spec.Engine == "" && spec.Dist != "")

	var err error
	s.tree, s.closeTree, err = env.Read(ctx, expandEnsembleName(env, name))
	if unread, partial := errors.AsType[ops.Failures](err); partial && len(unread) > 0 {
		s.Close()
		return nil, s.incompleteError(unread)
	}
	if err != nil {
		return nil, err
	}

	ids, err := s.scan(ctx)
	if err != nil {
		s.Close()
		return nil, err
	}

	spec.SeedID, spec.OtherSeedIDs = ids[0], ids[1:]
	spec.Seed = s.populate
	spec.SkipACL = s.acls.restrictedCount > 0 && spec.Super == ""
	return s, nil
}

// expandEnsembleName turns a bare context name, cluster name, HOST:PORT or dns-srv://NAME into the location of that
// ensemble's root. Other arguments are returned unchanged.
func expandEnsembleName(env *location.Env, arg string) string {
	if _, err := os.Lstat(env.LocalPath(arg)); err == nil {
		return arg
	}
	if env.IsEnsemble(arg) {
		return arg + ":/"
	}

	hasPath := strings.Contains(strings.TrimPrefix(arg, dns.SRVPrefix), "/")
	if !hasPath && env.Parse(arg+"/").Znode {
		return arg + "/"
	}
	return arg
}

// Skipped reports whether the source was read but not written to a cluster.
func (s *Seed) Skipped() bool { return s.tree != nil && !s.written }

// Close releases the source.
func (s *Seed) Close() {
	if s.closeTree != nil {
		s.closeTree()
	}
}

// incompleteError returns the error for a live source with unreadable znodes. A partial copy could be
// mistaken for the whole tree.
func (s *Seed) incompleteError(unread ops.Failures) error {
	where := unread[0].Path
	if len(unread) > 1 {
		where += fmt.Sprintf(" and %d more", len(unread)-1)
	}
	err := fmt.Errorf("--seed %s: cannot read %s: %w", s.name, where, unread[0].Err)
	return s.env.Fail("", err, seedFromExport.With(s.name))
}

// scan reads the entire tree, which validates it, and collects statistics about its ACLs. It returns the tree's
// fingerprints.
func (s *Seed) scan(ctx context.Context) ([]string, error) {
	var sums fingerprints
	for n, err := range s.tree.Nodes(ctx) {
		if err != nil {
			return nil, err
		}
		if !n.Ephemeral {
			s.acls.count(n.ACL)
			sums.add(n, n.Path == s.tree.Root())
		}
	}
	return sums.strings(), nil
}

// populate writes the tree to the servers. It bypasses package mutation, since a new cluster has nothing to
// protect or undo.
func (s *Seed) populate(ctx context.Context, servers []string) error {
	// An import needs an identity to create children under a restricted ACL. The identity does not appear in
	// the final ACLs.
	identity := cmp.Or(s.superCredentials, "seed:"+rand.Text())
	conn, err := ops.Dial(ctx, ops.Config{Servers: servers, Auth: []ops.Auth{{Scheme: "digest", Data: []byte(identity)}}})
	if err != nil {
		return err
	}
	defer func() { _ = conn.Close() }() // a close error is harmless, since every write has been acknowledged

	counts, warnings, err := s.write(ctx, conn)
	if err != nil {
		return fmt.Errorf("--seed %s: %w", s.name, err)
	}

	s.written = true
	s.env.Notice(s.summary(counts))
	for _, line := range append(s.acls.notices(s.superCredentials != ""), warnings...) {
		s.env.Notice(line)
	}
	return nil
}

func (s *Seed) write(ctx context.Context, conn *ops.Conn) (counts backup.Counts, warnings []string, err error) {
	bar := s.env.Progress("seeded", 0)
	defer bar.Stop()

	// Overwrite affects only "/", because the cluster is new. It has no other applications that a missing chroot could
	// harm, and the session is not that of the source's users.
	opts := backup.ImportOptions{Path: s.tree.Root(), Overwrite: true, AllowLockout: true, MapACL: s.acls.makeStorable, Progress: bar.Show}
	opts.OnMessage = func(line string) {
		line, _, _ = strings.Cut(line, ": --max-advance") // drop the hint about an import flag that does not apply here
		warnings = append(warnings, line)
	}
	opts.SkipCostlyCounters = true // large counters must not prevent seeding from production data
	counts, err = backup.Apply(ctx, conn, s.tree, opts)
	return counts, warnings, err
}

func (s *Seed) summary(n backup.Counts) string {
	text := fmt.Sprintf("seeded %s from %s: created %d", s.tree.Root(), s.name, n[backup.Create])
	if n[backup.Ephemeral] > 0 {
		text += fmt.Sprintf(", left out %d ephemeral", n[backup.Ephemeral])
	}
	return text
}
