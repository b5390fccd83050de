//go:build unix

package examples_test

import (
	"cmp"
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/zooctl/zooctl/internal/testutil/apachetest"
	"github.com/zooctl/zooctl/internal/testutil/must"
	"github.com/zooctl/zooctl/internal/testutil/testkind"
	"github.com/zooctl/zooctl/ops"
)

// procedure follows a section of the manual on Apache ZooKeeper.
type procedure struct {
	*workspace

	text string
	all  []*apachetest.Server // none has a member list at first
	line map[int]string       // the server.N line for each ID
}

// newProcedure prepares n servers, and starts none.
func newProcedure(t *testing.T, guide, heading string, n int) *procedure {
	t.Helper()
	jars := os.Getenv("ZOOCTL_TEST_DIST")
	if jars == "" {
		t.Skip("needs the jars of ZOOCTL_TEST_DIST")
	}

	page := string(must.Get(os.ReadFile("../../docs/guides/" + guide))(t))
	_, section, found := strings.Cut(page, "### "+heading+"\n")
	require.True(t, found, "%s should have the section %q", guide, heading)
	section, _, _ = strings.Cut(section, "\n##")

	p := &procedure{text: section, all: must.Get(apachetest.New(t.TempDir(), jars, n))(t), line: make(map[int]string)}
	p.workspace = newWorkspaceOn(t, func(*testing.T, string) string { return "" })
	for _, s := range p.all {
		p.line[s.ID] = s.Config[slices.IndexFunc(s.Config, isServerLine)+s.ID-1]
		s.Config = append(slices.DeleteFunc(s.Config, isServerLine), "initLimit=10", "syncLimit=5")
		s.JVM = []string{"-Xmx128m"}
		t.Cleanup(s.Kill)
	}
	return p
}

func isServerLine(line string) bool { return strings.HasPrefix(line, "server.") }

// configure puts the lines of members in the zoo.cfg of servers, for their next start.
func (p *procedure) configure(members []*apachetest.Server, servers ...*apachetest.Server) {
	for _, s := range servers {
		s.Config = slices.DeleteFunc(s.Config, isServerLine)
		for _, member := range members {
			s.Config = append(s.Config, p.line[member.ID])
		}
	}
}

// start starts servers as an ensemble of their own, and selects it.
func (p *procedure) start(servers []*apachetest.Server) {
	p.configure(servers, servers...)
	for _, s := range servers {
		require.NoError(p.t, s.Start())
	}
	p.selectServers(servers)
}

// startEnsemble is like start, and waits until the ensemble is healthy.
func (p *procedure) startEnsemble(servers []*apachetest.Server) {
	p.start(servers)
	must.Get(p.run("zooctl", "health", "-w", "5m"))(p.t)
}

func addressesOf(servers []*apachetest.Server) (addresses []string) {
	for _, s := range servers {
		addresses = append(addresses, s.Address)
	}
	return addresses
}

func (p *procedure) selectServers(servers []*apachetest.Server) {
	p.env = append(p.env, "ZOOCTL_SERVERS="+strings.Join(addressesOf(servers), ","))
}

// follow runs the manual's command that begins with the given words, and returns its stdout. replacements holds pairs of
// a placeholder and its value.
func (p *procedure) follow(start string, replacements ...string) string {
	p.t.Helper()
	match := regexp.MustCompile("`zooctl (" + start + "[^`]*)`").FindStringSubmatch(p.text)
	require.NotNil(p.t, match, "the manual's command zooctl %s", start)

	args := strings.Fields(strings.NewReplacer(replacements...).Replace(match[1]))
	return must.Get(p.run("zooctl", args...))(p.t)
}

// checkMembers checks that the manual's proof lists exactly the given servers.
func (p *procedure) checkMembers(servers []*apachetest.Server) {
	p.t.Helper()
	var want, got []string
	for _, s := range servers {
		want = append(want, strconv.Itoa(s.ID))
	}
	for row := range strings.Lines(p.follow("config")) {
		got = append(got, strings.Fields(row)[0])
	}
	assert.Equal(p.t, want, got, "members")
}

// leaderLast returns a copy of servers that ends with the leader, if it is among them.
func (p *procedure) leaderLast(servers []*apachetest.Server) []*apachetest.Server {
	rank := make(map[int]int)
	for _, s := range servers {
		rank[s.ID] = strings.Count(must.Get(s.WaitReady(p.t.Context()))(p.t), "Mode: leader")
	}
	return slices.SortedStableFunc(slices.Values(servers), func(a, b *apachetest.Server) int { return cmp.Compare(rank[a.ID], rank[b.ID]) })
}

