package clustertest

import (
	"errors"
	"fmt"
	"os"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/zooctl/zooctl/internal/testutil/testwait"
	"github.com/zooctl/zooctl/ops"
	"github.com/zooctl/zooctl/ops/wire/wiretest"
)

// Patience is the timeout for conditions that a test expects to become true. It is long enough for very slow
// machines.
const Patience = testwait.Timeout

// Shortest is a session timeout below the minimum, so the servers grant their minimum.
const Shortest = time.Millisecond

// EnvInt returns the integer in an environment variable, or def if it is not set.
func EnvInt(t testing.TB, variable string, def int) int {
	t.Helper()
	text := os.Getenv(variable)
	if text == "" {
		return def
	}
	n, err := strconv.Atoi(text)
	if err != nil {
		t.Fatalf("%s: %v", variable, err)
	}
	return n
}

// First returns the address of the first server in a connection string.
func First(servers string) string {
	addr, _, _ := strings.Cut(servers, ",")
	return addr
}

// Dial opens a session that is closed when the test finishes. The session timeout defaults to 30s.
func Dial(t testing.TB, servers string, timeout ...time.Duration) *ops.Conn {
	t.Helper()
	session := 30 * time.Second
	for _, d := range timeout {
		session = d
	}
	c, err := ops.Dial(t.Context(), ops.Config{Servers: strings.Split(servers, ","), SessionTimeout: session, ConnectTimeout: testwait.Timeout})
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = c.Close() }) // the session expires anyway
	return c
}

// Until polls ok until it returns true, and fails the test after [Patience]. The what argument describes the
// condition in the failure message.
func Until(t testing.TB, what string, ok func() bool) {
	t.Helper()
	testwait.Until(t, what, ok)
}

// Children returns the children of a znode after a sync. A missing znode counts as having no children,
// because the server may have deleted it as an empty container.
func Children(t testing.TB, c *ops.Conn, path string) []string {
	t.Helper()
	names, err := c.FreshChildren(t.Context(), path)
	if err != nil && !errors.Is(err, ops.ErrNoNode) {
		t.Fatal(err)
	}
	return names
}

// Watches returns the number of watches on all servers.
func Watches(t testing.TB, servers string) (sum int) {
	t.Helper()
	for addr := range strings.SplitSeq(servers, ",") {
		text, err := wiretest.Word(addr, "mntr")
		if err != nil {
			t.Fatal(err)
		}

		_, rest, ok := strings.Cut(text, "zk_watch_count\t")
		var n int
		if _, err := fmt.Sscan(rest, &n); !ok || err != nil {
			t.Fatalf("cannot read zk_watch_count from mntr: %v", err)
		}
		sum += n
	}
	return sum
}
