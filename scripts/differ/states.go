package differ

import (
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/zooctl/zooctl/internal/wire"
	"github.com/zooctl/zooctl/internal/wire/wiretest"
)

// describeServerState returns lines of text for comparing the state that the random request sequences do not
// cover: the Stat of /zookeeper/config on each server, and the mntr metrics that are specific to the leader
// or to quotas. It also sets e.leader.
func (e *ensemble) describeServerState() ([]string, error) {
	var lines []string
	names := make([]map[string]struct{}, len(e.addrs)) // metric names, by server
	for i, addr := range e.addrs {
		c, err := dial(addr, 0, nil)
		if err != nil {
			return nil, err
		}
		defer c.close()
		if i == 0 {
			if err := c.createWithQuota(root); err != nil {
				return nil, err
			}
		}

		got, err := c.call(wire.OpGetData, wiretest.Read("/zookeeper/config").Append(nil))
		if err != nil {
			return nil, err
		}
		var s wire.Stat
		d := wire.NewDecoder(got.Body)
		d.Bytes()
		s.Decode(&d)
		lines = append(lines, fmt.Sprintf("server %d: /zookeeper/config has version %d, its mtime is set: %t", i+1, s.Version, s.Mtime > 0))

		if err := c.awaitZxid(got.Zxid); err != nil {
			return nil, err
		}
		text, err := wiretest.Word(addr, "mntr")
		if err != nil {
			return nil, err
		}
		names[i] = make(map[string]struct{})
		for line := range strings.Lines(text) {
			name, value, _ := strings.Cut(strings.TrimSpace(line), "\t")
			names[i][name] = struct{}{}
			if name == "zk_server_state" && value == "leader" {
				e.leader = i
			}
		}
	}

	others := names[(e.leader+1)%len(names)]
	for _, name := range slices.Sorted(maps.Keys(names[e.leader])) {
		_, everywhere := others[name]
		switch {
		case strings.Contains(name, "_learner_handler_"), name == "zk_followers": // documented differences between the engines
		case !everywhere, strings.Contains(name, "_quota_"):
			lines = append(lines, "mntr of the leader has "+name)
		}
	}
	return lines, nil
}

// createWithQuota creates a znode with a quota.
func (c *client) createWithQuota(path string) error {
	if _, err := c.call(wire.OpAuth, (&wire.AuthRequest{Scheme: "digest", Auth: []byte(superuserAuth)}).Append(nil)); err != nil {
		return err
	}

	for _, r := range []*wire.CreateRequest{
		wiretest.Create(path, "", 0), wiretest.Create(quotaPath, "", 0),
		wiretest.Create(quotaPath+"/zookeeper_limits", "count=5,bytes=-1", 0), wiretest.Create(quotaPath+"/zookeeper_stats", "count=1,bytes=0", 0),
	} {
		got, err := c.call(wire.OpCreate, r.Append(nil))
		if err == nil && got.Err != wire.CodeOK {
			err = got.Err
		}
		if err != nil {
			return fmt.Errorf("create %s: %w", r.Path, err)
		}
	}
	return nil
}
