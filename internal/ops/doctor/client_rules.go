package doctor

import (
	"cmp"
	"fmt"
	"maps"
	"net"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/zooctl/zooctl/ops"
	"github.com/zooctl/zooctl/ops/health"
)

// unevenClientsThreshold is the number of clients up to which an uneven distribution is not reported.
const unevenClientsThreshold = 20

// maxWatchers is the threshold of the watch-herd rule, in sessions per znode.
const maxWatchers = 100

var clientRules = []Rule{
	{
		ID:            "short-session",
		Severity:      Warning,
		Looks:         "the session timeout of each client",
		condition:     "less than syncLimit ticks, or 5 where it is not known",
		Source:        "a server that has lost the leader keeps its clients for this long, and shorter sessions expire meanwhile",
		Advice:        "have the client ask for a longer session timeout",
		requiredData:  []string{"cons", "conf", "tickTime"},
		checkEnsemble: func(s *examination, _ int64) []evidence { return s.servers.shortSessions() },
	},
	{
		ID:            "uneven-connections",
		Severity:      Warning,
		Looks:         "the number of clients per server, if the ensemble has more than 20 clients",
		condition:     "one server has %s times its share",
		limit:         2,
		formatLimit:   formatNumber,
		Source:        "clients connect to a server at random, and stay: after restarts the last server has few",
		Advice:        "restart clients of the busy server, or end some of their connections",
		requiredData:  []string{"cons"},
		checkEnsemble: func(s *examination, limit int64) []evidence { return s.servers.unevenClients(limit) },
	},
	{
		ID:            "many-connections",
		Severity:      Warning,
		Looks:         "the number of connections from one host to one server",
		condition:     "%s of maxClientCnxns",
		limit:         80,
		formatLimit:   formatPercent,
		Source:        adminGuide + ", maxClientCnxns: a server refuses a host's further connections",
		Advice:        "have the programs of the host share sessions, or raise maxClientCnxns",
		requiredData:  []string{"cons", "conf", "maxClientCnxns"},
		checkEnsemble: func(s *examination, limit int64) []evidence { return s.servers.hostsNearConnectionLimit(limit) },
	},
	{
		ID:            "watch-herd",
		Severity:      Warning,
		Looks:         "the number of sessions that watch each znode",
		condition:     "more than %s",
		limit:         maxWatchers,
		formatLimit:   formatNumber,
		Source:        "ZooKeeper Recipes: one change wakes them all, the herd effect",
		Advice:        "have each client watch the znode before its own, as the recipe for locks does",
		requiredData:  []string{"wchp"},
		checkEnsemble: func(s *examination, limit int64) []evidence { return s.servers.watchHerds(limit) },
	},
	{
		ID:            "heavy-watcher",
		Severity:      Warning,
		Looks:         "the total length of the paths that each session watches",
		condition:     "%s of jute.maxbuffer",
		limit:         80,
		formatLimit:   formatPercent,
		Source:        "ZOOKEEPER-706: older clients send them all in one message when they reconnect, and never succeed if it is too long",
		Advice:        "watch subtrees with addWatch, or fewer znodes",
		requiredData:  []string{"wchp"},
		checkEnsemble: func(s *examination, limit int64) []evidence { return s.heavyWatchers(limit) },
	},
}

// clients returns the clients that have a session, by server address, excluding this process.
func (s *Servers) clients() map[string][]ops.Client {
	all := make(map[string][]ops.Client)
	for _, x := range s.picture().Servers {
		if len(x.Clients) == 0 {
			continue // the server did not list its clients
		}
		all[x.Address] = clientsOf(s.picture(), &x)
	}
	return all
}

func clientsOf(p *health.Picture, x *health.Server) []ops.Client {
	return slices.DeleteFunc(slices.Clone(x.Clients), func(c ops.Client) bool { return !p.IsClient(c.Session) })
}

func (s *Servers) shortSessions() []evidence {
	var all []evidence
	clients := s.clients()
	for _, x := range s.picture().Servers {
		safe := syncTimeout(&x)
		for _, c := range clients[x.Address] {
			if c.Timeout > 0 && c.Timeout < safe {
				all = append(all, evidence{c.Address, fmt.Sprintf("session 0x%x has %v, and %s needs %v", uint64(c.Session), c.Timeout, x.Address, safe)})
			}
		}
	}
	return all
}

// defaultSyncLimit is the syncLimit in Apache ZooKeeper's sample configuration.
const defaultSyncLimit = 5

