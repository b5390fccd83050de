package control

import (
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"os"
	"runtime"
	"strings"
	"testing"

	"github.com/zooctl/zooctl/cmd/cluster/internal/trace"
	"github.com/zooctl/zooctl/internal/testutil/testkind"
	"github.com/zooctl/zooctl/internal/testutil/testproc"
	"github.com/zooctl/zooctl/localcluster/clustertest"
	"github.com/zooctl/zooctl/ops"
	"github.com/zooctl/zooctl/ops/wire"
)

func TestMain(m *testing.M) { os.Exit(clustertest.Main(m)) }

// binding is the other side of a dialogue.
type binding struct {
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

func newBinding(t *testing.T) *binding {
	requests, in := io.Pipe()
	replies, out := io.Pipe()
	served := make(chan error, 1)
	go func() { served <- Serve(t.Context(), requests, out, Options{Getenv: os.Getenv, Records: trace.JSON}) }()
	b := &binding{t: t, in: in, replies: json.NewDecoder(replies), end: func() {
		in.Close()
		if err := <-served; err != nil {
			t.Error(err)
		}
	}}
	t.Cleanup(func() { in.Close() })
	if hello := b.receive(); hello.Protocol != 1 {
		t.Fatalf("the first line is %+v", hello)
	}
	return b
}

func (b *binding) receive() (r reply) {
	b.t.Helper()
	if err := b.replies.Decode(&r); err != nil {
		b.t.Fatal(err)
	}
	return r
}

// call sends the fields of a request, and wants an error with the code, or none for 0.
func (b *binding) call(code int, format string, args ...any) reply {
	b.t.Helper()
	fmt.Fprintf(b.in, `{"id":0,`+format+"}\n", args...)
	r := b.receive()
	if (r.Error == nil) != (code == 0) || (r.Error != nil && r.Error.Code != code) {
		b.t.Fatalf("%s: got %+v, want the code %d", fmt.Sprintf(format, args...), r.Error, code)
	}
	return r
}

func (b *binding) dial(connect string) *ops.Conn {
	b.t.Helper()
	servers, chroot, err := ops.ParseServers(connect)
	if err != nil {
		b.t.Fatal(err)
	}
	conn, err := ops.Dial(b.t.Context(), ops.Config{Servers: servers, Chroot: chroot, ConnectTimeout: clustertest.Patience})
	if err != nil {
		b.t.Fatal(err)
	}
	return conn
}

func TestBadLineGetsAnErrorAndTheDialogueGoesOn(t *testing.T) {
	t.Parallel()
	b := newBinding(t)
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
		if r := b.receive(); r.ID != c.id || r.Error == nil || !strings.Contains(r.Error.Message, c.message) {
			t.Errorf("%.50q got %v, %+v", c.line, r.ID, r.Error)
		}
	}
}

func FuzzRequest(f *testing.F) {
	f.Add(`{"id":1,"op":"kill","scope":1,"servers":["leader",2]}`)
	f.Add(`{"id":"a","op":"up","tick":0.5,"x":`)
	f.Fuzz(func(t *testing.T, line string) {
		r, err := parseRequest([]byte(line))
		if _, known := operations[r.Op]; (err == nil && !known) || (r.ID != nil && !json.Valid(r.ID)) {
			t.Errorf("%q gives %+v, %v", line, r, err)
		}
	})
}

func TestHelpAndManualHaveEveryOperation(t *testing.T) {
	page, err := os.ReadFile("../../../../docs/reference/control-protocol.md")
	if err != nil {
		t.Fatal(err)
	}
	for name, op := range operations {
		for word := range strings.FieldsSeq(name + " " + op.required + " " + op.optional) {
			if !strings.Contains(Synopsis, word) || !strings.Contains(string(page), "`"+word+"`") {
				t.Errorf("%s of %s is not described", word, name)
			}
		}
	}
}

