package health

import (
	"cmp"
	"context"
	"errors"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/zooctl/zooctl/internal/sys/tcp"
	"github.com/zooctl/zooctl/ops"
)

// target is one address that a Monitor queries, with the state kept between samples.
type target struct {
	cfg        *Config
	address    string
	origin     origin
	tls        *ops.TLS
	conn       *ops.Conn // nil without a session
	broken     bool      // conn failed; the next sample closes it, since closing can take a second
	cached     sessionData
	pending    *pendingRequest // nil if the server has answered
	timeoutErr error           // set while the server is considered unresponsive
}

// sessionData is the data that is read once per session, because it seldom changes.
type sessionData struct {
	openDuration time.Duration     // time taken to open the session
	conf         map[string]string // expensive to fetch, since the server walks its data files
	members      *Members          // member list from the conf reply, or nil
	unanswered   []Unseen

	lastProbe  time.Time // when backendIDs was last refreshed
	backendIDs []int64
}

func (t *target) emptyServer() Server {
	return Server{Address: t.address, Time: time.Now(), Metrics: make(Metrics), origin: t.origin, tls: t.tls}
}

// replyCollector collects the results of concurrent requests to one server.
type replyCollector struct {
	mu sync.Mutex
	Server
}

// sample runs the session test and the four-letter words concurrently, and merges their results.
func (t *target) sample(ctx context.Context, detail Detail, r *round) Server {
	a := &replyCollector{Server: t.emptyServer()}
	ctx, stop := context.WithCancel(ctx)
	defer stop()
	sessionCtx, cancelSession := context.WithCancel(ctx)
	defer cancelSession()
	var wg sync.WaitGroup
	var sessionErr, noQuorum error
	wg.Go(func() {
		if sessionErr = t.testSession(sessionCtx, a, r); errors.Is(sessionErr, ops.ErrNeedsTLS) || errors.Is(sessionErr, ops.ErrNotZooKeeper) {
			stop() // the four-letter words would get no answer
		}
	})
	wg.Go(func() {
		if err := t.readSrvr(ctx, a); errors.Is(err, ops.ErrNoQuorum) {
			noQuorum = err
			cancelSession() // the server would grant no session
		}
	})
	wg.Go(func() { t.readMetrics(ctx, a) })
	if detail.Clients {
		wg.Go(func() { t.readClients(ctx, a) })
	}
	if detail.Holdings {
		wg.Go(func() { t.readSessionHoldings(ctx, a) })
	}
	wg.Wait()
	if sessionErr != nil && (a.Role == Follower || a.Role == Observer) && timedOut(ctx) && !ops.IsSettingsError(sessionErr) {
		sessionErr = followerStalled{sessionErr}
	}
	if a.Err = cmp.Or(noQuorum, sessionErr); a.Err == nil {
		t.fillSessionInfo(&a.Server)
		t.detectBalancer(ctx, &a.Server, r)
	} else if len(a.Metrics) == 0 {
		a.Unseen = nil // Err already explains the missing data
	}
	slices.SortFunc(a.Unseen, func(x, y Unseen) int { return strings.Compare(x.What, y.What) })
	return a.Server
}

// timedOut reports whether ctx's deadline has passed. It reads the clock instead of ctx.Err, because another
// timer with the same deadline may fire first.
func timedOut(ctx context.Context) bool {
	deadline, ok := ctx.Deadline()
	return ok && !time.Now().Before(deadline)
}

// followerStalled is the error for a follower that answers srvr, but times out on requests that need the
// leader.
type followerStalled struct{ cause error }

func (followerStalled) Error() string {
	return "it answers as a follower, but waits for the leader to confirm a session"
}

func (s followerStalled) Unwrap() error { return s.cause }

// appendUnseen appends an entry for a failed query. It skips nil errors and ErrNoQuorum, which Server.Err
// already reports.
func appendUnseen(all []Unseen, what string, err error) []Unseen {
	if err == nil || errors.Is(err, ops.ErrNoQuorum) {
		return all
	}
	return append(all, Unseen{what, err.Error()})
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
	c.mu.Lock()
	defer c.mu.Unlock()
	c.Unseen = append(c.Unseen, unseen...)
}

func (t *target) fourLetterWord(ctx context.Context, word string) (string, error) {
	return ops.FourLetterWord(ctx, t.address, t.tls, word)
}

// readSrvr sends srvr, the four-letter word that servers always allow, and records the reply.
func (t *target) readSrvr(ctx context.Context, a *replyCollector) error {
	text, err := t.fourLetterWord(ctx, "srvr")
	err = a.mergeReply(text, err, parseSrvrReply)
	a.addUnseen(appendUnseen(nil, "srvr", err)...)
	a.mu.Lock()
	defer a.mu.Unlock()
	a.timedOut = text == "" && timedOut(ctx) && !tcp.IsRefused(err)
	if a.Role == ReadOnly {
		return errReadOnly
	}
	return err
}

// readMetrics reads the metrics from mntr, or else from the AdminServer or the Prometheus port.
func (t *target) readMetrics(ctx context.Context, a *replyCollector) {
	text, err := t.fourLetterWord(ctx, "mntr")
	err = a.mergeReply(text, err, parseMntrReply)
	unseen := appendUnseen(nil, "mntr", err)
	if port := t.cfg.AdminPort; err != nil && port != 0 {
		var answer []byte
		answer, err = ops.AdminCommand(ctx, t.address, port, "monitor")
		err = a.mergeReply(string(answer), err, parseMonitorReply)
		unseen = appendUnseen(unseen, "AdminServer", err)
	}
	if port := t.cfg.MetricsPort; err != nil && port != 0 {
		var page []byte
		page, err = ops.Page(ctx, t.address, port, "/metrics")
		err = a.mergeReply(string(page), err, parsePrometheusPage)
		unseen = appendUnseen(unseen, "metrics", err)
	}
	if err != nil {
		a.addUnseen(unseen...)
	}
}

// readConf fetches the server's configuration into t.cached.
func (t *target) readConf(ctx context.Context) error {
	text, err := t.fourLetterWord(ctx, "conf")
	if err == nil {
		if strings.Contains(text, "\nversion=") { // version is the last line, so the member list is complete
			t.cached.members = ParseMembers(text)
		}
		t.cached.conf, err = parseConf(text)
		return err
	}
	if t.cfg.AdminPort == 0 {
		return err
	}
	answer, err := ops.AdminCommand(ctx, t.address, t.cfg.AdminPort, "configuration")
	if err != nil {
		return err
	}
	t.cached.conf, err = parseConfiguration(answer)
	return err
}

// readClients fetches the server's list of client connections.
func (t *target) readClients(ctx context.Context, a *replyCollector) {
	all, err := ops.AskClients(ctx, t.address, t.tls, t.cfg.AdminPort)
	a.addUnseen(appendUnseen(nil, "cons", err)...)
	a.mu.Lock()
	defer a.mu.Unlock()
	a.Clients = all
}
