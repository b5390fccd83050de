//go:build unix

package cmd

import (
	"context"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/zooctl/zooctl/cmd/cli"
	"github.com/zooctl/zooctl/internal/testutil/hinttest"
	"github.com/zooctl/zooctl/internal/testutil/testkind"
	"github.com/zooctl/zooctl/internal/text/hints"
	"github.com/zooctl/zooctl/localcluster/clustertest"
	"github.com/zooctl/zooctl/ops"
	"github.com/zooctl/zooctl/ops/doctor"
	"github.com/zooctl/zooctl/ops/health"
	"github.com/zooctl/zooctl/ops/wire"
	"github.com/zooctl/zooctl/ops/wire/wiretest"
	"github.com/zooctl/zooctl/recipes"
)

// These tests follow the hints that only a race or a fault provokes. The scripts in testdata/hints have the others.

// steered collects what a line prints, and calls a function at each write. With --trace, that is at each request.
type steered struct {
	mu   sync.Mutex
	text []byte
	at   func(line string)
}

func (s *steered) Write(line []byte) (int, error) {
	if s.at != nil {
		s.at(string(line))
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	s.text = append(s.text, line...)
	return len(line), nil
}

// printedBy runs a line in this process, and returns its stdout and stderr. at may be nil.
func printedBy(ctx context.Context, t *testing.T, at func(line string), words ...string) string {
	home := map[string]string{"HOME": t.TempDir()}
	out := &steered{at: at}
	a := cli.New(strings.NewReader(""), out, out, func(name string) string { return home[name] }, newRoot)
	a.Run(ctx, words)
	a.Shell.Close()
	return string(out.text)
}

func mustCreate(t *testing.T, conn *ops.Conn, path string, o ops.CreateOptions) {
	t.Helper()
	o.Parents = true
	if _, err := conn.Create(t.Context(), path, nil, o); err != nil {
		t.Error(err)
	}
}

func TestAdviceNamesTheClientThatCreatesItsZnodeAgain(t *testing.T) {
	testkind.Slow(t)
	testkind.SkipIfShort(t)
	t.Parallel()
	servers := clustertest.Start(t, 1)
	owner := clustertest.Dial(t, servers)
	mustCreate(t, owner, "/s v c", ops.CreateOptions{})
	said := printedBy(t.Context(), t, func(line string) {
		if strings.HasPrefix(line, "getChildren") || strings.HasPrefix(line, "getAllChildrenNumber") {
			mustCreate(t, owner, "/s v c/alive-", ops.CreateOptions{Ephemeral: true, Sequential: true})
		}
	}, "--servers", servers, "--trace", "rm", "-r", "/s v c")
	if client := hinttest.Follow(t, "outcome.findClient", said); !strings.Contains(client, "127.0.0.1:") {
		t.Errorf("it names no client: %s", client)
	}
}

func TestAdviceShowsTheMembersAfterAChangeOfUnknownOutcome(t *testing.T) {
	testkind.SkipIfShort(t)
	t.Parallel()
	proxy := wiretest.NewProxy(t, clustertest.First(clustertest.Start(t, 3)))
	proxy.CutReply(wire.OpReconfig)
	ctx, giveUp := context.WithCancel(t.Context())
	defer giveUp()
	said := printedBy(ctx, t, func(line string) {
		if strings.HasPrefix(line, "reconfig") {
			giveUp()
		}
	}, "--servers", proxy.Addr, "--trace", "reconfig", "rm", "3", "--force", "--yes")
	if members := hinttest.Follow(t, "admin.checkChange", said); strings.Count(members, "participant") != 3 {
		t.Errorf("the servers have refused the change, and the members are:\n%s", members)
	}
}

func TestAdviceClosesAZnodeThatWasCreatedWhileTheACLChanged(t *testing.T) {
	testkind.SkipIfShort(t)
	t.Parallel()
	servers := clustertest.Start(t, 1)
	admin, proxy := clustertest.Dial(t, servers), wiretest.NewProxy(t, servers)
	proxy.Refuse(wire.OpSetACL, wire.CodeNoAuth)
	local := []wire.ACL{{Perms: wire.PermAll, Scheme: "ip", ID: "127.0.0.1"}}
	mustCreate(t, admin, "/a b", ops.CreateOptions{ACL: local})
	// A lock guesses that its path is open, and corrects the ACL of its entry. The job lasts until the test ends it.
	warning := make(chan string, 1)
	ctx, endJob := context.WithCancel(t.Context())
	var line sync.WaitGroup
	defer line.Wait()
	defer endJob()
	line.Go(func() {
		defer close(warning)
		printedBy(ctx, t, func(text string) {
			if strings.Contains(text, "has just changed") {
				warning <- text
			}
		}, "--servers", proxy.Addr, "lock", "run", "/a b", "--", "sleep", "600")
	})
	hinttest.Follow(t, "ops.setACLAgain", strings.ReplaceAll(<-warning, proxy.Addr, servers), "ENTRY=ip:127.0.0.1:cdrwa")
	entries, _, err := admin.Children(t.Context(), "/a b")
	if err != nil || len(entries) == 0 {
		t.Fatal(entries, err)
	}
	if found, err := admin.ACLs(t.Context(), []string{"/a b/" + entries[0]}); err != nil || !slices.Equal(found[0].ACL, local) {
		t.Error(found, err)
	}
}

func TestAdviceOfDoctorOnOldZnodes(t *testing.T) {
	testkind.Slow(t)
	testkind.SkipIfShort(t)
	t.Parallel()
	servers := clustertest.Start(t, 1)
	conn := clustertest.Dial(t, servers)
	for range 101 {
		mustCreate(t, conn, "/o l d/n-", ops.CreateOptions{Sequential: true})
	}
	for _, client := range []*ops.Conn{conn, clustertest.Dial(t, servers)} {
		mustCreate(t, client, "/l o c k/lock-", ops.CreateOptions{Ephemeral: true, Sequential: true})
	}
	asked := doctor.Ask(t.Context(), health.Config{Ensemble: ops.Config{Servers: []string{servers}}}, false)
	report, err := doctor.Examine(t.Context(), conn, asked, doctor.Options{InLine: recipes.InLine, Now: time.Now().Add(8 * 24 * time.Hour)})
	if err != nil {
		t.Fatal(err)
	}
	var said string
	for _, f := range report.Findings {
		said += hints.WithTargetFlags(f.Advice, []string{"--servers", servers}) + "\n"
	}
	if holder := hinttest.Follow(t, "doctor.showHolder", said); !strings.Contains(holder, "holds") {
		t.Errorf("it names no holder: %s", holder)
	}
	// Only doctor's clock is a week ahead.
	if young := hinttest.Follow(t, "doctor.listOld", said); young != "" {
		t.Errorf("it lists young znodes: %s", young)
	}
}
