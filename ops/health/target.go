package health

import (
	"context"
	"errors"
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
	testTook   time.Duration   // duration of the last session test
}

// sessionData is the data that is read once per session, because it seldom changes.
type sessionData struct {
	openDuration time.Duration // time taken to open the session
	conf         serverConf    // expensive to fetch, since the server walks its data files

	lastProbe  time.Time // when backendIDs was last refreshed
	backendIDs []int64
}

// serverConf is a server's reply to conf.
type serverConf struct {
	settings map[string]string
	members  *Members // nil if the reply has no member list
	err      error    // why the settings are missing or incomplete
	final    bool     // the query did not time out, so it is not repeated for this session
}

func (t *target) emptyServer() Server {
	return Server{Address: t.address, Time: time.Now(), Metrics: make(Metrics), origin: t.origin, tls: t.tls}
}

// sample runs the session test and the four-letter words concurrently, and collects their results in a.
//
// All queries share one deadline. The session test decides the verdict, so it never waits for statistics, which
// a firewall or a busy server can delay until that deadline.
func (t *target) sample(ctx context.Context, a *replyCollector, detail Detail, r *round) {
	began := time.Now()
	ctx, stop := context.WithCancel(ctx)
	defer stop()
	sessionCtx, cancelSession := context.WithCancel(ctx)
	defer cancelSession()

	var wg sync.WaitGroup
	defer wg.Wait()
	a.start(&wg, func() {
		if err := t.readSrvr(ctx, a); errors.Is(err, ops.ErrNoQuorum) {
			a.update(func() { a.noQuorum = err })
			cancelSession() // the server would grant no session
		}
	}, "srvr")
	a.start(&wg, func() {
		ctx, cancel := r.limitStatistics(ctx)
		defer cancel()
		t.readMetrics(ctx, a)
	}, "mntr")
	if detail.Clients {
		a.start(&wg, func() { t.readClients(ctx, a) }, "cons")
	}
	if detail.Holdings {
		a.start(&wg, func() { t.readSessionHoldings(ctx, a) }, "dump", "wchc")
	}

	test := &sessionTest{err: t.testSession(sessionCtx, a, r)}
	test.timedOut = timedOut(ctx)
	switch {
	case errors.Is(test.err, ops.ErrNeedsTLS), errors.Is(test.err, ops.ErrNotZooKeeper):
		stop() // the four-letter words would get no answer
	case test.err == nil:
		confRead := make(chan struct{})
		a.start(&wg, func() {
			ctx, cancel := r.limitStatistics(ctx)
			defer cancel()
			t.refreshConf(ctx, a, sync.OnceFunc(func() { close(confRead) }))
		}, "conf")

		members := a.awaitMembers(confRead)
		test.session = t.conn.SessionID()
		test.opened = t.cached.openDuration
		test.backendIDs = t.detectBalancer(sessionCtx, a, members, r)
	}

	test.took = time.Since(began)
	a.update(func() { a.test = test })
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

func (t *target) fourLetterWord(ctx context.Context, word string) (string, error) {
	return ops.FourLetterWord(ctx, t.address, t.tls, word)
}

// readSrvr sends srvr, the four-letter word that servers always allow, and records the reply.
func (t *target) readSrvr(ctx context.Context, a *replyCollector) error {
	text, err := t.fourLetterWord(ctx, "srvr")
	hungUp := text == "" && (err == nil || tcp.IsReset(err))
	err = a.mergeReply(text, err, parseSrvrReply)
	a.addUnseen(appendUnseen(nil, "srvr", err)...)

	a.mu.Lock()
	defer a.mu.Unlock()
	a.hungUp = hungUp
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
		answer, err = t.askAdminForMetrics(ctx)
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

// askAdminForMetrics sends the AdminServer's monitor command. If there is a Prometheus port to fall back on,
// it leaves half of the time for that.
func (t *target) askAdminForMetrics(ctx context.Context) ([]byte, error) {
	limit := t.cfg.Ensemble.ConnectTimeout
	if t.cfg.MetricsPort != 0 {
		limit /= 2
	}

	ctx, cancel := context.WithTimeout(ctx, limit)
	defer cancel()
	return ops.AdminCommand(ctx, t.address, t.cfg.AdminPort, "monitor")
}

// refreshConf records the server's configuration in a. It asks the server only once per session, unless that
// query timed out. It calls membersKnown, at least once, as soon as no further reply can provide a member list.
func (t *target) refreshConf(ctx context.Context, a *replyCollector, membersKnown func()) {
	defer membersKnown()

	if !t.cached.conf.final {
		conf := t.readConf(ctx, membersKnown)
		conf.final = conf.err == nil || !timedOut(ctx)
		t.cached.conf = conf
	}

	a.update(func() { a.conf = t.cached.conf })
}

// readConf fetches the server's configuration with conf, or else from the AdminServer. It calls noMembers
// before it asks the AdminServer, whose reply has no member list.
func (t *target) readConf(ctx context.Context, noMembers func()) serverConf {
	var conf serverConf
	text, err := t.fourLetterWord(ctx, "conf")
	if err == nil {
		// The version is the last line, so it shows that the member list is complete.
		if strings.Contains(text, "\nversion=") {
			conf.members = ParseMembers(text)
		}
		conf.settings, conf.err = parseConf(text)
		return conf
	}
	if t.cfg.AdminPort == 0 {
		return serverConf{err: err}
	}

	noMembers()
	answer, err := ops.AdminCommand(ctx, t.address, t.cfg.AdminPort, "configuration")
	if err != nil {
		return serverConf{err: err}
	}
	conf.settings, conf.err = parseConfiguration(answer)
	return conf
}

// readClients fetches the server's list of client connections.
func (t *target) readClients(ctx context.Context, a *replyCollector) {
	all, err := ops.AskClients(ctx, t.address, t.tls, t.cfg.AdminPort)
	a.addUnseen(appendUnseen(nil, "cons", err)...)
	a.mu.Lock()
	defer a.mu.Unlock()
	a.Clients = all
}
