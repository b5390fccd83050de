package manual

import (
	"fmt"
	"go/doc"
	"go/parser"
	"go/token"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/zooctl/zooctl/internal/testutil/testkind"
	"github.com/zooctl/zooctl/internal/testutil/testwait"
	"github.com/zooctl/zooctl/localcluster/clustertest"
	"github.com/zooctl/zooctl/ops"
)

// otherOutputs maps the name of an Example function to a regular expression for the output that it may print after the
// test interrupts it. The test accepts such output as well as the text in the function's "Output:" comment.
var otherOutputs = map[string]string{
	"recipesExampleAcquire":  `lost: .*\n`,
	"recipesExampleHeld_Run": `(/locks/\w+\n)*\d+ true\n`,
	"leaseExampleKeep":       `false\n`,                            // the lease was lost with the session
	"barrierExampleHit":      `(users 2 true\n){2}orders 2 true\n`, // the interrupted run has already counted both jobs
	"queueExample":           `((a.csv\n)?b.csv\n)?a.csv\nb.csv\n`, // the interrupted run has left items in the queue
	"shardExampleJoin":       `us\neu\n`,
}

// TestGoExamplesCanBeRerunAfterInterruption interrupts each example of the recipe packages at each of its writes, and
// restarts it. The interrupted run must fail with an error or print a correct result. The restart must succeed.
func TestGoExamplesCanBeRerunAfterInterruption(t *testing.T) {
	testkind.Slow(t)
	testkind.Embedded(t, "it expires the sessions of killed processes")
	t.Parallel()

	program, outputs := buildGoExamples(t)
	for name := range otherOutputs {
		assert.Contains(t, outputs, name, "otherOutputs has an unused entry")
	}

	ensemble := clustertest.New(t)
	for name, output := range outputs {
		pattern := regexp.QuoteMeta(output)
		if other, ok := otherOutputs[name]; ok {
			pattern += "|" + other
		}
		example := goExample{program, name, regexp.MustCompile(`^(?:` + pattern + `)$`)}

		for _, fault := range []string{"kill", "expire"} {
			t.Run(name+"/"+fault, func(t *testing.T) {
				write := 1
				for example.interrupt(t, ensemble.For(t), fault, write) {
					write++
				}
				if write == 1 {
					t.Error("the example was never interrupted")
				}
			})
		}
	}
}

type goExample struct {
	program, name string
	correctOutput *regexp.Regexp
}

// interrupt runs the example, and kills it or expires its session at its nth write request. It returns false if the
// example sends fewer than n writes.
func (e goExample) interrupt(t *testing.T, ensemble *clustertest.Ensemble, fault string, n int) bool {
	chroot, proxy, conn := fmt.Sprint("/", e.name, fault, n), ensemble.Proxy(), ensemble.Connect()
	defer conn.Close()
	_, err := conn.Create(t.Context(), chroot, nil, ops.CreateOptions{})
	require.NoError(t, err)

	proxy.OptionalFault(fmt.Sprint(map[string]string{"kill": "silence 1h", "expire": "expire"}[fault], " write at ", n))
	fired := func() bool {
		return slices.ContainsFunc(proxy.Trace(), func(l clustertest.TraceLine) bool {
			return l.Result == "silenced" || strings.Contains(l.String(), "fault:")
		})
	}

	first := startParticipant(t, "", nil, e.program, e.name, proxy.Servers(), chroot)
	testwait.Until(t, "the example exits or reaches the fault", func() bool { return first.hasExited() || fired() })
	if fault == "kill" {
		_ = first.cmd.Process.Kill() // the process may have exited already
	}
	if code := first.wait(); code == 0 || (fault == "expire" && code != 1) { // log.Fatal exits with 1
		e.check(t, first, fmt.Sprint("fault at write ", n))
	}

	expireOwners(t, ensemble, conn, chroot)
	e.check(t, startParticipant(t, "", nil, e.program, e.name, ensemble.Servers(), chroot), fmt.Sprint("restart after write ", n))
	return fired()
}

func (e goExample) check(t *testing.T, p *participant, when string) {
	t.Helper()
	if code, got := p.wait(), p.output("stdout"); code != 0 || !e.correctOutput.MatchString(got) {
		t.Errorf("%s: exit code %d and output %q, want 0 and %q\n%s", when, code, got, e.correctOutput, p.output("stderr"))
	}
}

// expireOwners expires the sessions that own znodes below path, instead of waiting for their timeout.
func expireOwners(t *testing.T, ensemble *clustertest.Ensemble, conn *ops.Conn, path string) {
	for _, name := range clustertest.Children(t, conn, path) {
		expireOwners(t, ensemble, conn, ops.Join(path, name))
	}
	if stat, err := conn.Stat(t.Context(), path); err == nil && stat.EphemeralOwner > 0 {
		ensemble.Expire(stat.EphemeralOwner)
	}
}

// goExamplesMain is the source of a program that runs one Example function. Its arguments are the example's name, the
// server addresses and a chroot.
const goExamplesMain = `package main

import (
	"context"
	"log"
	"os"
	"time"

	"github.com/zooctl/zooctl/ops"
)

func dial() (*ops.Conn, func() error) {
	conn, err := ops.Dial(context.Background(), ops.Config{Servers: os.Args[2:3], Chroot: os.Args[3], ConnectTimeout: time.Minute})
	if err != nil {
		log.Fatal(err)
	}
	return conn, conn.Close
}

func main() { map[string]func(){%s}[os.Args[1]]() }
`

// buildGoExamples compiles the Example functions of the recipe packages into one program. It returns the program's path
// and each example's expected output.
func buildGoExamples(t *testing.T) (program string, outputs map[string]string) {
	top, _ := filepath.Glob("../../../recipes/example*_test.go")
	nested, _ := filepath.Glob("../../../recipes/*/example*_test.go")
	dir, outputs := t.TempDir(), make(map[string]string)
	build := exec.Command("go", "build", "-o", dir+"/examples", dir+"/main.go")

	var table strings.Builder
	for _, name := range slices.Concat(top, nested) {
		file, err := parser.ParseFile(token.NewFileSet(), name, nil, parser.ParseComments)
		require.NoError(t, err)
		pkg := filepath.Base(filepath.Dir(name))
		for _, example := range doc.Examples(file) {
			outputs[pkg+"Example"+example.Name] = example.Output
			fmt.Fprintf(&table, "%q: %[1]s, ", pkg+"Example"+example.Name)
		}

		source := strings.NewReplacer("package "+file.Name.Name, "package main", "func Example", "func "+pkg+"Example",
			"clustertest.Sandbox()", "dial()", `"github.com/zooctl/zooctl/localcluster/clustertest"`, "").Replace(readFile(t, name))
		copied := fmt.Sprintf("%s/example%d.go", dir, len(build.Args))
		require.NoError(t, os.WriteFile(copied, []byte(source), 0o600))
		build.Args = append(build.Args, copied)
	}

	require.NoError(t, os.WriteFile(dir+"/main.go", fmt.Appendf(nil, goExamplesMain, &table), 0o600))
	if out, err := build.CombinedOutput(); err != nil {
		t.Fatalf("building the examples: %v\n%s", err, out)
	}
	return dir + "/examples", outputs
}
