//go:build unix

package cmd

import (
	"context"
	"strings"
	"sync"
	"testing"

	"github.com/zooctl/zooctl/cmd/cli"
	"github.com/zooctl/zooctl/internal/advicetest"
	"github.com/zooctl/zooctl/internal/testkind"
	"github.com/zooctl/zooctl/localcluster/clustertest"
	"github.com/zooctl/zooctl/ops"
)

// These tests follow the hints that only a race or a fault provokes. The scripts in testdata/advice have the others.

// steered collects what a line prints, and calls a function at each write. With --trace, that is at each request.
type steered struct {
	mu   sync.Mutex
	text []byte
	at   func()
}

func (s *steered) Write(line []byte) (int, error) {
	if s.at != nil {
		s.at()
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	s.text = append(s.text, line...)
	return len(line), nil
}

// printedBy runs a line in this process, and returns its stdout and stderr. at may be nil.
func printedBy(ctx context.Context, t *testing.T, at func(), words ...string) string {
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
	t.Parallel()
	servers := clustertest.Start(t, 1)
	owner := clustertest.Dial(t, servers)
	mustCreate(t, owner, "/s v c", ops.CreateOptions{})
	said := printedBy(t.Context(), t, func() {
		mustCreate(t, owner, "/s v c/alive-", ops.CreateOptions{Ephemeral: true, Sequential: true})
	}, "--servers", servers, "--trace", "rm", "-r", "/s v c")
	if client := advicetest.Follow(t, "outcome.findClient", said); !strings.Contains(client, "127.0.0.1:") {
		t.Errorf("it names no client: %s", client)
	}
}
