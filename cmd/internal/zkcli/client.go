package zkcli

import (
	"bufio"
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"strconv"
	"strings"
	"sync"

	"github.com/zooctl/zooctl/cmd/internal/cli"
	"github.com/zooctl/zooctl/cmd/internal/ensemble/target"
	"github.com/zooctl/zooctl/cmd/internal/render"
	"github.com/zooctl/zooctl/internal/sys/input"
	"github.com/zooctl/zooctl/ops"
)

// client is the state of a running zkCli.sh.
type client struct {
	app        *cli.App
	opts       options
	history    []string
	exited     bool
	lastStatus int // of the last line on stdin

	sessions   *target.Sessions // opens sessions with the most recently specified server
	conn       *ops.Conn        // nil while there is no session
	rootConn   *ops.Conn        // a session without the chroot, or nil; see readConfig
	sessionCtx context.Context
	cancel     context.CancelFunc // cancels the session's watches and goroutines
	watches    map[string][]watch // by path

	mu           sync.Mutex // guards out and printsEvents
	out          *bufio.Writer
	printsEvents bool // whether events are printed
	wg           sync.WaitGroup
}

// exitError is a failed command's exit code and message.
type exitError struct {
	code int
	text string
}

func (e exitError) Error() string { return e.text }

func commandErrorf(format string, args ...any) error {
	return exitError{1, fmt.Sprintf(format, args...)}
}

// run runs the program and returns its exit status, which is that of the last command.
func run(ctx context.Context, a *cli.App, o options) int {
	c := &client{app: a, opts: o, out: bufio.NewWriter(a.IO.Out), printsEvents: true, watches: make(map[string][]watch)}
	defer c.close()

	c.printf("Connecting to %s\n", target.RedactServers(o.server))
	if len(o.command) == 0 {
		c.printf("Welcome to ZooKeeper!\nJLine support is disabled\n")
	}

	if err := c.connect(ctx, o.server); err != nil {
		return c.report(err)
	}
	if len(o.command) == 0 {
		return c.runStdin(ctx)
	}
	return c.run(ctx, o.command)
}

// maxLine limits the length of a line on stdin. It is far above the size of a znode.
const maxLine = 64 << 20

// runStdin runs the lines on stdin.
func (c *client) runStdin(ctx context.Context) int {
	limited := &io.LimitedReader{R: input.Reader(ctx, c.app.IO.In)}
	in := bufio.NewReader(limited)

	// One read ends at LF, so it can return several lines that end in CR.
	var unread string
	var err error
	for !c.exited {
		if c.app.IO.CanPrompt {
			c.printf("[zk: %s(%s) %d] ", target.RedactServers(c.opts.server), c.state(), len(c.history))
			c.flush()
		}

		if unread == "" {
			limited.N = maxLine
			unread, err = in.ReadString('\n')
			unread = strings.TrimRight(unread, "\r\n")
		}
		if ctx.Err() != nil {
			return c.lastStatus // the caller reports the cancellation
		}
		if err != nil && limited.N == 0 {
			c.app.IO.Warn(fmt.Sprintf("a line on stdin has more than %d bytes", maxLine))
			return 1
		}

		var line string
		line, unread = cutAtCR(unread)
		if line != "" {
			c.history = append(c.history, line)
			c.lastStatus = c.run(ctx, splitWords(line))
		}
		if err != nil && unread == "" {
			return c.lastStatus
		}
	}
	return c.lastStatus
}

// cutAtCR splits text at the first CR, which ends a line in Apache's client too. A CR that [splitWords] would keep in a
// quoted word is part of a value.
func cutAtCR(text string) (line, rest string) {
	for rest = text; rest != ""; {
		switch first := rest[0]; first {
		case '\r':
			return text[:len(text)-len(rest)], rest[1:]
		case '"', '\'':
			// Skip the quoted word, or only the quote if it is unmatched.
			rest = rest[1:]
			rest = rest[strings.IndexByte(rest, first)+1:]
		default:
			// Skip the unquoted word, or one blank.
			end := strings.IndexAny(rest, blanks)
			if end < 0 {
				return text, ""
			}
			rest = rest[max(end, 1):]
		}
	}
	return text, ""
}

func (c *client) state() string {
	if c.conn == nil {
		return "CLOSED"
	}
	return "CONNECTED"
}

// run runs one command and returns its status.
func (c *client) run(ctx context.Context, line []string) int {
	defer c.flush()
	if len(line) == 0 {
		line = []string{" "} // reported as an unknown command
	}

	known, ok := commands()[line[0]]
	if !ok {
		c.usage()
		return c.report(exitError{127, "Command not found: " + line[0]})
	}
	if !known.worksOffline && c.conn == nil {
		c.printf("Not connected\n")
		return 0
	}

	call, err := parse(known.Letters, known.Words, line[1:])
	if err == nil && known.MinArgs == 1 && strings.Contains(known.Usage, "[-w]") && len(call.args) > 1 {
		// "get PATH watch" is an old form of "get PATH -w".
		call, err = parse(known.Letters, known.Words, append([]string{line[1], "-w"}, line[3:]...))
	}
	if err == nil && len(call.args) < known.MinArgs {
		err = errors.New(line[0] + " " + known.Usage)
	}

	if err == nil {
		err = known.runWithSafeguards(ctx, c, call)
	}
	if c.conn == nil && known.worksOffline && !c.exited {
		c.printf("Not connected\n")
	}
	if err != nil {
		return c.report(err)
	}
	return 0
}

