package zkcli

import (
	"cmp"
	"context"
	"encoding/base64"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"
	"unicode/utf16"

	"github.com/zooctl/zooctl/cmd/internal/ensemble/children"
	"github.com/zooctl/zooctl/internal/zk/recipelayout"
	"github.com/zooctl/zooctl/ops"
)

// ls lists children in brackets, or with -R the whole subtree.
func ls(ctx context.Context, c *client, line parsedArgs) error {
	path := line.args[0]
	if line.hasFlag('R') {
		top, err := c.conn.Walk(ctx, path, ops.WalkOptions{})
		if top != nil {
			c.printf("%s\n", c.escapeForTerminal(path))
			c.printDescendants(top)
		}
		if err == nil && line.hasFlag('w') {
			_, _, events, err := c.conn.GetW(ctx, path)
			if err != nil {
				return err
			}
			c.printOnEvent(path, 'd', events)
			return c.watchSubtree(ctx, top)
		}
		return err
	}

	var names []string
	var stat ops.Stat
	var events <-chan ops.Event
	var err error
	if line.hasFlag('w') {
		names, stat, events, err = c.conn.ChildrenW(ctx, path)
	} else {
		names, stat, err = c.conn.Children(ctx, path)
	}
	if err != nil {
		return err
	}

	names = children.Visible(names)
	slices.SortFunc(names, compareUTF16)
	c.printf("[%s]\n", c.escapeForTerminal(strings.Join(names, ", ")))
	if line.hasFlag('s') {
		c.printStat(stat)
	}
	c.printOnEvent(path, 'c', events)
	return nil
}

// printDescendants prints a znode's children and then recurses into each.
func (c *client) printDescendants(e *ops.Entry) {
	e.Children = slices.DeleteFunc(e.Children, func(child *ops.Entry) bool { return recipelayout.IsPlaceholder(child.Path) })
	slices.SortFunc(e.Children, func(x, y *ops.Entry) int { return compareUTF16(x.Name, y.Name) })
	for _, child := range e.Children {
		c.printf("%s\n", c.escapeForTerminal(child.Path))
	}
	for _, child := range e.Children {
		c.printDescendants(child)
	}
}

// watchSubtree watches the children of each znode in a subtree.
func (c *client) watchSubtree(ctx context.Context, e *ops.Entry) error {
	_, _, events, err := c.conn.ChildrenW(ctx, e.Path)
	if errors.Is(err, ops.ErrNoNode) {
		return nil
	}
	c.printOnEvent(e.Path, 'c', events)
	for i := 0; i < len(e.Children) && err == nil; i++ {
		err = c.watchSubtree(ctx, e.Children[i])
	}
	return err
}

// compareUTF16 orders strings by UTF-16 code units, as Java does.
func compareUTF16(x, y string) int {
	return slices.Compare(utf16.Encode([]rune(x)), utf16.Encode([]rune(y)))
}

// getData returns a znode's data and Stat. If watch is set, it also returns a channel that receives the next
// change.
func (c *client) getData(ctx context.Context, path string, watch bool) ([]byte, ops.Stat, <-chan ops.Event, error) {
	if watch {
		return c.conn.GetW(ctx, path)
	}
	data, stat, err := c.conn.Get(ctx, path)
	return data, stat, nil, err
}

func get(ctx context.Context, c *client, line parsedArgs) error {
	path := line.args[0]
	data, stat, events, err := c.getData(ctx, path, line.hasFlag('w'))
	if err != nil {
		return err
	}

	if data == nil {
		data = []byte("null")
	}
	text := string([]rune(string(data))) // replaces invalid UTF-8
	switch {
	case line.hasFlag('x'):
		text = hexDump(data)
	case line.hasFlag('b'):
		text = base64.StdEncoding.EncodeToString(data)
	default:
		text = c.escapeForTerminal(text)
	}

	c.printf("%s\n", text)
	if line.hasFlag('s') {
		c.printStat(stat)
	}
	c.printOnEvent(path, 'd', events)
	return nil
}

// hexDump formats data as a bordered table with 16 bytes per row.
func hexDump(data []byte) string {
	if len(data) == 0 {
		return ""
	}

	const rule = "+--------+-------------------------------------------------+----------------+"
	var b strings.Builder
	b.WriteString("         +-------------------------------------------------+\n")
	b.WriteString("         |  0  1  2  3  4  5  6  7  8  9  a  b  c  d  e  f |\n" + rule)

	for at := 0; at < len(data); at += 16 {
		row := data[at:min(at+16, len(data))]
		text := []byte(strings.Repeat(" ", 16))
		for i, v := range row {
			text[i] = '.'
			if v > 0x1f && v < 0x7f {
				text[i] = v
			}
		}
		fmt.Fprintf(&b, "\n|%08x| %-48s|%s|", at, fmt.Sprintf("% x", row), text)
	}

	b.WriteString("\n" + rule)
	return b.String()
}

func stat(ctx context.Context, c *client, line parsedArgs) error {
	path := line.args[0]
	if line.hasFlag('w') { // set the watch even if the znode does not exist
		_, _, events, err := c.conn.ExistsW(ctx, path)
		if err != nil {
			return err
		}
		c.printOnEvent(path, 'd', events)
	}

	found, err := c.conn.Stat(ctx, path)
	if err == nil {
		c.printStat(found)
	}
	return err
}

func (c *client) printStat(s ops.Stat) {
	date := func(ms int64) string { return time.UnixMilli(ms).Format("Mon Jan 02 15:04:05 MST 2006") }
	c.printf("cZxid = 0x%x\nctime = %s\nmZxid = 0x%x\nmtime = %s\npZxid = 0x%x\ncversion = %d\ndataVersion = %d\naclVersion = %d\nephemeralOwner = 0x%x\ndataLength = %d\nnumChildren = %d\n",
		uint64(s.Czxid), date(s.Ctime), uint64(s.Mzxid), date(s.Mtime), uint64(s.Pzxid), s.Cversion, s.Version, s.Aversion, uint64(s.EphemeralOwner), s.DataLength, s.NumChildren)
}

func count(ctx context.Context, c *client, line parsedArgs) error {
	counter := children.Counter{Walkable: children.MaxScannedZnodes}
	n, err := counter.Count(ctx, c.conn, line.args[0])
	if err == nil {
		c.printf("%d\n", n)
	}
	return err
}

// ephemerals lists the ephemeral znodes of this session.
func ephemerals(ctx context.Context, c *client, line parsedArgs) error {
	prefix := "/"
	if len(line.args) > 0 {
		prefix = cmp.Or(line.args[0], prefix)
	}

	var own []string
	for v, err := range c.conn.Scan(ctx, "/", ops.ScanOptions{Stat: true}) {
		if err != nil {
			return err
		}
		if v.Stat.EphemeralOwner == c.conn.SessionID() && strings.HasPrefix(v.Path, prefix) {
			own = append(own, v.Path)
		}
	}

	c.printf("[%s]\n", c.escapeForTerminal(strings.Join(own, ", ")))
	return nil
}
