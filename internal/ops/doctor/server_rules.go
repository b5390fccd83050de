package doctor

import (
	"cmp"
	"fmt"
	"math"
	"slices"
	"strings"

	"github.com/zooctl/zooctl/internal/ops/quorum"
	"github.com/zooctl/zooctl/internal/text/hints"
	"github.com/zooctl/zooctl/ops/health"
)

const (
	showHealth     hints.Hint = "`zooctl health` shows each server; start those that are down, and look into the logs of the others"
	compareServers hints.Hint = "run `zooctl diff SERVER/ OTHER/` to see which server is wrong, because it may be the other one; " +
		"stop the wrong server, move its version-2 directories aside, and let it copy the data of the leader"
	showLoad hints.Hint = "`zooctl top` shows which server and client are busy; look at the disks and at pauses of Java"
)

// membersZnode is the health.Unseen.What value for a member list that could not be read.
const membersZnode = "/zookeeper/config"

var serverRules = []Rule{
	{
		ID:            "ensemble-down",
		Severity:      Critical,
		Looks:         "whether the servers form a single working ensemble",
		condition:     "clients cannot rely on it",
		Source:        adminGuide + ", Clustered (Multi-Server) Setup",
		hint:          showHealth,
		adviseOn:      func(s *Servers, _ string) string { return s.outageAdvice() },
		checkEnsemble: func(s *examination, _ int64) []evidence { return s.servers.healthProblems(health.Down) },
	},
	{
		ID:            "server-trouble",
		Severity:      Warning,
		Looks:         "whether each server is serving clients normally",
		condition:     "it does not serve, or not fully",
		Source:        adminGuide + ", Supervision",
		hint:          showHealth,
		adviseOn:      (*Servers).troubleAdvice,
		checkEnsemble: func(s *examination, _ int64) []evidence { return s.servers.healthProblems(health.Degraded) },
	},
	{
		ID:           "quorum-margin",
		Severity:     Warning,
		Looks:        "the number of voting servers that are in sync",
		condition:    "the ensemble has 3 or more, and cannot lose another one",
		Source:       adminGuide + ", Clustered (Multi-Server) Setup: writes need a majority",
		Advice:       "bring the missing servers back before any other is restarted",
		requiredData: []string{membersZnode},
		checkEnsemble: func(s *examination, _ int64) []evidence {
			c := s.servers.census()
			if c == nil {
				return nil
			}
			now := c.Now()
			if len(c.Voters) < 3 || now.Spare.Max > 0 || now.Left.Max == len(c.Voters) {
				return nil
			}
			return []evidence{{"", fmt.Sprintf("%v of %d are in sync", now.Left, len(c.Voters))}}
		},
	},
	{
		ID:           "no-redundancy",
		Severity:     Info,
		Looks:        "the number of voting servers",
		condition:    "the loss of one stops the ensemble",
		Source:       adminGuide + ", Clustered (Multi-Server) Setup: it takes three to lose one",
		Advice:       "run three servers in production",
		requiredData: []string{membersZnode},
		checkEnsemble: func(s *examination, _ int64) []evidence {
			c := s.servers.census()
			if c == nil || c.Spare(setOf(c.Voters)) > 0 {
				return nil
			}

			if c.Weighted() {
				var essential []string
				for _, id := range c.Voters {
					others := setOf(c.Voters)
					if delete(others, id); !c.Holds(others) {
						essential = append(essential, fmt.Sprint("server ", id))
					}
				}
				return []evidence{{"", fmt.Sprintf("%d voting, and the weights leave no quorum without %s", len(c.Voters), strings.Join(essential, " or "))}}
			}
			return []evidence{{"", fmt.Sprintf("%d voting", len(c.Voters))}}
		},
	},
	{
		ID:           "even-voters",
		Severity:     Warning,
		Looks:        "the number of voting servers",
		condition:    "it is even",
		Source:       adminGuide + ", Clustered (Multi-Server) Setup: the last one adds work and no safety",
		Advice:       "add a voting server, or make one an observer",
		requiredData: []string{membersZnode},
		checkEnsemble: func(s *examination, _ int64) []evidence {
			c := s.servers.census()
			if c == nil || c.Weighted() || len(c.Voters)%2 == 1 {
				return nil
			}
			voters := len(c.Voters)
			return []evidence{{"", fmt.Sprintf("%d vote: the ensemble can lose %d, as with %d", voters, (voters-1)/2, voters-1)}}
		},
	},
	{
		ID:            "config-drift",
		Severity:      Warning,
		Looks:         "the timeouts, limits and member list in each server's configuration",
		condition:     "servers differ",
		Source:        adminGuide + ", Things to Avoid: Inconsistent lists of servers",
		Advice:        "give all servers the same zoo.cfg, and restart those that differ, one after the other",
		requiredData:  []string{"conf", "tickTime", membersZnode},
		checkEnsemble: func(s *examination, _ int64) []evidence { return s.servers.configDrift() },
	},
	{
		ID:           "mixed-versions",
		Severity:     Warning,
		Looks:        "the version of each server",
		condition:    "servers differ",
		Source:       adminGuide + ": an upgrade replaces one server after the other, and then is done",
		Advice:       "finish the upgrade",
		requiredData: []string{"srvr"},
		checkEnsemble: func(s *examination, _ int64) []evidence {
			return disagreement("version", s.servers.collectValues(func(x *health.Server) string { return x.Version }))
		},
	},
	{
		ID:            "replicas-differ",
		Severity:      Critical,
		Looks:         "the checksums of the servers' trees after the same transaction",
		condition:     "they differ",
		Source:        "Apache ZooKeeper 3.6 and later, digest.enabled: the trees must be equal",
		hint:          compareServers,
		requiredData:  []string{"hash"},
		checkEnsemble: func(s *examination, _ int64) []evidence { return s.servers.digestMismatches() },
	},
	{
		ID:            "slow-fsync",
		Severity:      Warning,
		Looks:         "each server's average fsync time since it started",
		condition:     "more than %s",
		limit:         100,
		formatLimit:   formatMillis,
		Source:        "ZooKeeper Monitor Guide: every write waits for it",
		Advice:        "give the log (dataLogDir) a disk of its own, and a fast one",
		requiredData:  []string{"mntr", health.AvgFsync},
		checkEnsemble: averageAboveLimit(health.AvgFsync, "cnt_fsynctime"),
	},
	{
		ID:            "slow-requests",
		Severity:      Warning,
		Looks:         "each server's average request latency since it started",
		condition:     "more than %s",
		limit:         300,
		formatLimit:   formatMillis,
		Source:        "ZooKeeper Monitor Guide",
		requiredData:  []string{"srvr"},
		hint:          showLoad,
		checkEnsemble: averageAboveLimit(health.AvgLatency, health.Received),
	},
	{
		ID:          "slow-writes",
		Severity:    Warning,
		Looks:       "the duration of three transactions that change nothing",
		condition:   "each takes %s longer than a read",
		limit:       slowWriteDelay.Milliseconds(),
		formatLimit: formatMillis,
		Source:      adminGuide + ", Things to Avoid: every write waits until a quorum has synced its transaction log",
		Advice: "look for slow disks: search the servers' logs for \"fsync-ing\", and give the transaction log (dataLogDir) a fast disk of its own; " +
			"otherwise check the load and the network between the servers",
		checkEnsemble: func(s *examination, _ int64) []evidence { return s.writes.slowWrites() },
	},
	{
		ID:            "clock-skew",
		Severity:      Warning,
		Looks:         "the clocks of the servers",
		condition:     "two differ by more than %s",
		limit:         1000,
		formatLimit:   formatMillis,
		Source:        "times of znodes, TTLs and logs come from these clocks",
		Advice:        "let all servers set their clocks by NTP",
		requiredData:  []string{"cons"},
		checkEnsemble: func(s *examination, limit int64) []evidence { return s.servers.clockSkews(limit) },
	},
	{
		ID:           "zxid-rollover",
		Severity:     Warning,
		Looks:        "the current leader's transaction counter (the low 32 bits of the zxid)",
		condition:    "%s of 2^32",
		limit:        80,
		formatLimit:  formatPercent,
		Source:       "ZOOKEEPER-1277: at the end of the counter the leader resigns",
		Advice:       "restart the leader when a short election hurts least",
		requiredData: []string{"srvr"},
		checkEnsemble: func(s *examination, limit int64) []evidence {
			most := int64(0)
			for _, x := range s.servers.picture().Servers {
				most = max(most, x.Zxid&math.MaxUint32)
			}
			if most*100 < limit<<32 {
				return nil
			}
			return []evidence{{"", formatNumber(most) + " transactions"}}
		},
	},
}

