package health

import (
	"fmt"
	"net"
	"syscall"
	"testing"

	"github.com/stretchr/testify/assert"

	"github.com/zooctl/zooctl/ops"
)

// The test uses fake server status reports, because real ensembles of these shapes would need several hosts.
func TestEnsembleIsClassifiedAsHealthyDegradedOrDown(t *testing.T) {
	const static = "server.1=a:1:2\nserver.2=b:1:2\nserver.3=c:1:2\n"
	three := ParseMembers(static)

	up := func(address string, id int64, role Role, changes ...func(*Server)) Server {
		s := Server{Address: address, ID: id, Role: role, Members: three, Session: id<<56 | 1<<40, Zxid: 1 << 32, isNewSession: true}
		for _, change := range changes {
			change(&s)
		}
		return s
	}
	listing := func(text string) func(*Server) { return func(s *Server) { s.Members = ParseMembers(text) } }
	counting := func(followers, guests float64) func(*Server) {
		return func(s *Server) { s.Metrics = Metrics{SyncedFollowers: followers, nonVotingFollowers: guests} }
	}
	restarted := func(s *Server) { s.Session += 1 << 20 }
	hidden := func(s *Server) {
		s.Members, s.membersUnreadable, s.Unseen = nil, true, []Unseen{{configPath, "not authorized"}}
	}
	guess := func(address string, id int64) Server {
		return Server{Address: address, Err: syscall.ECONNREFUSED, origin: origin{discovered: true, memberID: id, portGuessed: true}}
	}
	idle := func(address string) Server { return Server{Address: address, Err: ops.ErrNoQuorum} }

	five, oneHost := listing(static+"server.4=d:1:2\nserver.5=e:1:2"), listing("server.1=h:1:2\nserver.2=h:3:4\nserver.3=h:5:6")
	b5, c5, d5 := up("b:3", 2, Follower, five), up("c:3", 3, Follower, five), up("d:3", 4, Follower, five)
	a, b, c := up("a:3", 1, Leader), up("b:3", 2, Follower), up("c:3", 3, Follower)

	for name, test := range map[string]struct {
		servers []Server
		level   Level
		says    string
	}{
		"all servers are up":          {[]Server{a, b, c}, Healthy, "3 servers"},
		"one was not asked":           {[]Server{a, b}, Unknown, "not asked: server 3"},
		"alias is not a third server": {[]Server{a, b, up("other:3", 2, Follower)}, Unknown, "not asked: server 3"},
		"a leader with two names":     {[]Server{up("other:3", 1, Leader), a, b, c}, Healthy, "3 servers"},
		"leader reports all in sync":  {[]Server{up("a:3", 1, Leader, counting(2, 0))}, Healthy, "not asked: servers 2, 3"},
		"leader counts a non-voter":   {[]Server{up("a:3", 1, Leader, counting(2, 1)), b}, Degraded, "2 of 3 voting"},
		"non-member is listed":        {[]Server{a, b, up("d:3", 4, Follower, listing(static+"server.4=d:1:2"))}, Degraded, "is no member"},
		"voter runs as observer":      {[]Server{a, b, up("c:3", 3, Observer)}, Degraded, "2 of 3 voting"},
		"an observer not asked":       {[]Server{up("a:3", 1, Leader, listing(static+"server.4=d:1:2:observer")), b, c}, Healthy, "not asked: server 4"},
		"a dead server":               {[]Server{a, b, {Address: "x:3", Err: syscall.ECONNREFUSED}}, Degraded, "2 of 3 voting"},
		"follower of other ensemble":  {[]Server{a, b, up("z:3", 3, Follower, listing("server.2=y:1:2\nserver.3=0.0.0.0:1:2"))}, Down, "z:3 has other members"},
		"two with one id":             {[]Server{a, b, up("z:3", 2, Follower, restarted)}, Down, "two servers with the id 2"},
		"another epoch":               {[]Server{a, b, up("c:3", 3, Follower, func(s *Server) { s.Zxid = 7 << 32 })}, Down, "different leaders"},
		"one standalone server":       {[]Server{up("a:3", 1, Standalone, listing("")), up("b:3", 1, Standalone, listing(""))}, Healthy, "1 servers"},
		"two standalone servers":      {[]Server{up("a:3", 1, Standalone, listing("")), up("b:3", 1, Standalone, listing(""), restarted)}, Down, "standalone"},
		"hidden members":              {[]Server{up("a:3", 1, Leader, hidden), up("b:3", 2, Follower, hidden)}, Unknown, "not authorized"},
		"one follower of 3.4":         {[]Server{up("b:3", 2, Follower, listing(""))}, Unknown, "members are unknown"},
		"guessed port is plausible":   {[]Server{a, b, guess("c:3", 3)}, Degraded, "2 of 3 voting"},
		"guessed port is implausible": {[]Server{up("lb:9", 1, Leader), guess("b:9", 2), guess("c:9", 3)}, Unknown, "not reached: server 2 at b:9"},
		"a refused identity":          {[]Server{{Address: "a:3", Err: ops.ErrNoAuth}, {Address: "b:3", Err: syscall.ECONNREFUSED}}, Unknown, "these settings"},
		"a leader without clients":    {[]Server{idle("a:3"), b, c}, Healthy, "3 servers"},
		"idle leader on shared host":  {[]Server{idle("h:7"), up("h:8", 2, Follower, oneHost), up("h:9", 3, Follower, oneHost)}, Healthy, "3 servers; []; []"},
		"idle leader, dead follower":  {[]Server{idle("a:3"), b, {Address: "c:3", Err: syscall.ECONNREFUSED}}, Degraded, "2 of 3 voting"},
		"two possible leaders":        {[]Server{idle("a:3"), b5, c5, d5, idle("e:3")}, Degraded, "or is the leader"},
		"leader may be unqueried":     {[]Server{idle("a:3"), b}, Degraded, "or is the leader"},
		"follower without quorum":     {[]Server{a, b, idle("c:3")}, Degraded, "has not found a quorum"},
		"a mistyped name":             {[]Server{{Address: "a:3", Err: &net.DNSError{IsNotFound: true}}}, Unknown, "these settings"},
	} {
		s := &Sample{Servers: test.servers}
		p, v := s.Picture(), Judge(s, s)
		text := fmt.Sprintf("%d servers; %v; %v", len(p.Servers), v.Troubles, p.Gaps())

		assert.Equal(t, test.level, v.Level, "Judge, %s: Level", name)
		assert.Contains(t, text, test.says, "Judge, %s: reported problems", name)
	}
}

