package zkcli

import (
	"cmp"
	"context"
	"strconv"
	"strings"

	"github.com/zooctl/zooctl/cmd/internal/ensemble/javafiles"
	"github.com/zooctl/zooctl/internal/zk/serverline"
	"github.com/zooctl/zooctl/ops"
)

const configPath = "/zookeeper/config"

// config shows the members of the ensemble.
func config(ctx context.Context, c *client, line parsedArgs) error {
	data, stat, events, err := c.readConfig(ctx, line.hasFlag('w'))
	if err != nil {
		return err
	}

	text := string(data)
	if line.hasFlag('c') {
		version, addresses := serverline.ClientAddresses(text)
		text = version + " " + addresses
	}

	c.printf("%s\n", text)
	if line.hasFlag('s') {
		c.printStat(stat)
	}
	c.printOnEvent(configPath, 'd', events)
	return nil
}

// readConfig reads the ensemble's configuration, which lies outside any chroot.
func (c *client) readConfig(ctx context.Context, watch bool) ([]byte, ops.Stat, <-chan ops.Event, error) {
	if c.conn.Absolute(configPath) == configPath {
		return c.getData(ctx, configPath, watch)
	}
	if !watch {
		data, stat, err := c.conn.EnsembleConfig(ctx)
		return data, stat, nil, err
	}

	// A session cannot watch a znode outside its chroot.
	if c.rootConn == nil {
		conn, err := c.sessions.OpenWith(ctx, func(cfg *ops.Config) { cfg.Chroot = "" })
		if err != nil {
			return nil, ops.Stat{}, nil, err
		}
		c.rootConn = conn
	}
	return c.rootConn.GetW(ctx, configPath)
}

// reconfig changes the ensemble's membership. Like zkCli.sh, it leaves validation of the new membership to
// the servers.
func reconfig(ctx context.Context, c *client, line parsedArgs) error {
	version, err := strconv.ParseInt(cmp.Or(line.flags['v'], "-1"), 16, 64)
	steps, members := line.hasFlag('a') || line.hasFlag('r'), line.flags['m']
	switch {
	case err != nil:
		return commandErrorf("-v %s: want a version in hexadecimal digits", line.flags['v'])
	case steps == (line.hasFlag('m') || line.hasFlag('f')), line.hasFlag('m') && line.hasFlag('f'):
		return commandErrorf("want either -add and -remove, or -members, or -file")
	case line.hasFlag('f'):
		lines, err := javafiles.Members(line.flags['f'])
		if err != nil {
			return err
		}
		members = strings.Join(lines, ",")
	}

	var text string
	if steps {
		text, err = c.conn.Reconfig(ctx, line.flags['a'], line.flags['r'], version)
	} else {
		text, err = c.conn.ReplaceMembers(ctx, members, version)
	}
	if err != nil {
		return err
	}

	c.printf("Committed new configuration:\n%s\n", text)
	if !line.hasFlag('s') {
		return nil
	}

	_, stat, err := c.conn.EnsembleConfig(ctx)
	if err == nil {
		c.printStat(stat)
	}
	return err
}
