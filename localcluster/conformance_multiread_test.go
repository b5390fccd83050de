package localcluster_test

import (
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/zooctl/zooctl/internal/testutil/must"
	"github.com/zooctl/zooctl/internal/wire"
	"github.com/zooctl/zooctl/internal/wire/wiretest"
)

// connectWithMultiReadLimits starts a server with the given JVM flags and zoo.cfg lines, and opens a session.
func connectWithMultiReadLimits(t *testing.T, engine string, flags []string, lines ...string) *wiretest.Client {
	t.Helper()
	addr := startWithConfig(t, engine, flags, lines...)
	if strings.Contains(must.Get(wiretest.Word(addr, "srvr"))(t), "version: 3.8.") {
		t.Skip("the multiRead limits need Apache ZooKeeper 3.9.7 or later")
	}
	return wiretest.Connect(t, addr, sessionMillis)
}

func readValue(path string) wire.MultiOp    { return wire.MultiOp{Op: wire.OpGetData, Path: path} }
func readChildren(path string) wire.MultiOp { return wire.MultiOp{Op: wire.OpGetChildren, Path: path} }

func TestServerRefusesMultiReadBeyondConfiguredLimits(t *testing.T) {
	for _, engine := range engines() {
		t.Run(engine, func(t *testing.T) {
			c := connectWithMultiReadLimits(t, engine, []string{"-Dzookeeper.multiRead.maxOps=3"}, "multiRead.maxResponseBytes=0x14")
			c.Must(wire.OpCreate, wiretest.Create("/ten", "0123456789", 0))
			c.Must(wire.OpCreate, wiretest.Create("/one", "1", 0))

			// A child counts as four bytes plus the characters of its name, so this list has the size 10.
			c.Must(wire.OpCreate, wiretest.Create("/ten/äöüäöü", "", 0))

			ten, one, missing, list := readValue("/ten"), readValue("/one"), readValue("/missing"), readChildren("/ten")
			for name, test := range map[string]struct {
				reads []wire.MultiOp
				want  wire.Code
			}{
				"as many reads as allowed": {[]wire.MultiOp{one, one, one}, wire.CodeOK},
				"too many reads":           {[]wire.MultiOp{one, one, one, missing}, wire.CodeBadArguments},
				"values at the limit":      {[]wire.MultiOp{ten, ten, missing}, wire.CodeOK},
				"values above the limit":   {[]wire.MultiOp{ten, ten, one}, wire.CodeBadArguments},
				"children at the limit":    {[]wire.MultiOp{list, list}, wire.CodeOK},
				"children above the limit": {[]wire.MultiOp{one, list, list}, wire.CodeBadArguments},
			} {
				got := c.Call(wire.OpMultiRead, &wire.MultiRequest{Ops: test.reads}).Err
				assert.Equal(t, test.want, got, "multiRead with %s", name)
			}

			c.Must(wire.OpCreate, wiretest.Create("/large", strings.Repeat("x", 21), 0))
			assert.Equal(t, wire.CodeOK, c.Call(wire.OpGetData, wiretest.Read("/large")).Err, "getData above the multiRead limit")
		})
	}
}

// Without multiRead.maxResponseBytes, the embedded server throttles the reads after the first 16 MiB.
func TestServerAnswersLargeMultiReadWithinConfiguredLimits(t *testing.T) {
	for _, engine := range engines() {
		t.Run(engine, func(t *testing.T) {
			c := connectWithMultiReadLimits(t, engine, nil, "multiRead.maxOps=0", "multiRead.maxResponseBytes=67108864")
			c.Must(wire.OpCreate, wiretest.Create("/a", strings.Repeat("x", 17<<10), 0))

			reads := slices.Repeat([]wire.MultiOp{readValue("/a")}, 1001)
			reply := c.Must(wire.OpMultiRead, &wire.MultiRequest{Ops: reads})

			var got wire.MultiResponse
			d := wire.NewDecoder(reply.Body)
			got.Decode(&d)
			require.Len(t, got.Results, len(reads), "results of the multiRead")
			assert.Equal(t, wire.OpGetData, got.Results[len(reads)-1].Op, "type of the last result")
		})
	}
}