// minEvents is the number of events needed for a meaningful average, since the first events after startup are
// slow.
const minEvents = 1000

// averageAboveLimit returns a check function that reports each server whose average duration exceeds the
// rule's limit. name is the metric that holds the average, in milliseconds. count is the metric that holds
// the number of events; servers with fewer than minEvents are skipped.
func averageAboveLimit(name, count string) func(*examination, int64) []evidence {
	return func(s *examination, limit int64) []evidence {
		var all []evidence
		for _, x := range s.servers.picture().Servers {
			if v := x.Metrics[name]; v > float64(limit) && x.Metrics[count] >= minEvents {
				all = append(all, evidence{x.Address, formatMillis(int64(v))})
			}
		}
		return all
	}
}

// healthProblems returns the health verdict's problems at the given level. An ensemble-wide Degraded problem,
// such as "2 of 3 voting servers are in sync", is omitted if a problem with a specific server already
// explains it.
func (s *Servers) healthProblems(level health.Level) []evidence {
	var all []evidence
	for _, t := range s.Verdict.Troubles {
		if t.Level == level && (level == health.Down || t.Server != "" || len(all) == 0) {
			all = append(all, evidence{t.Server, t.What})
		}
	}
	return all
}

// census returns the record of which ensemble members are up, or nil if the member list is unknown.
func (s *Servers) census() *quorum.Census {
	if p := s.picture(); !p.Assumed {
		return p.Census
	}
	return nil
}