// syncTimeout returns tickTime times syncLimit, which is how long a server keeps serving after it loses
// contact with the leader. It returns 0 if tickTime is unknown or the server is standalone.
func syncTimeout(x *health.Server) time.Duration {
	tick, _ := strconv.Atoi(x.Conf["tickTime"])
	limit, err := strconv.Atoi(x.Conf["syncLimit"])
	if err != nil {
		limit = defaultSyncLimit
	}
	if x.Role == health.Standalone {
		return 0
	}
	return time.Duration(tick*limit) * time.Millisecond
}

// unevenClients reports the busiest server if it has at least limit times the average number of clients.
func (s *Servers) unevenClients(limit int64) []evidence {
	clients := s.clients()
	sum, most := 0, ""
	for _, server := range slices.Sorted(maps.Keys(clients)) {
		sum += len(clients[server])
		if most == "" || len(clients[server]) > len(clients[most]) {
			most = server
		}
	}

	if sum <= unevenClientsThreshold || len(clients) < 2 || int64(len(clients[most])*len(clients)) < int64(sum)*limit {
		return nil
	}
	return []evidence{{most, fmt.Sprintf("%d of %d clients, and %d servers", len(clients[most]), sum, len(clients))}}
}

// hostsNearConnectionLimit reports client hosts that use at least limit percent of a server's maxClientCnxns.
func (s *Servers) hostsNearConnectionLimit(limit int64) []evidence {
	var all []evidence
	for _, x := range s.picture().Servers {
		allowed, _ := strconv.Atoi(x.Conf["maxClientCnxns"])
		if allowed <= 0 {
			continue
		}

		hosts := make(map[string]int)
		for _, c := range x.Clients {
			hosts[host(c.Address)]++
		}

		for _, name := range slices.Sorted(maps.Keys(hosts)) {
			if int64(hosts[name])*100 >= int64(allowed)*limit {
				all = append(all, evidence{name, fmt.Sprintf("%d of %d connections to %s", hosts[name], allowed, x.Address)})
			}
		}
	}
	return all
}

func host(address string) string {
	name, _, err := net.SplitHostPort(address)
	if err != nil {
		return address
	}
	return name
}

// addressesBySession returns the client address of each session.
func (s *Servers) addressesBySession() map[int64]string {
	all := make(map[int64]string)
	for _, x := range s.picture().Servers {
		for _, c := range x.Clients {
			all[c.Session] = c.Address
		}
	}
	return all
}

// maxHosts limits the client hosts listed in a watch-herd finding.
const maxHosts = 3

// watchHerds reports znodes that more than limit sessions watch, so that one change wakes a thundering herd.
func (s *Servers) watchHerds(limit int64) []evidence {
	var all []evidence
	addresses := s.addressesBySession()
	for _, path := range slices.Sorted(maps.Keys(s.watches)) {
		sessions := s.watches[path]
		if int64(len(sessions)) <= limit {
			continue
		}

		hosts := make(map[string]int)
		for session := range sessions {
			hosts[cmp.Or(host(addresses[session]), "unknown hosts")]++
		}

		names := slices.SortedFunc(maps.Keys(hosts), func(a, b string) int { return cmp.Or(hosts[b]-hosts[a], cmp.Compare(a, b)) })
		var parts []string
		for _, name := range names[:min(len(names), maxHosts)] {
			parts = append(parts, fmt.Sprintf("%d from %s", hosts[name], name))
		}
		all = append(all, evidence{path, fmt.Sprintf("%d sessions watch it: %s", len(sessions), strings.Join(parts, ", "))})
	}
	return all
}

// heavyWatchers reports sessions whose watched paths add up to at least limit percent of jute.maxbuffer.
func (exam *examination) heavyWatchers(limit int64) []evidence {
	type load struct{ paths, bytes int }
	loads := make(map[int64]load)
	for path, sessions := range exam.servers.watches {
		for session := range sessions {
			l := loads[session]
			loads[session] = load{l.paths + 1, l.bytes + len(path) + lengthPrefixBytes}
		}
	}

	var all []evidence
	addresses := exam.servers.addressesBySession()
	for _, session := range slices.Sorted(maps.Keys(loads)) {
		if l := loads[session]; exam.reachesBufferPercent(l.bytes, limit) {
			all = append(all, evidence{
				cmp.Or(addresses[session], fmt.Sprintf("session 0x%x", uint64(session))),
				fmt.Sprintf("session 0x%x watches %s znodes, whose paths have %s", uint64(session), formatNumber(int64(l.paths)), formatBytes(int64(l.bytes))),
			})
		}
	}
	return all
}