func TestScopeHasItsOwnPathsAndRulesAndLeavesNothing(t *testing.T) {
	t.Parallel()
	b := newBinding(t)
	up := b.call(0, `"op":"up","engine":%q`, clustertest.Engine())
	first, second := b.call(0, `"op":"open","ensemble":1`), b.call(0, `"op":"open","ensemble":1`)
	conn, other := b.dial(first.Connect), b.dial(second.Connect)
	b.call(64, `"op":"fault","scope":1,"rule":"lose create"`)
	b.call(0, `"op":"fault","scope":1,"rule":"error NoAuth create /a once"`)
	b.call(0, `"op":"fault","scope":1,"rule":"expire /typo"`)
	b.call(1, `"op":"await","fault":1,"timeout":"1ms"`)
	fmt.Fprintln(b.in, `{"id":"waits","op":"await","fault":1,"timeout":180}`)
	b.call(75, `"op":"kill","scope":1,"servers":[1]`)
	if _, err := other.Create(t.Context(), "/a", nil, ops.CreateOptions{}); err != nil {
		t.Errorf("the other scope: %v", err)
	}
	if _, err := conn.Create(t.Context(), "/a", nil, ops.CreateOptions{}); !errors.Is(err, ops.ErrNoAuth) {
		t.Errorf("the scope with the rule: %v", err)
	}
	if r := b.receive(); r.ID != "waits" || r.Fired != 1 {
		t.Errorf("await got %+v", r)
	}
	before := b.call(0, `"op":"trace","scope":1`).Next
	closed := []wire.ACL{{Perms: wire.PermRead, Scheme: "ip", ID: "192.0.2.1"}}
	_, err1 := conn.Create(t.Context(), "/a", nil, ops.CreateOptions{})
	_, err2 := conn.Create(t.Context(), "/a/n-", nil, ops.CreateOptions{Sequential: true})
	_, err3 := conn.SetACL(t.Context(), "/a", closed, -1)
	if err := errors.Join(err1, err2, err3); err != nil {
		t.Fatal(err)
	}
	if got := fmt.Sprint(b.call(0, `"op":"trace","scope":1,"after":%d`, before).Records); !strings.Contains(got, " /a/n- /a/n-0000000000 ok") || strings.Contains(got, "NoAuth") {
		t.Errorf("the trace is %s", got)
	}
	conn.Close()
	if r := b.call(0, `"op":"close","scope":1`); len(r.Unfired) != 1 || !strings.Contains(r.Unfired[0], "/typo") || strings.Contains(r.Report, first.Chroot) {
		t.Errorf("the verdict is %+v", r)
	}
	b.call(66, `"op":"remove","fault":2`)
	root := b.dial(up.Servers[0].(string))
	if names := strings.Join(clustertest.Children(t, root, "/"), " "); strings.Contains(names, first.Chroot[1:]) || !strings.Contains(names, second.Chroot[1:]) {
		t.Errorf("the root has %s", names)
	}
	root.Close()
	other.Close()
	b.end()
	if _, err := os.Stat(up.Folder); !os.IsNotExist(err) {
		t.Errorf("after the end of the input: %v", err)
	}
}

// The error of a remove can get lost, as when a test expects another exception from the block of the rule.
func TestVerdictNamesRemovedRulesThatNeverFired(t *testing.T) {
	testkind.Embedded(t, "no request reaches a server")
	t.Parallel()
	b := newBinding(t)
	defer b.end()
	b.call(0, `"op":"up"`)
	b.call(0, `"op":"open","ensemble":1`)
	b.call(0, `"op":"fault","scope":1,"rule":"expire /a"`)
	b.call(0, `"op":"fault","scope":1,"rule":"expire /b"`)
	b.call(0, `"op":"fault","scope":1,"rule":"expire /c","optional":true`)
	b.call(1, `"op":"remove","fault":1`)
	b.call(0, `"op":"remove","fault":2,"optional":true`)
	b.call(0, `"op":"remove","fault":3`)
	if got := b.call(0, `"op":"verdict","scope":1`).Unfired; len(got) != 2 || !strings.Contains(got[0], "/a") || !strings.Contains(got[1], "/b") {
		t.Errorf("the verdict names %q", got)
	}
	if got := b.call(0, `"op":"close","scope":1`).Unfired; len(got) != 0 {
		t.Errorf("the close names %q again", got)
	}
}

func TestCloseUndoesFaultsOfServersAndEndsSessions(t *testing.T) {
	testkind.Embedded(t, "it cuts links and expires sessions")
	t.Parallel()
	b := newBinding(t)
	defer b.end()
	b.call(0, `"op":"up","size":3`)
	scope := b.call(0, `"op":"open","ensemble":1`)
	b.call(66, `"op":"expire","scope":1`)
	member, leaked := b.dial(scope.Connect), b.dial(scope.Connect)
	if _, err := member.Create(t.Context(), "/member", nil, ops.CreateOptions{Ephemeral: true}); err != nil {
		t.Fatal(err)
	}
	id := fmt.Sprintf("%#x", member.SessionID())
	if r := b.call(0, `"op":"expire","scope":1,"path":"/member"`); len(r.Sessions) != 1 || r.Sessions[0] != id {
		t.Errorf("%v have expired, want %s", r.Sessions, id)
	}
	<-member.Lost()
	for _, change := range []string{`"kill","servers":["leader"]`, `"start","servers":["all"]`, `"kill","servers":[1]`, `"isolate","servers":[2]`, `"pause","servers":[3]`} {
		if r := b.call(0, `"scope":1,"op":%s`, change); len(r.Servers) != 1 {
			t.Errorf("%s has hit %v", change, r.Servers)
		}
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

func TestManyScopesLeaveNoGoroutineOrDescriptor(t *testing.T) {
	testkind.Embedded(t, "it is about this process")
	b := newBinding(t)
	defer b.end()
	b.call(0, `"op":"up"`)
	run := func(tests int) (held int) {
		for range tests {
			scope := b.call(0, `"op":"open","ensemble":1`)
			b.call(0, `"op":"fault","scope":%d,"rule":"expire /never"`, scope.Scope)
			b.dial(scope.Connect).Close()
			b.call(0, `"op":"close","scope":%d`, scope.Scope)
		}
		if runtime.GOOS == "windows" { // Wine would show the descriptors of its server
			return runtime.NumGoroutine()
		}
		open, err := testproc.CountDescriptors()
		if err != nil {
			t.Fatal(err)
		}
		return runtime.NumGoroutine() + open
	}
	const tests = 30
	if early, late := run(2), run(tests); late >= early+tests/2 {
		t.Errorf("%d goroutines and descriptors, then %d", early, late)
	}
}
