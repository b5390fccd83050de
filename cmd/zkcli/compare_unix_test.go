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

	"github.com/zooctl/zooctl/cmd/internal/cmdline/zkcompat"
	"github.com/zooctl/zooctl/cmd/internal/cmdtest"
	"github.com/zooctl/zooctl/internal/testutil/apachetest"
	"github.com/zooctl/zooctl/localcluster/clustertest"
	"github.com/zooctl/zooctl/ops"
)

// TestEachLineOfZkCliHasTheSameEffect gives testdata/lines.txt to one process of each program. Apache's own takes
// part where the tests run on ZooKeeper 3.9, whose commands these are.
func TestEachLineOfZkCliHasTheSameEffect(t *testing.T) {
	jars := os.Getenv("ZOOCTL_TEST_DIST")
	if os.Getenv("ZOOCTL_TEST_ENGINE") == "apache" && jars == "" {
		t.Skip("the installed ZooKeeper lacks some of the flags")
	}
	t.Parallel()
	ctx, cancel := context.WithTimeout(t.Context(), clustertest.Patience)
	defer cancel()
	l := newLab(ctx, t, jars)
	home := t.TempDir()
	programs := []program{
		{name: "the stand-in", cmd: cmdtest.Command(home, "zkcli", "-server", l.address)},
		{name: "the shell", cmd: cmdtest.Command(home, "-z", l.address, "shell"), goOn: " || cd /"},
	}
	if jars != "" {
		all, _ := filepath.Glob(filepath.Join(jars, "*.jar"))
		all = slices.DeleteFunc(all, func(jar string) bool { return strings.HasPrefix(filepath.Base(jar), "jline-") }) // it would draw a prompt
		path := strings.Join(append(all, "../../scripts/e2e/peers/zkcli"), ":")                                            // that folder keeps the log quiet
		java := exec.Command("java", "-cp", path, "org.apache.zookeeper.ZooKeeperMain", "-server", l.address)
		programs = slices.Insert(programs, 0, program{name: "zkCli.sh", cmd: java, original: true})
	}
	var want []effect
	for _, p := range programs {
		got := l.run(ctx, t, p)
		if want == nil {
			want = got
		}
		for i := range got {
			if got[i].state != want[i].state {
				t.Fatalf("%s: %s leaves\n%s\nbut %s says %q and leaves\n%s", got[i].line, programs[0].name, want[i].state, p.name, got[i].answer, got[i].state)
			}
		}
	}
	t.Logf("%d lines, %d programs", len(want), len(programs))
}

var flagOfUsage = regexp.MustCompile(`[[|\s]-\w+`)

func TestLinesHaveEachCommandAndFlagOfTheTable(t *testing.T) {
	t.Parallel()
	text := readLines(t) + "printwatches\nquit\n" // the test types these itself
	for _, zk := range zkcompat.ZkCli() {
		for _, flag := range append(flagOfUsage.FindAllString(" "+zk.Usage, -1), " ") {
			if !zk.Old && !regexp.MustCompile(`(?m)^`+zk.Name+`\b(.* )?`+flag[1:]+`( |$)`).MatchString(text) {
				t.Errorf("no line has %s %s", zk.Name, flag[1:])
			}
		}
	}
}

// checkUsage fails unless the table has each command and flag in the usage of Apache's program.
func checkUsage(t *testing.T, usage string) {
	commands := regexp.MustCompile(`(?m)^\t(\w+)([^#\n]*)`).FindAllStringSubmatch(usage, -1)
	if len(commands) < 20 {
		t.Errorf("the usage is %s", usage)
	}
	for _, m := range commands {
		i := slices.IndexFunc(zkcompat.ZkCli(), func(zk zkcompat.ZkCliCommand) bool { return zk.Name == m[1] })
		for _, flag := range append(flagOfUsage.FindAllString(m[2], -1), " ") {
			if i < 0 || !strings.Contains(zkcompat.ZkCli()[i].Usage, flag[1:]) {
				t.Errorf("the table lacks %s %s", m[1], flag[1:])
			}
		}
	}
}

func readLines(t *testing.T) string {
	text, err := os.ReadFile("testdata/lines.txt")
	if err != nil {
		t.Fatal(err)
	}
	return string(text)
}

// lab is an ensemble of one server that takes reconfigurations.
type lab struct {
	address string
	super   *ops.Conn
	values  map[string]string // for the lines
}

