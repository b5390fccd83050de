package control

import (
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"os"
	"runtime"
	"runtime/pprof"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/zooctl/zooctl/cmd/internal/cluster/internal/trace"
	"github.com/zooctl/zooctl/internal/testutil/must"
	"github.com/zooctl/zooctl/internal/testutil/testkind"
	"github.com/zooctl/zooctl/internal/testutil/testproc"
	"github.com/zooctl/zooctl/internal/testutil/testwait"
	"github.com/zooctl/zooctl/internal/wire"
	"github.com/zooctl/zooctl/localcluster/clustertest"
	"github.com/zooctl/zooctl/ops"
)

func TestMain(m *testing.M) { os.Exit(clustertest.Main(m)) }

// controlClient sends JSON requests to Serve and reads the replies, as the pytest and JUnit plugins do.
type controlClient struct {
	t       *testing.T
	in      io.Writer
	replies *json.Decoder
	end     func()
}

type reply struct {
	ID                     any
	Error                  *replyError
	Protocol, Scope, Next  int
	Matched, Fired         int
	Connect, Direct        string
	Folder, Chroot, Report string
	Servers                []any
	Sessions, Unfired      []string
	Records                []struct{ Op, Path, Created, Result string }
}

func newControlClient(t *testing.T) *controlClient {
	requests, in := io.Pipe()
	replies, out := io.Pipe()
	served := make(chan error, 1)
	go func() { served <- Serve(t.Context(), requests, out, Options{Getenv: os.Getenv, Records: trace.JSON}) }()

	b := &controlClient{t: t, in: in, replies: json.NewDecoder(replies), end: func() {
		in.Close()
		assert.NoError(t, <-served, "Serve")
	}}
	t.Cleanup(func() { in.Close() })
	require.Equal(t, 1, b.receive().Protocol, "protocol version in the first line")
	return b
}

func (c *controlClient) receive() (r reply) {
	c.t.Helper()
	require.NoError(c.t, c.replies.Decode(&r))
	return r
}

// call sends a request with the given JSON fields. It checks the reply's error code, where 0 means success.
func (c *controlClient) call(code int, format string, args ...any) reply {
	c.t.Helper()
	fmt.Fprintf(c.in, `{"id":0,`+format+"}\n", args...)
	r := c.receive()
	if (r.Error == nil) != (code == 0) || (r.Error != nil && r.Error.Code != code) {
		c.t.Fatalf("%s: got %+v, want the code %d", fmt.Sprintf(format, args...), r.Error, code)
	}
	return r
}

func (c *controlClient) dial(connect string) *ops.Conn {
	c.t.Helper()
	servers, chroot, err := ops.ParseServers(connect)
	require.NoError(c.t, err)
	conn, err := ops.Dial(c.t.Context(), ops.Config{Servers: servers, Chroot: chroot, ConnectTimeout: testwait.Timeout, SessionTimeout: testwait.SessionTimeout})
	require.NoError(c.t, err)
	return conn
}

func TestControllerKeepsServingAfterInvalidRequest(t *testing.T) {
	t.Parallel()
	b := newControlClient(t)
	defer b.end()

	for _, c := range []struct {
		line    string
		id      any
		message string
	}{
		{"", nil, "is not one JSON object"},
		{"null", nil, "is not one JSON object"},
		{"\xff\x00[", nil, "is not one JSON object"},
		{`{"id":1,"op":"up"} {}`, 1.0, "is not one JSON object"},
		{`{"op":"up"}`, nil, "id is missing"},
		{`{"id":{},"op":"up"}`, nil, "id is missing"},
		{`{"id":"a","op":7}`, "a", "unknown op"},
		{`{"id":2,"op":"up","Size":3}`, 2.0, `no field "Size"`},
		{`{"id":2,"op":"up","size":"3"}`, 2.0, "size must be a whole number"},
		{`{"id":2,"op":"up","size":0}`, 2.0, "at least 1"},
		{`{"id":2,"op":"up","size":10}`, 2.0, "expected 1 to 9"},
		{`{"id":2,"op":"up","tick":[]}`, 2.0, "expected a time"},
		{`{"id":2,"op":"up","seed":"-"}`, 2.0, "expected a file"},
		{`{"id":3,"op":"fault","scope":1,"rule":null}`, 3.0, "needs the field rule"},
		{"\ufeff" + `{"id":4,"op":"close","scope":1}` + "\r", 4.0, "there is no scope 1"},
		{`{"op":"fault","id":5,"rule":"` + strings.Repeat("x", 10*maxLineBytes) + `"}`, 5.0, "more than 65536 bytes"},
		{`{"id":6,"op":"await","fault":-1}`, 6.0, "there is no fault -1"},
	} {
		go io.WriteString(b.in, c.line+"\n")
		r := b.receive()
		assert.Equal(t, c.id, r.ID, "ID in the reply to %.50q", c.line)
		require.NotNil(t, r.Error, "error in the reply to %.50q", c.line)
		assert.Contains(t, r.Error.Message, c.message, "error in the reply to %.50q", c.line)
	}
}

