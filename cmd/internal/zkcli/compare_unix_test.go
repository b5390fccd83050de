//go:build linux || darwin

package zkcli_test

import (
	"bufio"
	"context"
	"crypto/sha1"
	"encoding/base64"
	"fmt"
	"io"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/zooctl/zooctl/cmd/internal/cmdline/zkcompat"
	"github.com/zooctl/zooctl/cmd/internal/cmdtest"
	"github.com/zooctl/zooctl/internal/testutil/apachetest"
	"github.com/zooctl/zooctl/internal/testutil/testwait"
	"github.com/zooctl/zooctl/ops"
)

// TestZkCliEmulationAndNativeShellProduceSameZnodes sends the commands in testdata/lines.txt to 'zooctl zkcli'
// and 'zooctl shell', and compares the znodes after each command. On Apache ZooKeeper 3.9 and later, the real
// zkCli.sh is compared too.
func TestZkCliEmulationAndNativeShellProduceSameZnodes(t *testing.T) {
	jars := os.Getenv("ZOOCTL_TEST_DIST")
	if os.Getenv("ZOOCTL_TEST_ENGINE") == "apache" && jars == "" {
		t.Skip("the installed ZooKeeper lacks some of the flags")
	}

	t.Parallel()
	ctx, cancel := context.WithTimeout(t.Context(), testwait.Timeout)
	defer cancel()
	f := newFixture(ctx, t, jars)

	home := t.TempDir()
	programs := []program{
		{name: "zooctl zkcli", cmd: cmdtest.Command(home, "zkcli", "-server", f.address)},
		{name: "zooctl shell", cmd: cmdtest.Command(home, "-z", f.address, "shell"), suffix: " || cd /"},
	}
	if jars != "" {
		all, _ := filepath.Glob(filepath.Join(jars, "*.jar"))
		all = slices.DeleteFunc(all, func(jar string) bool { return strings.HasPrefix(filepath.Base(jar), "jline-") }) // omit JLine, which makes zkCli.sh print a prompt
		path := strings.Join(append(all, "../../../scripts/e2e/peers/zkcli"), ":")                                     // the added directory holds a quiet logging configuration
		java := exec.Command("java", "-cp", path, "org.apache.zookeeper.ZooKeeperMain", "-server", f.address)
		programs = slices.Insert(programs, 0, program{name: "zkCli.sh", cmd: java, original: true})
	}

	var want []effect
	for _, p := range programs {
		got := f.run(ctx, t, p)
		if want == nil {
			want = got
		}
		for i := range got {
			require.Equal(t, want[i].state, got[i].state, "znodes after %q in %s, compared with %s; output: %q", got[i].line, p.name, programs[0].name, got[i].answer)
		}
	}
	t.Logf("%d lines, %d programs", len(want), len(programs))
}

var usageFlag = regexp.MustCompile(`[[|\s]-\w+`)

func TestEveryZkCliCommandAndFlagAppearsInTestData(t *testing.T) {
	t.Parallel()
	text := readLines(t) + "printwatches\nquit\nexit\n" // fixture.run sends the first two itself, and exit.txtar tests the third
	for _, zk := range zkcompat.ZkCli() {
		for _, flag := range append(usageFlag.FindAllString(" "+zk.Usage, -1), " ") {
			if !zk.Old && !regexp.MustCompile(`(?m)^`+zk.Name+`\b(.* )?`+flag[1:]+`( |$)`).MatchString(text) {
				t.Errorf("testdata/lines.txt does not cover %s %s", zk.Name, flag[1:])
			}
		}
	}
}

// checkUsage checks that zkcompat.ZkCli lists every command and flag in the usage text of the real zkCli.sh.
func checkUsage(t *testing.T, usage string) {
	commands := regexp.MustCompile(`(?m)^\t(\w+)([^#\n]*)`).FindAllStringSubmatch(usage, -1)
	assert.GreaterOrEqual(t, len(commands), 20, "number of commands in the usage text:\n%s", usage)
	for _, m := range commands {
		i := slices.IndexFunc(zkcompat.ZkCli(), func(zk zkcompat.ZkCliCommand) bool { return zk.Name == m[1] })
		for _, flag := range append(usageFlag.FindAllString(m[2], -1), " ") {
			if i < 0 || !strings.Contains(zkcompat.ZkCli()[i].Usage, flag[1:]) {
				t.Errorf("zkcompat.ZkCli does not list %s %s", m[1], flag[1:])
			}
		}
	}
}

func readLines(t *testing.T) string {
	text, err := os.ReadFile("testdata/lines.txt")
	require.NoError(t, err)
	return string(text)
}

// fixture is a single-server ensemble with dynamic reconfiguration enabled.
type fixture struct {
	address string
	super   *ops.Conn
	values  map[string]string // the variables to expand in testdata/lines.txt
}

