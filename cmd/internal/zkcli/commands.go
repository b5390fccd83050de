package zkcli

import (
	"context"
	"maps"
	"slices"
	"strconv"

	"github.com/zooctl/zooctl/cmd/internal/cli"
	"github.com/zooctl/zooctl/cmd/internal/cmdline/zkcompat"
	"github.com/zooctl/zooctl/cmd/internal/ensemble/target"
	"github.com/zooctl/zooctl/ops"
)

// command pairs a zkCli.sh command's syntax with its implementation.
type command struct {
	zkcompat.ZkCliCommand

	worksOffline bool // it needs no session
	writes       bool
	run          action
}

type action func(ctx context.Context, c *client, line parsedArgs) error

// withPathCheck wraps run so that its first argument is validated as a path.
func withPathCheck(run action) action {
	return func(ctx context.Context, c *client, line parsedArgs) error {
		if err := checkPath(line.args[0]); err != nil {
			return err
		}
		return run(ctx, c, line)
	}
}

// runWithSafeguards runs the command, applying the read-only and protected-context safeguards if it writes.
func (cmd command) runWithSafeguards(ctx context.Context, c *client, line parsedArgs) error {
	if !cmd.writes {
		return cmd.run(ctx, c, line)
	}
	return c.app.Mutations.WriteUnsaved(func() error { return cmd.run(ctx, c, line) })
}

// commands returns all commands by name. It is a function because a package variable would create an
// initialization cycle: redo looks up commands.
func commands() map[string]command {
	all := map[string]command{
		"ls":                   {run: withPathCheck(ls)},
		"get":                  {run: withPathCheck(get)},
		"stat":                 {run: withPathCheck(stat)},
		"getAcl":               {run: withPathCheck(getACL)},
		"getAllChildrenNumber": {run: withPathCheck(count)},
		"getEphemerals":        {run: ephemerals},
		"config":               {run: config},
		"whoami":               {run: whoAmI},
		"version":              {run: version},
		"sync":                 {run: withPathCheck(syncPath)},
		"addauth":              {run: addAuth},
		"listquota":            {run: listQuota},
		"addWatch":             {run: addWatch},
		"removewatches":        {run: removeWatches},
		"close":                {run: func(_ context.Context, c *client, _ parsedArgs) error { c.disconnect(); return nil }},

		"create":    {writes: true, run: create},
		"set":       {writes: true, run: set},
		"delete":    {writes: true, run: remove},
		"deleteall": {writes: true, run: withPathCheck(removeAll)},
		"setAcl":    {writes: true, run: setACL},
		"setquota":  {writes: true, run: setQuota},
		"delquota":  {writes: true, run: removeQuota},
		"reconfig":  {writes: true, run: reconfig},

		"connect":      {worksOffline: true, run: connect},
		"quit":         {worksOffline: true, run: quit},
		"exit":         {worksOffline: true, run: exitWithLastStatus},
		"history":      {worksOffline: true, run: history},
		"redo":         {worksOffline: true, run: redo},
		"printwatches": {worksOffline: true, run: printWatches},
	}

	for _, zk := range zkcompat.ZkCli() {
		if known, ok := all[zk.Name]; ok {
			known.ZkCliCommand = zk
			all[zk.Name] = known
		}
	}
	return all
}

func commandNames() []string { return slices.Sorted(maps.Keys(commands())) }

func connect(ctx context.Context, c *client, line parsedArgs) error {
	server := c.opts.server
	if len(line.args) > 0 {
		server = line.args[0]
	}
	return c.connect(ctx, server)
}

func quit(_ context.Context, c *client, _ parsedArgs) error {
	c.disconnect()
	c.exited = true
	return nil
}

// exitWithLastStatus quits with the exit code of the previous command, as in Apache's client. Scripts may rely on the
// shim's quit to exit with 0.
func exitWithLastStatus(ctx context.Context, c *client, line parsedArgs) error {
	if err := quit(ctx, c, line); err != nil {
		return err
	}
	return cli.Exit(c.lastStatus)
}

// history prints the most recent lines, including the current one.
func history(_ context.Context, c *client, _ parsedArgs) error {
	const most = 11
	for i := max(0, len(c.history)-most); i < len(c.history); i++ {
		line := c.history[i]
		if target.HoldsSecret(line) {
			line = "(a line with a secret)"
		}
		c.printf("%d - %s\n", i, line)
	}
	return nil
}

// redo runs an earlier line again.
func redo(ctx context.Context, c *client, line parsedArgs) error {
	if len(line.args) == 0 {
		return nil
	}

	last := len(c.history) - 1 // the redo command itself
	n, err := strconv.Atoi(line.args[0])
	if err != nil || n < 0 || n >= last {
		return commandErrorf("there is no line %s", line.args[0])
	}

	earlier := splitWords(c.history[n])
	if len(earlier) > 0 && earlier[0] == "redo" {
		return commandErrorf("line %d is a redo itself", n)
	}

	c.history[last] = c.history[n]
	return cli.Exit(c.run(ctx, earlier))
}

func printWatches(_ context.Context, c *client, line parsedArgs) error {
	c.mu.Lock()
	on := c.printsEvents
	if len(line.args) > 0 {
		c.printsEvents = line.args[0] == "on"
	}
	c.mu.Unlock()
	if len(line.args) == 0 {
		c.printf("printwatches is %s\n", map[bool]string{true: "on", false: "off"}[on])
	}
	return nil
}

func version(_ context.Context, c *client, _ parsedArgs) error {
	c.printf("ZooKeeper CLI version: 3.9.0-zooctl\n")
	return nil
}

func whoAmI(ctx context.Context, c *client, _ parsedArgs) error {
	all, err := c.conn.WhoAmI(ctx)
	if err != nil {
		return err
	}
	c.printf("Auth scheme: User\n")
	for _, id := range all {
		c.printf("%s: %s\n", id.Scheme, c.escapeForTerminal(id.ID))
	}
	return nil
}

func addAuth(ctx context.Context, c *client, line parsedArgs) error {
	id := ops.Auth{Scheme: line.args[0]}
	if len(line.args) > 1 {
		id.Data = []byte(line.args[1])
	}
	return c.conn.AddAuth(ctx, id)
}

func syncPath(ctx context.Context, c *client, line parsedArgs) error {
	err := c.conn.Sync(ctx, line.args[0])
	if err == nil {
		c.printf("Sync is OK\n")
	}
	return err
}
