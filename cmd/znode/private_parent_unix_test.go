//go:build linux || darwin

package znode_test

import (
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"

	"github.com/zooctl/zooctl/cmd/internal/cmdtest"
	"github.com/zooctl/zooctl/localcluster/clustertest"
	"github.com/zooctl/zooctl/shell/ptytest"
)

// startTenant returns a terminal with a login, on an ensemble that has the private znode /team.
func startTenant(t *testing.T) *ptytest.Terminal {
	t.Helper()
	term := cmdtest.Bash(t, clustertest.Start(t, 1))
	term.Send("export LOGIN=team:example ZOOCTL_AUTH=digest:env:LOGIN; z() { \"$zooctl\" \"$@\"; }\n")
	term.Send("z create /team --acl auth::cdrwa --acl ip:127.0.0.1:cr && echo set$((1))up\n")
	term.Expect("set1up")

	// Later tests may reuse the ensemble, and only this login can delete the subtree.
	t.Cleanup(func() {
		term.Send("z rm -r /team --yes && echo clean$((1))up\n")
		term.Expect("clean1up")
	})
	return term
}

func TestCreateReportsOpenZnodeBelowPrivateParentOnlyOnTerminal(t *testing.T) {
	t.Parallel()
	term := startTenant(t)
	for _, c := range []struct {
		line     string
		reported string // the znode in the notice, or ""
		readsACL bool
	}{
		{"z create /team/a secret", "/team/a", true},
		{"z mkdir -p /team/b/c/d", "/team/b", true},
		{"z -z $ZOOCTL_SERVERS/team create /e", "/e", true},
		{"ZOOCTL_AUTH= z shell -c 'addauth digest team:example; create /team/f'", "/team/f", true},
		{"z create /public", "", true},
		{"z create /team/g --default-acl parent", "", true},
		{"z create /team/h --default-acl world:anyone", "", false},
		{"z create /team/i --acl world:anyone", "", false},
		{"z create /team/j --quiet", "", false},
		{"z create /team/k 2>&1 | cat", "", false},
		{"z mkdir /team/l 2>&1 | cat", "", false},
		{"ZOOCTL_AUTH= z create /team/m", "", false},
	} {
		term.Send("ZOOCTL_TRACE=true " + c.line + "; echo status=$?.\n")
		term.Until("the success of "+c.line, func() bool { return strings.Contains(term.Seen(), "status=0.") })
		output := strings.Join(strings.Fields(term.Seen()), " ")
		term.Expect("status=0.")

		assert.Equal(t, c.readsACL, strings.Contains(output, "getACL"), "whether %q reads an ACL; output: %s", c.line, output)
		if c.reported == "" {
			assert.NotContains(t, output, "every client", "output of %q", c.line)
			continue
		}
		assert.Contains(t, output, "the new znode "+c.reported+" is open to every client", "output of %q", c.line)
		assert.Equal(t, 1, strings.Count(output, "every client"), "number of notices from %q", c.line)
	}
}

func TestConfirmationSaysThatApplyOpensRestrictedZnode(t *testing.T) {
	t.Parallel()
	term := startTenant(t)

	term.Send("z create /stage && z apply /stage /team\n")
	term.Expect("This opens the restricted znode /team to every client.")
	term.Expect("[y/N]")
	term.Send("n\n")
	term.Expect("ready> ")

	term.Send("z acl get /team | cat\n")
	term.Expect("digest:team:")
}
