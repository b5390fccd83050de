package repl

import (
	"context"
	"errors"
	"fmt"
	"io"
	"strings"
	"sync"
	"time"

	"github.com/zooctl/zooctl/cmd/internal/cli"
	"github.com/zooctl/zooctl/cmd/internal/render"
	"github.com/zooctl/zooctl/internal/sys/dns"
	"github.com/zooctl/zooctl/internal/text/hints"
	"github.com/zooctl/zooctl/internal/text/palette"
	"github.com/zooctl/zooctl/ops"
)

const (
	// probeTimeout limits a request for the ensemble's state.
	probeTimeout = 2 * time.Second
	// probeInterval is the interval between such requests while disconnected.
	probeInterval = 500 * time.Millisecond
	// maxListedZnodes is the maximum number of lost znodes listed in a message.
	maxListedZnodes = 10
)

// sessionReporter prints connection events, such as a lost quorum or an expired session, above the shell's
// input line. For sessions other than the current one, it reports only the loss of ephemeral znodes.
type sessionReporter struct {
	window      func() (columns, rows int)
	out         io.Writer
	label       string // the prefix of each message
	onReconnect func() // called when servers answer again
	ctx         context.Context
	cancel      context.CancelFunc

	mu          sync.Mutex
	commandDone chan struct{} // closed and replaced after each command, which may have created ephemeral znodes
	current     *ops.Conn     // the session that the prompt describes, or nil
	wg          sync.WaitGroup
}

func newSessionReporter(out io.Writer, window func() (columns, rows int), colour bool, onReconnect func()) *sessionReporter {
	n := &sessionReporter{out: out, window: window, label: "zooctl:", onReconnect: onReconnect, commandDone: make(chan struct{})}
	if colour {
		n.label = palette.Warning.Paint(n.label)
	}
	n.ctx, n.cancel = context.WithCancel(context.Background())
	return n
}

// afterCommand sets the current session, and triggers a new lookup of the sessions' ephemeral znodes.
func (r *sessionReporter) afterCommand(current *ops.Conn) {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.current = current
	close(r.commandDone)
	r.commandDone = make(chan struct{})
}

func (r *sessionReporter) isCurrent(conn *ops.Conn) bool {
	r.mu.Lock()
	defer r.mu.Unlock()
	return r.current == conn
}

func (r *sessionReporter) nextCommandDone() <-chan struct{} {
	r.mu.Lock()
	defer r.mu.Unlock()
	return r.commandDone
}

// close stops the reports.
func (r *sessionReporter) close() {
	r.cancel()
	r.wg.Wait()
}

// onSessionOpened starts monitoring a new session.
func (r *sessionReporter) onSessionOpened(sessions *cli.Sessions, conn *ops.Conn) {
	c, err := sessions.DialConfig(r.ctx, 0)
	if err != nil {
		return // unlikely: the session was just opened with these settings
	}

	// ZooKeeper 3.5 closes the connection at the first lookup, which must not catch the command's write in flight.
	// The session sends no further lookups to such servers.
	r.ephemerals(conn, nil)

	// Make the session current now rather than at the next prompt, since the command may run for a long time.
	if !sessions.NamesEnsemble() {
		r.afterCommand(conn)
	}
	ensemble := sessions.Resolved.Label()
	r.wg.Go(func() { r.monitor(c, conn, ensemble) }) // exits when the session is lost or the reporter is closed
}

// monitor reports outages and reconnections of conn until the session ends. It keeps track of the session's
// ephemeral znodes, so that it can list them if the session expires.
func (r *sessionReporter) monitor(c ops.Config, conn *ops.Conn, ensemble string) {
	var ephemerals []string
	reportedReason := "" // why no server is connected
	for {
		changed, ran := conn.Changed(), r.nextCommandDone()
		var again <-chan time.Time
		switch {
		case conn.Err() != nil:
			if errors.Is(conn.Err(), ops.ErrSessionExpired) {
				r.reportExpiry(conn, ensemble, ephemerals)
			}
			return
		case !r.isCurrent(conn):
			reportedReason = ""
			if conn.Connected() {
				ephemerals = r.ephemerals(conn, ephemerals)
			}
		case conn.Connected():
			if reportedReason != "" {
				r.print("connected to " + conn.Server())
				r.onReconnect()
				reportedReason = ""
			}
			ephemerals = r.ephemerals(conn, ephemerals)
		default:
			if why := r.describeOutage(c); why != "" && why != reportedReason && !conn.Connected() && r.isCurrent(conn) {
				r.print(why)
				reportedReason = why
			}
			again = time.After(probeInterval)
		}

		select {
		case <-changed:
		case <-ran:
		case <-again:
		case <-r.ctx.Done():
			return
		}
	}
}

func (r *sessionReporter) reportExpiry(conn *ops.Conn, ensemble string, ephemerals []string) {
	if r.isCurrent(conn) {
		r.print("the session was lost" + describeLost(ephemerals) + "; the next command starts a new one")
		r.onReconnect()
	} else if len(ephemerals) > 0 {
		r.print("a session with " + ensemble + " was lost" + describeLost(ephemerals))
	}
}

func (r *sessionReporter) print(text string) {
	const label = "zooctl:"
	columns, _ := r.window()
	message := hints.Wrap(label+" "+render.Escape(text), columns, render.Width)
	fmt.Fprintln(r.out, r.label+message[len(label):]) // the terminal may be gone
}

// ephemerals returns the ephemeral znodes of a session, or the last known ones if no server answers.
func (r *sessionReporter) ephemerals(conn *ops.Conn, known []string) []string {
	ctx, cancel := context.WithTimeout(r.ctx, probeTimeout)
	defer cancel()
	all, err := conn.Ephemerals(ctx)
	if err != nil {
		return known
	}
	return all
}

// describeLost returns a message suffix that lists the lost ephemeral znodes, or "".
func describeLost(ephemerals []string) string {
	more := ""
	if n := len(ephemerals); n > maxListedZnodes {
		more = fmt.Sprintf(" and %d more", n-maxListedZnodes)
		ephemerals = ephemerals[:maxListedZnodes]
	}
	if len(ephemerals) == 0 {
		return ""
	}
	return ", and with it the ephemeral " + strings.Join(ephemerals, ", ") + more
}

// describeOutage probes all servers and describes the outage. It returns "" if any server may be serving
// requests.
func (r *sessionReporter) describeOutage(c ops.Config) string {
	ctx, cancel := context.WithTimeout(r.ctx, probeTimeout)
	defer cancel()

	c.Servers = dns.KnownServers(c.Servers)
	failures := make([]error, len(c.Servers))
	var wg sync.WaitGroup
	for i, server := range c.Servers {
		wg.Go(func() { _, failures[i] = ops.FourLetterWord(ctx, server, c.TLS, "srvr") })
	}
	wg.Wait()

	var withoutQuorum, silent []string
	for i, err := range failures {
		switch {
		case errors.Is(err, ops.ErrNoQuorum):
			withoutQuorum = append(withoutQuorum, c.Servers[i])
		case err != nil && !errors.Is(err, ops.ErrWordNotAllowed):
			silent = append(silent, c.Servers[i])
		}
	}

	switch {
	case r.ctx.Err() != nil || len(withoutQuorum)+len(silent) < len(c.Servers):
		return "" // cancelled, or at least one server is up
	case len(withoutQuorum) == 0:
		return "not connected: no server answers at " + strings.Join(silent, ", ")
	case len(silent) == 0:
		return "the ensemble has no quorum: its servers do not find each other"
	}
	return "the ensemble has no quorum: no answer from " + strings.Join(silent, ", ")
}
