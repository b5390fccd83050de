package admin

import (
	"fmt"
	"strings"

	"github.com/spf13/cobra"

	"github.com/zooctl/zooctl/cmd/cli"
	"github.com/zooctl/zooctl/cmd/render"
	"github.com/zooctl/zooctl/ops/doctor"
)

// whatIf says what follows from the loss of servers. It fails if the ensemble would stop.
func whatIf(a *cli.App, cmd *cobra.Command, servers *doctor.Servers, lose string) error {
	l, err := servers.Lost(lose)
	if err != nil {
		return cli.Misused(cmd, "--whatif: %v", err)
	}
	if l.Assumed {
		a.Notice("the servers do not list their members, which needs ZooKeeper 3.5; assuming that the named servers are all")
	}
	writes := fmt.Sprintf("go on with %d of %d voting servers; the ensemble can lose %d more", l.Left, l.Voters, l.Spare)
	if !l.Serves {
		writes = fmt.Sprintf("stop: %d of %d voting servers would be left, and it takes %d", l.Left, l.Voters, l.Voters/2+1)
	} else if l.Elects {
		writes = "wait for the election of a leader, then " + writes
	}
	clients := fmt.Sprintf("%d reconnect to other servers, which have %d", l.Moving, l.Stay)
	sessions := "none is too short to survive it"
	if n := len(l.Expiring); n > 0 {
		sessions = fmt.Sprintf("%d may expire, as their timeouts are short: %s", n, strings.Join(l.Expiring[:min(n, maxFindingsShown)], ", "))
	}
	if err := a.Print(render.Record{Value: l, Fields: []render.Field{
		{Name: "lost", Value: strings.Join(l.Lost, ", ")}, {Name: "writes", Value: writes}, {Name: "clients", Value: clients}, {Name: "sessions", Value: sessions},
	}}); err != nil {
		return err
	}
	if !l.Serves {
		return cli.Exit(1)
	}
	return nil
}
