// Package testzk starts embedded servers and opens sessions for zooctl's own tests. Package clustertest has the
// helpers that other programs need too.
package testzk

import (
	"fmt"
	"os"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/zooctl/zooctl/internal/testutil/testwait"
	"github.com/zooctl/zooctl/internal/wire/wiretest"
	"github.com/zooctl/zooctl/ops"
)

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