// After a restart with a changed zoo.cfg, an Apache ZooKeeper 3.9 leader still reports the old member list stored in
// its snapshot.
func TestFailedServerIsReportedEvenIfLeaderHasOutdatedMemberList(t *testing.T) {
	const (
		bare   = "server.1=a:11:21\nserver.2=a:12:22\nserver.3=a:13:23\n"
		ports  = "server.1=a:11:21;a:1\nserver.2=a:12:22;a:2\nserver.3=a:13:23;a:3\n"
		moved  = "server.1=a:11:21;a:1\nserver.2=a:12:22;a:9\nserver.3=a:13:23;a:3\n"
		spread = "server.1=a:11:21\nserver.2=b:11:21\nserver.3=c:11:21\n"
	)

	for name, c := range map[string]struct {
		ofFollower, ofLeader string
		addresses            [3]string // client addresses of the follower, the failed server and the leader, in that order
		level                Level
		says                 string
	}{
		"ports were added":        {ports, bare, [3]string{"a:1", "a:2", "a:3"}, Degraded, "2 of 3 voting"},
		"hosts have changed":      {spread, ports, [3]string{"a:1", "b:1", "c:1"}, Degraded, "2 of 3 voting"},
		"only leader lists ports": {bare, ports, [3]string{"a:1", "a:2", "a:3"}, Degraded, "2 of 3 voting"},
		"an old address fails":    {moved, ports, [3]string{"a:1", "a:2", "a:3"}, Unknown, "server 2; the servers list different addresses"},
		"another network":         {ports, ports, [3]string{"x:1", "a:2", "x:3"}, Unknown, "server 2; --discover found no address that answers"},
		"no address is listed":    {bare, bare, [3]string{"a:1", "a:2", "a:3"}, Unknown, "server 2; the list of members has no usable address"},
	} {
		s := &Sample{discovered: true, Servers: []Server{
			{Address: c.addresses[0], ID: 1, Role: Follower, Members: ParseMembers(c.ofFollower)},
			{Address: c.addresses[1], Err: syscall.ECONNREFUSED, origin: origin{discovered: true, memberID: 2}},
			{Address: c.addresses[2], ID: 3, Role: Leader, Members: ParseMembers(c.ofLeader)},
		}}

		p, v := s.Picture(), Judge(s, nil)
		text := fmt.Sprint(v.Troubles, p.Gaps())
		assert.Equal(t, c.level, v.Level, "Judge, %s: Level", name)
		assert.Contains(t, text, c.says, "Judge, %s: reported problems", name)
		assert.Equal(t, c.level == Degraded, p.Census.Down[2], "Judge, %s: whether server 2 is down", name)
	}
}

func TestMemberThatRunsStandaloneCountsAsAsked(t *testing.T) {
	members := ParseMembers("server.1=a:1:2\nserver.2=b:1:2\nserver.3=c:1:2\n")
	for address, want := range map[string]int{"b:3": 0, "unrelated:3": 1} {
		s := &Sample{Servers: []Server{
			{Address: "a:3", ID: 1, Role: Leader, Members: members},
			{Address: address, ID: 1, Role: Standalone},
			{Address: "c:3", ID: 3, Role: Follower, Members: members},
		}}
		assert.Equal(t, want, s.Unasked(), "Unasked with a standalone server at %s", address)
		assert.Equal(t, Down, Judge(s, nil).Level, "verdict with a standalone server at %s", address)
	}
}

// A session ID contains only the low byte of the server ID, so the full ID must be looked up in the member list.
func TestServerIDAbove255IsRecoveredFromSessionID(t *testing.T) {
	id := ParseMembers("server.300=a:1:2\nserver.301=b:1:2").serverIDOfSession(301 & 0xff << 56)
	assert.Equal(t, int64(301), id, "server ID derived from the session ID")
}
