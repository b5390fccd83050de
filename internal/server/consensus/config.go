package consensus

import (
	"errors"
	"fmt"
	"io"
	"net"
	"os"
	"slices"
	"time"
)

// Peer is one member of the ensemble.
type Peer struct {
	ID       uint64
	Addr     string // host:port on which it accepts peer connections
	Observer bool   // receives the log but does not vote

	// Election and Client are addresses that this package stores but does not use.
	Election, Client string
}

// Config describes a node.
type Config struct {
	ID uint64

	// Peers lists the initial members, including this node. It is identical on every server. The members stored in Dir
	// override it.
	Peers []Peer

	Join     bool   // a node without data waits to be added; Peers then only supplies addresses
	Dir      string // data directory, used by this node only; created if missing
	LogDir   string // directory of the log, if not Dir; used by this node alone
	Listener net.Listener
	Secret   []byte // shared by all peers; the handshake checks it
	Machine  Machine
	Links    []Link // faults to start with; see SetLinks

	// Tick is the unit of the timeouts between nodes; 0 means 20 ms. The election timeout is 25 to 50 ticks.
	Tick time.Duration

	NoSync bool // do not fsync

	// SnapshotBytes is the minimum log growth between snapshots, and is raised to the size of the last snapshot. The
	// default is 16 MiB.
	SnapshotBytes int64

	SnapshotCount uint64 // maximum number of proposals between two snapshots; 0 is no limit
	KeepBytes     int64  // size of the applied entries kept in memory for slow followers; 0 is 8 MiB
	Meter         Meter

	// CheckMembers, if set, is called with the members stored in Dir before the node starts. If it returns an
	// error, Start fails with that error.
	CheckMembers func(StoredMembers) error

	// OnMessage, if set, receives log messages. It may be called from any goroutine.
	OnMessage func(line string)

	sync func(*os.File) error // replaces fsync in tests
	now  func() time.Time     // replaces time.Now for counting ticks in tests
}

// Meter holds optional callbacks that receive the durations of disk operations. They run on the node's
// goroutines and must not block.
type Meter struct {
	Synced    func(time.Duration) // after each fsync of the log
	Snapshots func(time.Duration) // after each snapshot that this node has written
}

// Entry is one entry of the replicated log.
type Entry struct {
	Index, Term uint64
	Time        int64    // the leader's clock at the proposal, in milliseconds since 1970
	Payloads    [][]byte // in order; valid only during Apply
}

// Status is a node's view of its own role and of the leader.
type Status struct {
	ID, Leader      uint64 // Leader is 0 if no leader is known
	NoLeader        bool   // there has been no leader for longer than an election takes, or this node is not a member
	Term            uint64
	Commit, Applied uint64
	Role            string // "leader", "follower", "observer", "candidate", or "none" for a non-member
	Voters          int    // number of voting members
	Followers       int    // on the leader, the number of connected and recently active peers
}

// Machine is the replicated state machine. The node calls all methods but Receive from one goroutine, one at a
// time.
type Machine interface {
	// Apply applies an entry. An entry without payloads is the first one of a new leader: proposals of earlier
	// terms that were not applied before it are lost.
	Apply(Entry)
	// Snapshot captures the state and returns at once. The function that it returns writes that state while later
	// entries are applied.
	Snapshot() (write func(io.Writer) error)
	// Restore replaces the state by one that Snapshot has written.
	Restore(io.Reader) error
	// Receive handles a message that a peer sent with [Node.Send]. It runs on the goroutine that reads that
	// peer's connection.
	Receive(from uint64, msg []byte)
	// Members reports the membership as of entry e, starting with the initial members. Calls to Members and
	// Apply are made in log order.
	Members(e Entry, members []Peer)
	// Target returns the membership that the replicated state asks for, or nil. The leader moves the ensemble
	// towards it.
	Target() []Peer
	// Unreachable is called on the leader if no quorum of the target voters is reachable and up to date. The
	// machine may respond by proposing to abandon the target. Unreachable may be called repeatedly.
	Unreachable(target []Peer)
	// Changed reports a new leader, term or role, or a broken connection to the leader. Any proposal made on this
	// node before may be lost.
	Changed(Status)
}

// Errors that reject a proposal or stop a node.
var (
	ErrNoLeader = errors.New("no leader is known")
	ErrStopped  = errors.New("node is stopped")
	ErrTooLong  = errors.New("proposal is too long")
	// ErrNotFirst stops a node that was configured as an initial member of an ensemble that is already
	// running without it. Its initial state would differ from the ensemble's. After [Discard], it can restart
	// with Config.Join.
	ErrNotFirst = errors.New("the ensemble is already running, and this server is not a member")
)

// Size limits in bytes: maxPayload for one proposal, and maxBatch for an entry that batches several
// proposals.
const (
	maxPayload       = 64 << 20
	maxBatch         = 1 << 20
	maxBatchPrealloc = 64 << 10 // upper limit on the capacity preallocated for a new batch
)

// Raft timing, in ticks.
const (
	// electionTicks is the minimum election timeout. It is long enough for a leader to survive being starved
	// of CPU time on a busy machine. If the leader's process has exited, the other nodes skip the timeout;
	// see forgetDeadLeader.
	electionTicks = 25
	// heartbeatTicks is the leader's heartbeat interval. Two heartbeats fit into the minimum election
	// timeout. The interval also determines how often idle servers wake up.
	heartbeatTicks = 10
	// noLeaderTicks is the time without a leader after which [Status].NoLeader is set. It allows for one
	// inconclusive election and a second attempt. Clients stay connected until then, because a client that
	// tries each server once would find none available. slowElectionTicks applies instead if the node is in
	// contact with a quorum.
	noLeaderTicks     = 30
	slowElectionTicks = 5 * noLeaderTicks
)

func (cfg *Config) validateAndDefault() error {
	cfg.Peers = slices.Clone(cfg.Peers)
	slices.SortFunc(cfg.Peers, func(a, b Peer) int { return int(a.ID) - int(b.ID) })

	if cfg.ID == 0 {
		return errors.New("0 is not a valid server id")
	}
	for i, p := range cfg.Peers {
		if i > 0 && cfg.Peers[i-1].ID == p.ID {
			return fmt.Errorf("two servers have the id %d", p.ID)
		}
	}
	if (len(cfg.Peers) > 1 || cfg.Join) && (cfg.Listener == nil || len(cfg.Secret) == 0) {
		return errors.New("an ensemble requires a peer listener and a shared secret")
	}

	setDefault(&cfg.Tick, 20*time.Millisecond)
	setDefault(&cfg.SnapshotBytes, 16<<20)
	setDefault(&cfg.KeepBytes, 8<<20)
	if cfg.now == nil {
		cfg.now = time.Now
	}
	if cfg.OnMessage == nil {
		cfg.OnMessage = func(string) {}
	}
	return nil
}

func (cfg *Config) logf(format string, args ...any) { cfg.OnMessage(fmt.Sprintf(format, args...)) }

func setDefault[T comparable](v *T, d T) {
	var zero T
	if *v == zero {
		*v = d
	}
}