func FuzzRequest(f *testing.F) {
	f.Add(`{"id":1,"op":"kill","scope":1,"servers":["leader",2]}`)
	f.Add(`{"id":"a","op":"up","tick":0.5,"x":`)
	f.Fuzz(func(t *testing.T, line string) {
		r, err := parseRequest([]byte(line))
		if err == nil {
			assert.Contains(t, operations, r.Op, "operation parsed from %q", line)
		}
		if r.ID != nil && !json.Valid(r.ID) {
			t.Errorf("ID parsed from %q = %q, want valid JSON", line, r.ID)
		}
	})
}

func TestEveryControlProtocolRequestIsDocumented(t *testing.T) {
	page, err := os.ReadFile("../../../../../docs/reference/control-protocol.md")
	require.NoError(t, err)
	for name, op := range operations {
		for word := range strings.FieldsSeq(name + " " + op.required + " " + op.optional) {
			assert.Contains(t, Synopsis, word, "help for %s", name)
			assert.Contains(t, string(page), "`"+word+"`", "manual for %s", name)
		}
	}
}

func TestControllerGivesEachUserTestItsOwnChrootAndFaultRules(t *testing.T) {
	t.Parallel()
	b := newControlClient(t)
	up := b.call(0, `"op":"up","engine":%q`, clustertest.Engine())
	first, second := b.call(0, `"op":"open","ensemble":1`), b.call(0, `"op":"open","ensemble":1`)
	conn, other := b.dial(first.Connect), b.dial(second.Connect)

	b.call(64, `"op":"fault","scope":1,"rule":"lose create"`)
	b.call(0, `"op":"fault","scope":1,"rule":"error NoAuth create /a once"`)
	b.call(0, `"op":"fault","scope":1,"rule":"expire /typo"`)
	b.call(1, `"op":"await","fault":1,"timeout":"1ms"`)
	fmt.Fprintln(b.in, `{"id":"waits","op":"await","fault":1,"timeout":180}`)
	b.call(75, `"op":"kill","scope":1,"servers":[1]`)

	_, err := other.Create(t.Context(), "/a", nil, ops.CreateOptions{})
	assert.NoError(t, err, "create in the scope without rules")
	_, err = conn.Create(t.Context(), "/a", nil, ops.CreateOptions{})
	assert.ErrorIs(t, err, ops.ErrNoAuth, "create in the scope with the rule")
	awaited := b.receive()
	assert.Equal(t, "waits", awaited.ID, "ID in the reply to await")
	assert.Equal(t, 1, awaited.Fired, "firings in the reply to await")

	before := b.call(0, `"op":"trace","scope":1`).Next
	closed := []wire.ACL{{Perms: wire.PermRead, Scheme: "ip", ID: "192.0.2.1"}}
	_, err1 := conn.Create(t.Context(), "/a", nil, ops.CreateOptions{})
	_, err2 := conn.Create(t.Context(), "/a/n-", nil, ops.CreateOptions{Sequential: true})
	_, err3 := conn.SetACL(t.Context(), "/a", closed, -1)
	require.NoError(t, errors.Join(err1, err2, err3))
	records := fmt.Sprint(b.call(0, `"op":"trace","scope":1,"after":%d`, before).Records)
	assert.Contains(t, records, " /a/n- /a/n-0000000000 ok", "new trace records")
	assert.NotContains(t, records, "NoAuth", "new trace records")

	conn.Close()
	verdict := b.call(0, `"op":"close","scope":1`)
	require.Len(t, verdict.Unfired, 1, "unfired rules")
	assert.Contains(t, verdict.Unfired[0], "/typo", "unfired rule")
	assert.NotContains(t, verdict.Report, first.Chroot, "report")

	b.call(66, `"op":"remove","fault":2`)
	root := b.dial(up.Servers[0].(string))
	names := clustertest.Children(t, root, "/")
	assert.NotContains(t, names, first.Chroot[1:], "the closed scope's chroot must be deleted")
	assert.Contains(t, names, second.Chroot[1:], "the open scope's chroot must be kept")

	root.Close()
	other.Close()
	b.end()
	_, err = os.Stat(up.Folder)
	assert.ErrorIs(t, err, os.ErrNotExist, "stat the ensemble's directory after EOF")
}

