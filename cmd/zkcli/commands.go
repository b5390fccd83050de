package zkcli

import (
	"context"
	"maps"
	"slices"
	"strconv"
	"strings"

	"github.com/zooctl/zooctl/cmd/cli"
	"github.com/zooctl/zooctl/internal/serverline"
	"github.com/zooctl/zooctl/ops"
)

// command is a command of zkCli.sh.
type command struct {
	usage   string
	flags   string // as parse takes them
	minArgs int    // the minimum number of arguments
	session bool   // whether the command needs a session
	writes  bool
	run     action
}

type action func(ctx context.Context, c *client, line call) error

// onPath returns run with a check of the path that is its first argument.
func onPath(run action) action {
	return func(ctx context.Context, c *client, line call) error {
		if err := checkPath(line.args[0]); err != nil {
			return err
		}
		return run(ctx, c, line)
	}
}

// runThroughGate runs the command, and takes one that writes through the gate.
func (known command) runThroughGate(ctx context.Context, c *client, line call) error {
	if !known.writes {
		return known.run(ctx, c, line)
	}
	return c.a.WriteUnsaved(func() error { return known.run(ctx, c, line) })
}

// commands returns all commands. A variable would be an initialization cycle through redo.
func commands() map[string]command {
	return map[string]command{
		"ls":                   {usage: "[-s] [-w] [-R] path", flags: "swR", minArgs: 1, session: true, run: onPath(ls)},
		"get":                  {usage: "[-s] [-w] [-b] [-x] path", flags: "swbx", minArgs: 1, session: true, run: onPath(get)},
		"stat":                 {usage: "[-w] path", flags: "w", minArgs: 1, session: true, run: onPath(stat)},
		"getAcl":               {usage: "[-s] path", flags: "s", minArgs: 1, session: true, run: onPath(getACL)},
		"getAllChildrenNumber": {usage: "path", minArgs: 1, session: true, run: onPath(count)},
		"getEphemerals":        {usage: "[path]", session: true, run: ephemerals},
		"config":               {usage: "[-c] [-s]", flags: "cs", session: true, run: config},
		"whoami":               {session: true, run: whoAmI},
		"version":              {session: true, run: version},
		"sync":                 {usage: "path", minArgs: 1, session: true, run: onPath(syncWith)},

		"create":    {usage: "[-s] [-e] [-c] [-t ttl] path [data] [acl]", flags: "sect:", minArgs: 1, session: true, writes: true, run: create},
		"set":       {usage: "[-s] [-v version] [-b] path data", flags: "sv:b", minArgs: 2, session: true, writes: true, run: set},
		"delete":    {usage: "[-v version] path", flags: "v:", minArgs: 1, session: true, writes: true, run: remove},
		"deleteall": {usage: "path [-b batch size]", flags: "b:", minArgs: 1, session: true, writes: true, run: onPath(removeAll)},
		"setAcl":    {usage: "[-s] [-v version] [-R] path acl", flags: "sv:R", minArgs: 2, session: true, writes: true, run: setACL},
		"addauth":   {usage: "scheme auth", minArgs: 1, session: true, run: addAuth},

		"setquota":  {usage: "-n|-b|-N|-B val path", flags: "n:b:N:B:", minArgs: 1, session: true, writes: true, run: setQuota},
		"listquota": {usage: "path", minArgs: 1, session: true, run: listQuota},
		"delquota":  {usage: "[-n|-b|-N|-B] path", flags: "nbNB", minArgs: 1, session: true, writes: true, run: removeQuota},

		"addWatch":      {usage: "[-m mode] path", flags: "m:", minArgs: 1, session: true, run: addWatch},
		"removewatches": {usage: "path [-c|-d|-p|-r|-a] [-l]", flags: "cdpral", minArgs: 1, session: true, run: removeWatches},

		"connect":      {usage: "[host:port]", run: connect},
		"close":        {session: true, run: func(_ context.Context, c *client, _ call) error { c.disconnect(); return nil }},
		"quit":         {run: func(_ context.Context, c *client, _ call) error { c.disconnect(); c.exited = true; return nil }},
		"history":      {run: history},
		"redo":         {usage: "cmdno", run: redo},
		"printwatches": {usage: "[on|off]", run: printWatches},
	}
}

func commandNames() []string { return slices.Sorted(maps.Keys(commands())) }

func connect(ctx context.Context, c *client, line call) error {
	server := c.o.server
	if len(line.args) > 0 {
		server = line.args[0]
	}
	return c.connect(ctx, server)
}

// history lists the last lines, with this one.
func history(_ context.Context, c *client, _ call) error {
	const most = 11
	for i := max(0, len(c.history)-most); i < len(c.history); i++ {
		c.printf("%d - %s\n", i, c.history[i])
	}
	return nil
}

// redo runs an earlier line again.
func redo(ctx context.Context, c *client, line call) error {
	if len(line.args) == 0 {
		return nil
	}
	last := len(c.history) - 1 // this line
	n, err := strconv.Atoi(line.args[0])
	if err != nil || n < 0 || n >= last {
		return failed("there is no line %s", line.args[0])
	}
	earlier := words(c.history[n])
	if len(earlier) > 0 && earlier[0] == "redo" {
		return failed("line %d is a redo itself", n)
	}
	c.history[last] = c.history[n]
	return cli.Exit(c.run(ctx, earlier))
}

func printWatches(_ context.Context, c *client, line call) error {
	c.mu.Lock()
	on := c.events
	if len(line.args) > 0 {
		c.events = line.args[0] == "on"
	}
	c.mu.Unlock()
	if len(line.args) == 0 {
		c.printf("printwatches is %s\n", map[bool]string{true: "on", false: "off"}[on])
	}
	return nil
}

func version(_ context.Context, c *client, _ call) error {
	c.printf("ZooKeeper CLI version: 3.9.0-zooctl\n")
	return nil
}

func whoAmI(ctx context.Context, c *client, _ call) error {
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

func addAuth(ctx context.Context, c *client, line call) error {
	id := ops.Auth{Scheme: line.args[0]}
	if len(line.args) > 1 {
		id.Data = []byte(line.args[1])
	}
	return c.conn.AddAuth(ctx, id)
}

func syncWith(ctx context.Context, c *client, line call) error {
	err := c.conn.Sync(ctx, line.args[0])
	if err == nil {
		c.printf("Sync is OK\n")
	}
	return err
}

// config shows the members of the ensemble.
func config(ctx context.Context, c *client, line call) error {
	data, stat, err := c.conn.Get(ctx, "/zookeeper/config")
	if err != nil {
		return err
	}
	text := string(data)
	if line.has('c') {
		text = clients(text)
	}
	c.printf("%s\n", text)
	if line.has('s') {
		c.printStat(stat)
	}
	return nil
}

// clients returns the version of a configuration, and where its servers have their clients.
func clients(config string) string {
	servers, version := serverline.Split(config)
	var all []string
	for _, s := range servers {
		if s.Client != "" {
			all = append(all, s.Client)
		}
	}
	return version + " " + strings.Join(all, ",")
}
