package health

import (
	"context"
	"errors"
	"time"

	"github.com/zooctl/zooctl/ops"
)

// Role is the role that a server reports for itself.
type Role string

// The roles. The role is empty if the server did not report it.
const (
	Leader     Role = "leader"
	Follower   Role = "follower"
	Observer   Role = "observer"
	Standalone Role = "standalone"
	ReadOnly   Role = "read-only" // has no quorum and serves only reads
)

// Server is the state that one server has reported.
type Server struct {
	Address string    // configured address, or IP:port if the host name has several IP addresses
	Time    time.Time // when it reported the metrics
	Err     error     // why the server is not serving; nil if it is

	ID      int64   // server ID (myid), or 0 if unknown
	Role    Role    // "" if unknown
	Version string  // such as 3.9.5, or ""
	Zxid    int64   // the last transaction that it has applied, or 0
	Metrics Metrics // raw metrics; unreported ones are missing

	Session int64         // ID of the Monitor's session, which also appears in Clients
	Opened  time.Duration // how long a session took to open
	Synced  time.Duration // duration of a sync, which is a round trip to the leader

	Conf     map[string]string  // the answer to conf: tickTime, maxClientCnxns, dataDir, …
	Members  *Members           // the ensemble as this server knows it, or nil
	Clients  []ops.Client       // only with Detail.Clients
	Holdings map[int64]*Holding // by session; only with Detail.Holdings
	Unseen   []Unseen           // queries that the server did not answer

	Aliases []string // in a Picture: the other addresses and names of this server
	Behind  []int64  // backend server IDs if Address is a load balancer; Metrics is then empty

	origin            origin
	tls               *ops.TLS
	isNewSession      bool    // Session was opened for this sample
	timedOut          bool    // it has not answered srvr within the time limit
	membersUnreadable bool    // the server has a member list, but it could not be read
	probeSessions     []int64 // sessions opened to determine Behind
	memberID          *int64  // in a Picture: the member ID, if known
}

// Member returns the member ID of a server in a [Picture]. For a server that is not serving, the ID is known
// only if its address is in the member list.
func (s *Server) Member() (id int64, known bool) {
	if s.memberID == nil {
		return 0, false
	}
	return *s.memberID, true
}

// Unknown reports whether Err was caused by the Monitor's own settings, so that the server's state is
// unknown.
func (s *Server) Unknown() bool { return ops.IsSettingsError(s.Err) }

// OnlyLeads reports whether a server in a [Picture] is a leader that accepts no clients (leaderServes=no).
// Such a server is healthy even though Err is set.
func (s *Server) OnlyLeads() bool { return errors.Is(s.Err, errLeaderNotServing) }

// Word sends a four-letter word to the server, with the TLS settings that the Monitor has used for it.
func (s *Server) Word(ctx context.Context, word string) (string, error) {
	return ops.FourLetterWord(ctx, s.Address, s.tls, word)
}

// servingIDs returns the IDs of the servers that accepted a session at s.Address. There are several if the
// address is a load balancer.
func (s *Server) servingIDs() []int64 {
	switch {
	case s.Err != nil || (s.Session == 0 && s.ID == 0):
		return nil
	case len(s.Behind) > 0:
		return s.Behind
	}
	return []int64{s.ID}
}

// epoch returns the epoch of the server's last zxid, or 0 if it is unknown.
func (s *Server) epoch() int64 { return s.Zxid >> 32 }

// Unseen records a query that a server did not answer, and the reason.
type Unseen struct {
	What string // the four-letter word, endpoint or znode that was queried
	Why  string
}

// Metrics maps metric names to values. The names are those of the AdminServer and Prometheus, which match
// mntr without the "zk_" prefix.
type Metrics map[string]float64

// Names of commonly used metrics. The first six are available from srvr, which servers always allow.
const (
	Received    = "packets_received" // requests since the start, with pings
	Connections = "num_alive_connections"
	Outstanding = "outstanding_requests"
	Znodes      = "znode_count"
	AvgLatency  = "avg_latency" // milliseconds, since the start
	MaxLatency  = "max_latency"

	Watches         = "watch_count"
	Ephemerals      = "ephemerals_count"
	DataSize        = "approximate_data_size" // bytes
	AvgFsync        = "avg_fsynctime"         // milliseconds, since the start
	MaxFsync        = "max_fsynctime"
	SyncedFollowers = "synced_followers" // only the leader reports it
)

// Rate returns a counter's increase per second since an earlier sample of the same server. known is false if
// either sample lacks the counter, or if the counter decreased, as after a restart.
func (s *Server) Rate(earlier *Server, counter string) (perSecond float64, known bool) {
	now, ok := s.Metrics[counter]
	before, was := earlier.Metrics[counter]
	span := s.Time.Sub(earlier.Time).Seconds()
	if !ok || !was || now < before || span <= 0 {
		return 0, false
	}
	return (now - before) / span, true
}

// Latency returns the average request latency since an earlier sample of the same server. known is false if
// the mntr metrics are unavailable or there were no requests.
func (s *Server) Latency(earlier *Server) (average time.Duration, known bool) {
	total, count := 0.0, 0.0
	for _, kind := range []string{"readlatency", "updatelatency"} {
		total += s.Metrics["sum_"+kind] - earlier.Metrics["sum_"+kind]
		count += s.Metrics["cnt_"+kind] - earlier.Metrics["cnt_"+kind]
	}
	if count <= 0 || total < 0 {
		return 0, false
	}
	return time.Duration(total / count * float64(time.Millisecond)), true
}