func newLab(ctx context.Context, t *testing.T, jars string) *lab {
	servers, err := apachetest.New(t.TempDir(), jars, 1)
	if err != nil {
		t.Fatal(err)
	}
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
	} else if err := s.Start(); err != nil {
		t.Fatal(err)
	}
	t.Cleanup(s.Kill)
	if _, err := s.WaitReady(ctx); err != nil {
		t.Fatal(err, s.Log())
	}
	conn, err := ops.Dial(ctx, ops.Config{Servers: []string{s.Address}, Auth: []ops.Auth{{Scheme: "digest", Data: []byte("super:secret")}}})
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { conn.Close() })
	l := &lab{s.Address, conn, map[string]string{"SERVERS": s.Address, "SELF": self, "FILE": filepath.Join(s.Dir, "members")}}
	for _, id := range []string{"2", "3"} { // they never start
		p := cmdtest.FreePorts(t, 3)
		l.values["OBSERVER"+id] = fmt.Sprintf("server.%s=127.0.0.1:%d:%d:observer;127.0.0.1:%d", id, p[0], p[1], p[2])
	}
	cmdtest.WriteFile(t, l.values["FILE"], "# the last one\r\n"+strings.Replace(self, "=", " = ", 1)+"\r\n")
	return l
}

// state describes the znodes and the members, and notes the version of those.
func (l *lab) state(ctx context.Context, t *testing.T) string {
	var b strings.Builder
	for v, err := range l.super.Scan(ctx, "/", ops.ScanOptions{Data: true, ACL: true}) {
		switch {
		case err != nil || v.Err != nil:
			t.Fatal(err, v.Err)
		case v.Path == "/zookeeper/config":
			members, version, _ := strings.Cut(string(v.Data), "version=")
			l.values["VERSION"] = version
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
	goOn     string // after a line, so that its failure does not end the program
	original bool
}

type effect struct{ line, answer, state string }

// event matches an event in any of the programs.
var event = regexp.MustCompile(`(?:type:Node(?:Data)?(Created|Deleted|Changed|Children)\w* path:|(?:^|\t)(created|deleted|changed|children)\s)(/\S*)`)

// run gives the lines to a program, and returns their effects.
func (l *lab) run(ctx context.Context, t *testing.T, p program) (all []effect) {
	in, _ := p.cmd.StdinPipe()
	out, _ := p.cmd.StdoutPipe()
	p.cmd.Stderr = p.cmd.Stdout
	if err := p.cmd.Start(); err != nil {
		t.Fatal(err)
	}
	defer context.AfterFunc(ctx, func() { p.cmd.Process.Kill() })()
	defer p.cmd.Wait()
	defer in.Close()
	printed, typed := bufio.NewScanner(out), 0
	var events []string
	var answer strings.Builder
	readUntil := func(what string, done func() bool) {
		for answer.Reset(); !done(); {
			if !printed.Scan() {
				t.Fatalf("%s ends at %s, with the events %q, after %q", p.name, what, events, &answer)
			}
			if m := event.FindStringSubmatch(printed.Text()); m != nil {
				events = append(events, "!"+strings.ToLower(m[1]+m[2])+" "+m[3])
			}
			answer.WriteString(printed.Text() + "\n")
		}
	}
	ask := func(line string) string {
		io.WriteString(in, line+p.goOn+"\nprintwatches\n")
		l.values["LAST"], typed = strconv.Itoa(typed), typed+2
		readUntil(line, func() bool { return strings.Contains(answer.String(), "printwatches is ") })
		return answer.String()
	}
	if usage := ask("nonsense"); p.original {
		checkUsage(t, usage)
	}
	for line := range strings.Lines(readLines(t)) {
		line = os.Expand(strings.TrimSpace(line), func(name string) string { return l.values[name] })
		line, pattern, _ := strings.Cut(line, " => ")
		switch {
		case line == "" || line[0] == '#':
		case line[0] == '!':
			readUntil(line, func() bool { return len(events) > 0 })
			if events[0] != line {
				t.Fatalf("%s reports %q, want %s", p.name, events, line)
			}
			events = events[1:]
		default:
			all = append(all, effect{line, ask(line), l.state(ctx, t)})
			if said := all[len(all)-1].answer; !regexp.MustCompile(pattern).MatchString(said) {
				t.Errorf("%s: %s says %q, want %s", line, p.name, said, pattern)
			}
		}
	}
	io.WriteString(in, "quit\n")
	for printed.Scan() { // until it has ended by itself
		events = append(events, event.FindAllString(printed.Text(), -1)...)
	}
	if len(events) > 0 || ctx.Err() != nil {
		t.Errorf("%s also reports %q, %v", p.name, events, ctx.Err())
	}
	return all
}
