package health

import (
	"cmp"
	"errors"
	"maps"
	"slices"
	"strconv"
	"strings"
	"sync"
	"time"

	"github.com/zooctl/zooctl/internal/sys/tcp"
	"github.com/zooctl/zooctl/internal/zk/symptom"
	"github.com/zooctl/zooctl/ops"
)

// replyCollector collects the results of concurrent requests to one server.
type replyCollector struct {
	mu sync.Mutex
	Server

	test       *sessionTest // nil until the session test has finished
	conf       serverConf
	membersErr error    // why the session could not read the member list
	noQuorum   error    // set if srvr shows that the server has no quorum
	hungUp     bool     // the server closed the connection instead of answering srvr
	awaited    []string // queries that are still running, as named in Unseen.What
}

// sessionTest is the result of the test that decides whether a server is serving.
type sessionTest struct {
	err      error
	timedOut bool
	took     time.Duration

	session    int64
	opened     time.Duration
	backendIDs []int64
}

// update calls change with c locked.
func (c *replyCollector) update(change func()) {
	c.mu.Lock()
	defer c.mu.Unlock()
	change()
}

// start runs a query in wg. Until the query returns, a result lists the data that it reads as unseen.
func (c *replyCollector) start(wg *sync.WaitGroup, query func(), reads ...string) {
	c.update(func() { c.awaited = append(c.awaited, reads...) })

	wg.Go(func() {
		query()
		c.update(func() {
			c.awaited = slices.DeleteFunc(c.awaited, func(what string) bool { return slices.Contains(reads, what) })
		})
	})
}

// mergeReply parses text into c.Server with the read function. err is the error from fetching text. A partial
// reply is still parsed, but err takes precedence over a parse error.
func (c *replyCollector) mergeReply(text string, err error, read func(*Server, string) error) error {
	if text == "" && err != nil {
		return err
	}
	c.mu.Lock()
	defer c.mu.Unlock()
	c.Time = time.Now()
	bad := read(&c.Server, text)
	return cmp.Or(err, bad)
}

func (c *replyCollector) addUnseen(unseen ...Unseen) {
	c.update(func() { c.Unseen = append(c.Unseen, unseen...) })
}

// awaitMembers returns the member list, or nil if there is none. If the session could not read the list, it
// waits until confRead is closed, and uses the list in the conf reply.
func (c *replyCollector) awaitMembers(confRead <-chan struct{}) *Members {
	// Only the caller's goroutine sets the fields for the member list, so it can read them without the lock.
	if c.membersErr == nil {
		return c.Members
	}
	<-confRead

	c.mu.Lock()
	defer c.mu.Unlock()
	c.Members = c.conf.members
	if c.Members == nil {
		c.membersUnreadable = !errors.Is(c.membersErr, ops.ErrUnsupported)
		c.markUnseen(underlyingCause(c.membersErr), configPath)
	}
	return c.Members
}

// result returns the server's state according to the replies so far. tested is false if the session test is
// still running, so that the state is unknown.
func (c *replyCollector) result() (r queryResult, tested bool) {
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.test == nil {
		return queryResult{}, false
	}

	// Running queries may still change the originals.
	s := c.Server
	s.Metrics = maps.Clone(s.Metrics)
	s.Unseen = slices.Clone(s.Unseen)
	s.markUnseen(ErrSilent, c.awaited...)

	s.Err = c.failure()
	if s.Err == nil {
		c.fillSessionInfo(&s)
	} else if len(s.Metrics) == 0 {
		s.Unseen = nil // Err already explains the missing data
	}

	slices.SortFunc(s.Unseen, func(x, y Unseen) int { return strings.Compare(x.What, y.What) })
	return queryResult{s, c.test.took}, true
}

// failure returns the reason why the server is not serving, or nil if it is serving.
func (c *replyCollector) failure() error {
	err := c.test.err
	switch {
	case c.noQuorum != nil:
		return c.noQuorum
	case err == nil, ops.IsSettingsError(err), errors.Is(err, ops.ErrNotZooKeeper):
		return err
	case c.test.timedOut && (c.Role == Follower || c.Role == Observer):
		return symptom.Mark(followerStalled{err}, symptom.ErrSlow)
	case c.test.timedOut && c.Role != "":
		return symptom.Mark(err, symptom.ErrSlow)
	case c.hungUp && !errors.Is(err, ops.ErrNoQuorum) && !tcp.IsRefused(err):
		// A server also drops connections when it leaves the quorum or exits, but the session test then shows that.
		return symptom.Mark(err, symptom.ErrHangsUp)
	}
	return err
}

// clickHouseIDKey is the conf key for the server ID of ClickHouse Keeper, whose session IDs do not contain
// it.
const clickHouseIDKey = "server_id"

// fillSessionInfo fills in s's session ID, server ID and the data cached for the session.
func (c *replyCollector) fillSessionInfo(s *Server) {
	s.Session = c.test.session
	s.Opened = c.test.opened
	s.Conf = c.conf.settings
	s.markUnseen(c.conf.err, "conf")

	s.ID = s.Members.serverIDOfSession(s.Session)
	if id, err := strconv.ParseInt(s.Conf[clickHouseIDKey], 10, 64); err == nil {
		s.ID = id

		// A learner of ClickHouse Keeper reports the mode "standalone".
		if s.Role == Standalone && s.Members.isObserver(id) {
			s.Role = Observer
		}
	}

	if len(c.test.backendIDs) > 1 {
		s.markBalancer(c.test.backendIDs)
	}
}

// markUnseen records err as the reason for each of the queries that has no reason yet.
func (s *Server) markUnseen(err error, queries ...string) {
	for _, what := range queries {
		if !slices.ContainsFunc(s.Unseen, func(u Unseen) bool { return u.What == what }) {
			s.Unseen = appendUnseen(s.Unseen, what, err)
		}
	}
}