// Removing a fault injection rule that matched no request returns an error, but a user's test that expects an exception
// may swallow that error. The unused rule must therefore be reported a second time when the user's test ends.
func TestFaultRuleThatMatchedNoRequestIsReportedEvenIfRemoved(t *testing.T) {
	testkind.Embedded(t, "no request reaches a server")
	t.Parallel()
	b := newControlClient(t)
	defer b.end()
	b.call(0, `"op":"up"`)
	b.call(0, `"op":"open","ensemble":1`)

	b.call(0, `"op":"fault","scope":1,"rule":"expire /a"`)
	b.call(0, `"op":"fault","scope":1,"rule":"expire /b"`)
	b.call(0, `"op":"fault","scope":1,"rule":"expire /c","optional":true`)

	b.call(1, `"op":"remove","fault":1`)
	b.call(0, `"op":"remove","fault":2,"optional":true`)
	b.call(0, `"op":"remove","fault":3`)

	unfired := b.call(0, `"op":"verdict","scope":1`).Unfired
	require.Len(t, unfired, 2, "unfired rules")
	assert.Contains(t, unfired[0], "/a", "first unfired rule")
	assert.Contains(t, unfired[1], "/b", "second unfired rule")
	assert.Empty(t, b.call(0, `"op":"close","scope":1`).Unfired, "rules that close reports again")
}

// When a user's test ends, the controller must restore the servers that the test killed, isolated or paused. It must
// also expire the sessions that the test left open.
func TestControllerRestoresFailedServersWhenAUserTestEnds(t *testing.T) {
	testkind.Embedded(t, "it cuts links and expires sessions")
	t.Parallel()
	b := newControlClient(t)
	defer b.end()
	b.call(0, `"op":"up","size":3`)
	scope := b.call(0, `"op":"open","ensemble":1`)

	b.call(66, `"op":"expire","scope":1`)
	member, leaked := b.dial(scope.Connect), b.dial(scope.Connect)
	must.Get(member.Create(t.Context(), "/member", nil, ops.CreateOptions{Ephemeral: true}))(t)
	id := fmt.Sprintf("%#x", member.SessionID())
	assert.Equal(t, []string{id}, b.call(0, `"op":"expire","scope":1,"path":"/member"`).Sessions, "expired sessions")
	<-member.Lost()

	for _, change := range []string{`"kill","servers":["leader"]`, `"start","servers":["all"]`, `"kill","servers":[1]`, `"isolate","servers":[2]`, `"pause","servers":[3]`} {
		assert.Len(t, b.call(0, `"scope":1,"op":%s`, change).Servers, 1, "servers affected by %s", change)
	}
	b.call(66, `"op":"kill","scope":1,"servers":[1]`)
	b.call(75, `"op":"open","ensemble":1`)

	b.call(0, `"op":"close","scope":1`)
	next := b.call(0, `"op":"open","ensemble":1,"chroot":false`)
	for server := range strings.SplitSeq(next.Direct, ",") {
		b.dial(server).Close()
	}
	b.call(66, `"op":"expire","scope":2,"session":"%#x"`, leaked.SessionID())
}

func TestControllerLeaksNoGoroutinesOrFileDescriptors(t *testing.T) {
	testkind.Embedded(t, "the servers do not matter")
	b := newControlClient(t)
	defer b.end()
	b.call(0, `"op":"up"`)

	run := func(tests int) (held int) {
		for range tests {
			scope := b.call(0, `"op":"open","ensemble":1`)
			b.call(0, `"op":"fault","scope":%d,"rule":"expire /never"`, scope.Scope)
			b.dial(scope.Connect).Close()
			b.call(0, `"op":"close","scope":%d`, scope.Scope)
		}

		// go-zookeeper takes up to a second to close a client. Those goroutines belong to this test, not to the controller.
		testwait.Until(t, "the clients have finished closing", func() bool {
			var stacks strings.Builder
			require.NoError(t, pprof.Lookup("goroutine").WriteTo(&stacks, 1))
			return !strings.Contains(stacks.String(), "zk.(*Conn).Close")
		})

		if runtime.GOOS == "windows" { // skip file descriptors, because Wine would report those of its wineserver process
			return runtime.NumGoroutine()
		}
		open, err := testproc.CountDescriptors()
		require.NoError(t, err)
		return runtime.NumGoroutine() + open
	}

	const tests = 30
	early := run(2)
	assert.Less(t, run(tests), early+tests/2, "goroutines and file descriptors after %d more scopes", tests)
}