func newFixture(ctx context.Context, t *testing.T, jars string) *fixture {
	servers, err := apachetest.New(t.TempDir(), jars, 1)
	require.NoError(t, err)

	s, hash := servers[0], sha1.Sum([]byte("super:secret"))
	self := s.Config[len(s.Config)-2] + ":participant;" + s.Address
	s.Config = []string{
		"dataDir=" + s.DataDir(), "tickTime=2000", "initLimit=30", "syncLimit=30", self, "standaloneEnabled=false", "reconfigEnabled=true",
		"admin.enableServer=false", "4lw.commands.whitelist=*", "extendedTypesEnabled=true",
		"DigestAuthenticationProvider.superDigest=super:" + base64.StdEncoding.EncodeToString(hash[:]),
	}

	if jars == "" {
		cmdtest.WriteFile(t, filepath.Join(s.DataDir(), "myid"), "1\n")
		cmdtest.WriteFile(t, filepath.Join(s.Dir, "zoo.cfg"), strings.Join(s.Config, "\n"))
		cmdtest.StartServer(t, s.Dir, filepath.Join(s.Dir, "zoo.cfg"))
	} else {
		require.NoError(t, s.Start())
	}
	t.Cleanup(s.Kill)
	if _, err := s.WaitReady(ctx); err != nil {
		t.Fatalf("waiting for the server to start: %v\n%s", err, s.Log())
	}

	conn, err := ops.Dial(ctx, ops.Config{Servers: []string{s.Address}, ConnectTimeout: testwait.Timeout, Auth: []ops.Auth{{Scheme: "digest", Data: []byte("super:secret")}}})
	require.NoError(t, err)
	t.Cleanup(func() { conn.Close() })

	f := &fixture{s.Address, conn, map[string]string{"SERVERS": s.Address, "SELF": self, "FILE": filepath.Join(s.Dir, "members")}}
	for _, id := range []string{"2", "3"} { // these servers are added to the configuration but never started
		p := cmdtest.FreePorts(t, 3)
		f.values["OBSERVER"+id] = fmt.Sprintf("server.%s=127.0.0.1:%d:%d:observer;127.0.0.1:%d", id, p[0], p[1], p[2])
	}
	cmdtest.WriteFile(t, f.values["FILE"], "# the last one\r\n"+strings.Replace(self, "=", " = ", 1)+"\r\n")
	return f
}

// state returns a text dump of the znodes and the ensemble members. It stores the version of /zookeeper/config in
// f.values["VERSION"].
func (f *fixture) state(ctx context.Context, t *testing.T) string {
	var b strings.Builder
	for v, err := range f.super.Scan(ctx, "/", ops.ScanOptions{Data: true, ACL: true}) {
		require.NoError(t, err, "scanning the tree")
		require.NoError(t, v.Err, "reading %s", v.Path)
		switch {
		case v.Path == "/zookeeper/config":
			members, version, _ := strings.Cut(string(v.Data), "version=")
			f.values["VERSION"] = version
			b.WriteString(members)
		case strings.HasPrefix(v.Path, "/z/"), v.Path == "/z", strings.HasSuffix(v.Path, "_limits"):
			fmt.Fprintf(&b, "%s %q version %d, ephemeral %t, %v\n", v.Path, v.Data, v.Stat.Version, v.Stat.EphemeralOwner != 0, v.ACL)
		}
	}
	return b.String()
}

type program struct {
	name     string
	cmd      *exec.Cmd
	suffix   string // appended to each command, so that a failure does not exit the program
	original bool   // whether this is the real zkCli.sh
}

type effect struct{ line, answer, state string }

// event matches a watch event as printed by zkCli.sh, 'zooctl zkcli' or 'zooctl shell'.
var event = regexp.MustCompile(`(?:type:Node(?:Data)?(Created|Deleted|Changed|Children)\w* path:|(?:^|\t)(created|deleted|changed|children)\s)(/\S*)`)

// run starts the CLI p, sends it each command in testdata/lines.txt, and returns the observed result of each command.
func (f *fixture) run(ctx context.Context, t *testing.T, p program) (all []effect) {
	in, _ := p.cmd.StdinPipe()
	out, _ := p.cmd.StdoutPipe()
	p.cmd.Stderr = p.cmd.Stdout
	require.NoError(t, p.cmd.Start())
	defer context.AfterFunc(ctx, func() { p.cmd.Process.Kill() })()
	defer p.cmd.Wait()
	defer in.Close()

	printed, typed := bufio.NewScanner(out), 0
	var events []string
	var answer strings.Builder
	readUntil := func(what string, done func() bool) {
		for answer.Reset(); !done(); {
			if !printed.Scan() {
				t.Fatalf("%s exited unexpectedly at %q; pending events: %q; output: %q", p.name, what, events, &answer)
			}
			if m := event.FindStringSubmatch(printed.Text()); m != nil {
				events = append(events, "!"+strings.ToLower(m[1]+m[2])+" "+m[3])
			}
			answer.WriteString(printed.Text() + "\n")
		}
	}

	ask := func(line string) string {
		io.WriteString(in, line+p.suffix+"\nprintwatches\n")
		f.values["LAST"], typed = strconv.Itoa(typed), typed+2
		readUntil(line, func() bool { return strings.Contains(answer.String(), "printwatches is ") })
		return answer.String()
	}

	if usage := ask("nonsense"); p.original {
		checkUsage(t, usage)
	}

	for line := range strings.Lines(readLines(t)) {
		line = os.Expand(strings.TrimSpace(line), func(name string) string { return f.values[name] })
		line, pattern, _ := strings.Cut(line, " => ")
		switch {
		case line == "" || line[0] == '#':
		case line[0] == '!':
			readUntil(line, func() bool { return len(events) > 0 })
			require.Equal(t, line, events[0], "next watch event printed by %s, out of %q", p.name, events)
			events = events[1:]
		default:
			all = append(all, effect{line, ask(line), f.state(ctx, t)})
			assert.Regexp(t, pattern, all[len(all)-1].answer, "output of %q in %s", line, p.name)
		}
	}

	io.WriteString(in, "quit\n")
	for printed.Scan() { // read until the program exits
		events = append(events, event.FindAllString(printed.Text(), -1)...)
	}
	assert.Empty(t, events, "unexpected watch events printed by %s", p.name)
	assert.NoError(t, ctx.Err(), "%s should exit after quit", p.name)
	return all
}
