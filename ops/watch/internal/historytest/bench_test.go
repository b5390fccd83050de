package historytest

import (
	"context"
	"fmt"
	"path/filepath"
	"slices"
	"testing"

	"github.com/zooctl/zooctl/internal/server"
	"github.com/zooctl/zooctl/internal/testutil/apachetest"
	"github.com/zooctl/zooctl/internal/testutil/must"
	"github.com/zooctl/zooctl/internal/testutil/testkeeper"
	"github.com/zooctl/zooctl/internal/testutil/testwait"
	"github.com/zooctl/zooctl/internal/testutil/testzk"
)

// benchSpec describes a kind of server.
type benchSpec struct {
	name  string
	start func(*testing.T) (addr string)

	hasOneTimeWatches   bool
	imitatesZooKeeper34 bool // see [run.intercept]
	imitatesOldKeeper   bool
}

var embeddedBenches = []benchSpec{
	{name: "persistent", start: startEmbedded},
	{name: "one-time", start: startEmbedded, hasOneTimeWatches: true, imitatesZooKeeper34: true},
}

var thirdPartyBenches = []benchSpec{
	{name: "apache-3.10", start: apacheFrom("zookeeper-3.10")},
	{name: "apache-3.5", start: apacheFrom("others/zookeeper-3.5"), hasOneTimeWatches: true},
	{name: "keeper", start: startKeeper},
	{name: "keeper-26.9", start: startKeeper, hasOneTimeWatches: true, imitatesOldKeeper: true},
}

// bench runs histories, one at a time.
type bench struct {
	benchSpec

	server    string
	spare     string // replaces server after a data loss
	histories int
}

func newBench(t *testing.T, spec benchSpec) *bench {
	return &bench{benchSpec: spec, server: spec.start(t), spare: spec.start(t)}
}

func (b *bench) isEmbedded() bool {
	return slices.ContainsFunc(embeddedBenches, func(spec benchSpec) bool { return spec.name == b.name })
}

// nextTop returns an unused path for the znodes of a history.
func (b *bench) nextTop() string {
	b.histories++
	return fmt.Sprint("/history-", b.histories)
}

func startEmbedded(t *testing.T) string { return testzk.Embedded(t, 1, func(*server.Config) {}) }

func startKeeper(t *testing.T) string { return testkeeper.Start(t).Addr }

// apacheFrom returns a function that starts a standalone server from jars that 'make tools' has installed.
func apacheFrom(dir string) func(*testing.T) string {
	return func(t *testing.T) string {
		jars := must.Get(filepath.Abs("../../../../.cache/" + dir))(t)
		s := must.Get(apachetest.New(t.TempDir(), jars, 0))(t)[0]
		s.Config = append(s.Config, "forceSync=no")
		s.JVM = []string{"-XX:TieredStopAtLevel=1", "-XX:+UseSerialGC"} // saves CPU time in a short run
		s.Run(t)

		ctx, cancel := context.WithTimeout(t.Context(), testwait.Timeout)
		defer cancel()
		must.Get(s.WaitReady(ctx))(t)
		return s.Address
	}
}