func setOf(ids []int64) quorum.Set {
	all := make(quorum.Set)
	for _, id := range ids {
		all[id] = true
	}
	return all
}

// serverValue is a value reported by one server.
type serverValue struct{ server, text string }

// collectValues calls valueOf for each serving server and returns the non-empty results.
func (s *Servers) collectValues(valueOf func(*health.Server) string) []serverValue {
	var all []serverValue
	for _, x := range s.picture().Servers {
		if x.Err == nil {
			if text := valueOf(&x); text != "" {
				all = append(all, serverValue{x.Address, text})
			}
		}
	}
	return all
}

// disagreement returns evidence that lists each server's value for the named setting, or nil if all servers
// agree.
func disagreement(name string, all []serverValue) []evidence {
	if len(all) == 0 || !slices.ContainsFunc(all, func(v serverValue) bool { return v.text != all[0].text }) {
		return nil
	}
	parts := make([]string, len(all))
	for i, v := range all {
		parts[i] = v.server + " has " + v.text
	}
	return []evidence{{name, strings.Join(parts, ", ")}}
}

// sharedConfKeys are the keys of conf that must be the same on all servers.
var sharedConfKeys = []string{"tickTime", "initLimit", "syncLimit", "minSessionTimeout", "maxSessionTimeout", "maxClientCnxns"}

func (s *Servers) configDrift() []evidence {
	var all []evidence
	for _, key := range sharedConfKeys {
		all = append(all, disagreement(key, s.collectValues(func(x *health.Server) string { return x.Conf[key] }))...)
	}

	if !s.picture().Drifts() {
		return all
	}
	return append(all, disagreement("members", s.collectValues(func(x *health.Server) string {
		if x.Members == nil {
			return ""
		}
		return x.Members.String()
	}))...)
}

// clockSkews reports the two servers whose clocks are furthest apart, if they differ by more than limit
// milliseconds. It estimates a server's clock offset from doctor's own connection, by comparing the connect
// time that the server reports with the local time.
func (s *Servers) clockSkews(limit int64) []evidence {
	type clock struct {
		server string
		ahead  int64 // server clock minus local clock, in milliseconds
		within int64 // maximum error of ahead: the time taken to open the session
	}
	var clocks []clock
	for _, x := range s.picture().Servers {
		for _, c := range x.Clients {
			if c.Session != 0 && c.Session == x.Session && !c.Since.IsZero() {
				clocks = append(clocks, clock{x.Address, c.Since.Sub(s.sampleStart).Milliseconds(), x.Opened.Milliseconds()})
			}
		}
	}

	if len(clocks) < 2 {
		return nil
	}

	slices.SortFunc(clocks, func(a, b clock) int { return cmp.Compare(a.ahead, b.ahead) })
	low, high := clocks[0], clocks[len(clocks)-1]
	if apart := high.ahead - high.within - low.ahead; apart > limit {
		return []evidence{{high.server, fmt.Sprintf("it is %s ahead of %s", formatMillis(apart), low.server)}}
	}
	return nil
}