// report prints err and returns its exit code.
func (c *client) report(err error) int {
	if code, ok := errors.AsType[cli.Reported](err); ok {
		return int(code)
	}
	c.printError(errorMessage(err))
	if s, ok := errors.AsType[exitError](err); ok {
		return s.code
	}
	return 1
}

// connect closes the current session, if any, and opens a new one with server.
func (c *client) connect(ctx context.Context, server string) (err error) {
	c.disconnect()

	c.opts.server = server
	c.app.Line.Ensemble, c.app.Sessions.Resolved = cli.Ensemble{Servers: server}, nil
	c.sessions = c.app.Sessions.Keep(ctx, false)
	c.sessions.Config = c.config
	if c.conn, err = c.sessions.Open(ctx); err != nil {
		return err
	}

	c.sessionCtx, c.cancel = context.WithCancel(ctx)
	c.printEvent("SyncConnected", "None", "null")
	c.wg.Go(func() { c.reportSessionEvents(c.sessionCtx, c.conn) })
	return nil
}

// config returns zooctl's connection settings, overridden by the zkCli.sh options and the Java client
// settings.
func (c *client) config(ctx context.Context) (ops.Config, error) {
	cfg, err := c.app.Sessions.DialConfig(ctx, 0)
	if err != nil {
		return cfg, err
	}
	cfg.SessionTimeout = c.opts.timeout
	if c.opts.waitForConnection {
		cfg.StartTimeout = c.opts.timeout
	}
	java := target.Credentials{Getenv: c.app.Shell.Getenv, Notice: c.app.IO.Notice}
	err = java.ConfigureAsJava(&cfg, c.opts.propertiesFiles...)
	return cfg, err
}

// disconnect closes the session, if there is one.
func (c *client) disconnect() {
	if c.conn == nil {
		return
	}
	c.cancel()
	_ = c.conn.Close() // if Close fails, the session expires
	if c.rootConn != nil {
		_ = c.rootConn.Close() // the session owns nothing
		c.rootConn = nil
	}

	c.wg.Wait()
	c.conn = nil
	clear(c.watches)
	c.printEvent("Closed", "None", "null")
}

// close disconnects on exit. Unlike the close command, it prints no Closed event.
func (c *client) close() {
	c.mu.Lock()
	c.printsEvents = false
	c.mu.Unlock()
	c.disconnect()
	c.flush()
}

// reportSessionEvents prints an event for each disconnection, reconnection and session expiry.
func (c *client) reportSessionEvents(ctx context.Context, conn *ops.Conn) {
	connected := true
	for {
		changed := conn.Changed()
		if now := conn.Connected(); now != connected {
			connected = now
			c.printEvent(map[bool]string{true: "SyncConnected", false: "Disconnected"}[now], "None", "null")
		}

		select {
		case <-changed:
		case <-conn.Lost():
			if ctx.Err() == nil {
				c.printEvent("Expired", "None", "null")
			}
			return
		case <-ctx.Done():
			return
		}
	}
}

// printEvent prints an event of a watch or of the session.
func (c *client) printEvent(state, kind, path string) {
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.printsEvents {
		fmt.Fprintf(c.out, "\nWATCHER::\n\nWatchedEvent state:%s type:%s path:%s\n", state, kind, c.escapeForTerminal(path))
		_ = c.out.Flush() // stdout may be closed
	}
}

func (c *client) printf(format string, args ...any) {
	c.mu.Lock()
	defer c.mu.Unlock()
	fmt.Fprintf(c.out, format, args...)
}

func (c *client) flush() {
	c.mu.Lock()
	defer c.mu.Unlock()
	_ = c.out.Flush() // stdout may be closed
}

// escapeForTerminal escapes text from the ensemble for a terminal.
func (c *client) escapeForTerminal(text string) string {
	if c.app.IO.Terminal {
		return render.Escape(text)
	}
	return text
}

// usage lists the commands.
func (c *client) usage() {
	fmt.Fprintln(c.app.IO.Err, "zkCli.sh -server HOST:PORT -client-configuration FILE COMMAND ARG…")
	for _, name := range commandNames() {
		fmt.Fprintln(c.app.IO.Err, "\t"+strings.TrimSpace(name+" "+commands()[name].Usage))
	}
}

// intFlag parses a flag's integer value, which defaults to -1.
func (a parsedArgs) intFlag(flag byte, bits int) (int64, error) {
	n, err := strconv.ParseInt(cmp.Or(a.flags[flag], "-1"), 10, bits)
	if err != nil {
		return 0, commandErrorf("-%c %s: want a number", flag, a.flags[flag])
	}
	return n, nil
}