func TestAddingAServerWithoutReconfigKeepsSessionsAndWrites(t *testing.T) {
	testkind.SlowOnApache(t)
	testkind.Apache(t, "it tests Apache's static configuration")
	p := newProcedure(t, "operations.md", "Without dynamic reconfiguration", 4)
	old, added := p.all[:3], p.all[3]
	p.startEnsemble(old)
	w := startWriter(t, "/writer", addressesOf(old))

	p.configure(p.all, p.all...)
	require.NoError(t, added.Start())

	require.Contains(t, p.text, "ZOOCTL_SERVERS=zk1,zk2,zk3 NEW=zk4 scripts/examples/restart-zookeeper.sh", "the manual's command")
	p.env = append(p.env, "NEW="+added.Address)
	assert.Equal(t, []string{"follower", "follower", "leader"}, restartAll(t, p.workspace, p.all), "roles of the restarted servers")

	p.checkMembers(p.all)
	w.stopAndCheck(p.workspace, addressesOf(p.all))
}

func TestMovingAnEnsembleWithReconfigKeepsSessionsAndWrites(t *testing.T) {
	testkind.SlowOnApache(t)
	testkind.Apache(t, "it tests Apache's dynamic reconfiguration")
	p := newProcedure(t, "backup.md", "Move a whole ensemble", 6)
	p.env = append(p.env, "SUPER=super:pw", "ZOOCTL_AUTH=digest:env:SUPER")
	for _, s := range p.all {
		p.line[s.ID] += ";" + s.Address
		s.Config = append(s.Config, "reconfigEnabled=true")
		s.JVM = append(s.JVM, "-Dzookeeper.DigestAuthenticationProvider.superDigest="+ops.DigestID("super", "pw"))
	}
	old, fresh := p.all[:3], p.all[3:]
	p.startEnsemble(old)

	// Each writer begins on another old server, and knows the new addresses in advance.
	var writers []*writer
	for _, s := range old {
		writers = append(writers, startWriter(t, fmt.Sprint("/writer-", s.ID), append(addressesOf(fresh), s.Address)))
	}

	running := slices.Clone(old)
	for _, s := range fresh {
		running = append(running, s)
		p.configure(running, s)
		require.NoError(t, s.Start())
		must.Get(s.WaitReady(t.Context()))(t)

		p.selectServers(running)
		p.follow("reconfig add", "LINE", p.line[s.ID])
		p.follow("health -w")
	}

	for _, s := range p.leaderLast(old) {
		p.follow("reconfig rm", "ID", strconv.Itoa(s.ID))
		s.Kill()

		running = slices.DeleteFunc(running, func(other *apachetest.Server) bool { return other == s })
		p.selectServers(running)
		p.follow("health -w")
	}

	p.checkMembers(fresh)
	for _, w := range writers {
		w.stopAndCheck(p.workspace, addressesOf(fresh))
	}
}

func TestMovingAnEnsembleByDataDirectoryLeavesNoDifference(t *testing.T) {
	testkind.SlowOnApache(t)
	testkind.Apache(t, "it copies Apache's data files")
	p := newProcedure(t, "backup.md", "Move a whole ensemble", 6)
	old, fresh := p.all[:3], p.all[3:]
	p.startEnsemble(old)
	must.Get(p.run("zooctl", "create", "-p", "/app/config", "value"))(t)

	leader := p.leaderLast(old)[2]
	for _, s := range old {
		s.Kill()
	}
	for _, s := range fresh {
		require.NoError(t, os.CopyFS(filepath.Join(s.DataDir(), "version-2"), os.DirFS(filepath.Join(leader.DataDir(), "version-2"))))
	}

	p.start(fresh)
	newLeader := p.leaderLast(fresh)[2]
	newLeader.Kill()
	require.NoError(t, newLeader.Start())

	p.follow("health -w")
	assert.Empty(t, p.follow("diff", "OLD", leader.DataDir(), "NEW", newLeader.DataDir()), "differences")
	assert.Equal(t, "value", strings.TrimSpace(must.Get(p.run("zooctl", "get", "/app/config"))(t)), "value on the new servers")
}
