package health

import (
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
	ReadOnly   Role = "read-only" // it has no quorum, and serves reads alone
)

// Server is the state that one server has reported.
type Server struct {
	Address string    // as configured
	Time    time.Time // when it reported the metrics
	Err     error     // why it opens no session; nil if it serves

	ID      int64   // its number in the ensemble, or 0
	Role    Role    // or ""
	Version string  // such as 3.9.5, or ""
	Zxid    int64   // the last transaction that it has applied, or 0
	Metrics Metrics // raw metrics; unreported ones are missing

	Session int64         // that of the Monitor, which is one of the Clients
	Opened  time.Duration // how long a session took to open, which a quorum must agree to
	Synced  time.Duration // a round trip to the leader, through this server

	Conf     map[string]string  // the answer to conf: tickTime, maxClientCnxns, dataDir, …
	Members  *Members           // the ensemble as this server knows it, or nil
	Clients  []ops.Client       // on request
	Holdings map[int64]*Holding // on request, by session
	Unseen   []Unseen
}

// Unseen is data that a server did not provide.
type Unseen struct {
	What string // the word or address that was asked
	Why  string
}

// Metrics are the figures of a server by the names of the AdminServer and of Prometheus, which are those of
// the word mntr without "zk_" in front.
type Metrics map[string]float64

// The figures that every command shows. The first six come with srvr, which is always allowed.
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

// Rate returns by how much a counter has grown per second since an earlier sample of the same server. It is
// not known if one of them lacks the counter, or if the server has started anew.
func (s *Server) Rate(earlier *Server, counter string) (perSecond float64, known bool) {
	now, ok := s.Metrics[counter]
	before, was := earlier.Metrics[counter]
	span := s.Time.Sub(earlier.Time).Seconds()
	if !ok || !was || now < before || span <= 0 {
		return 0, false
	}
	return (now - before) / span, true
}

// Latency returns how long requests took, on average, since an earlier sample of the same server. It is not
// known without mntr, and if there were none.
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
