package scripttest

import (
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/rogpeppe/go-internal/testscript"

	"github.com/zooctl/zooctl/internal/testutil/hinttest"
)

// RunAdvice runs scripts that execute the commands suggested in zooctl's hints. In addition to the
// environment of [Ensemble.Run], scripts get a context named prod for their default ensemble; $NAME, a name
// that needs shell quoting; $ODD, which is /$NAME; and the command
//
//	follow STEP [WORD=VALUE…] [exits=STATUS] [while=SCRIPT | via=SCRIPT]
//
// follow looks for the hint step STEP (see hinttest.Find) in the last command's output, and then in the
// output that the previous follow used. It replaces each WORD in the suggested command and runs the command
// in a shell. The default ensemble is changed for this, so the command works only if it selects the right
// ensemble itself.
//
// With while=, the command runs in the background, writes to the file $OUT, and gets SIGTERM when SCRIPT
// finishes. With via=, SCRIPT receives the command as $LINE, for example to type it into zooctl's shell.
// Values that appear in the hint outside its commands become environment variables, such as $hint_file for
// {file}.
func (e *Ensemble) RunAdvice(t *testing.T, files []string) {
	t.Helper()
	params := e.params(t, "cli", false, files)
	params.Cmds["follow"] = cmdFollow
	setup := params.Setup
	params.Setup = func(env *testscript.Env) error {
		if err := setup(env); err != nil {
			return err
		}

		const name = `it's a "$b" *`
		env.Setenv("NAME", name)
		env.Setenv("ODD", "/"+name)
		env.Values[hintOutputKey{}] = new(string)

		dir := filepath.Join(env.Getenv("HOME"), ".config", "zooctl")
		if err := os.MkdirAll(dir, 0o700); err != nil {
			return err
		}
		servers := env.Getenv("ENSEMBLE")
		chroot := strings.TrimPrefix(env.Getenv("ZOOCTL_SERVERS"), servers)
		contexts := fmt.Sprintf("contexts:\n  prod:\n    servers: [%s]\n    chroot: %s\n", servers, chroot)
		return os.WriteFile(filepath.Join(dir, "config.yaml"), []byte(contexts), 0o600)
	}

	testscript.Run(t, params)
}

// hintOutputKey is the testscript value key for the output in which follow last found a hint.
type hintOutputKey struct{}

// cmdFollow implements the script command "follow", which [Ensemble.RunAdvice] describes.
func cmdFollow(ts *testscript.TestScript, neg bool, args []string) {
	if neg || len(args) == 0 {
		ts.Fatalf("usage: follow STEP [WORD=VALUE…] [exits=STATUS] [while=SCRIPT | via=SCRIPT]")
	}

	earlier, _ := ts.Value(hintOutputKey{}).(*string)
	output := ts.ReadFile("stderr") + ts.ReadFile("stdout")
	step, err := hinttest.Find(args[0], output)
	if err == nil {
		*earlier = output
	} else if step, _ = hinttest.Find(args[0], *earlier); step.Values == nil {
		ts.Fatalf("%v", err)
	}

	for name, value := range step.Values {
		ts.Setenv("hint_"+name, value)
	}
	if step.Line == "" {
		return
	}

	line, err := step.FillPlaceholders(args[1:]...)
	ts.Check(err)
	ts.Logf("$ %s", line)

	elsewhere := "" // stays empty if the script has no default ensemble
	if ts.Getenv("ZOOCTL_SERVERS") != "" {
		elsewhere = ts.Getenv("ENSEMBLE") + "/another-ensemble"
	}
	run, status, meanwhile := `ZOOCTL_SERVERS=$1 $0 -c "$2"`, "0", ""
	for _, arg := range args[1:] {
		switch option, value, _ := strings.Cut(arg, "="); option {
		case "exits":
			status = value
		case "via":
			meanwhile = value
			run = `ZOOCTL_SERVERS=$1 LINE=$2 sh -ec "$3"`
		case "while":
			meanwhile = value
			run = `export OUT=$(mktemp); ZOOCTL_SERVERS=$1 $0 -c "exec $2" >$OUT 2>&1 & sh -ec "$3"; status=$?; kill $! 2>/dev/null; wait; cat $OUT; exit $status`
		}
	}

	cmdExits(ts, false, []string{status, "sh", "-c", run, hinttest.Shell(), elsewhere, line, meanwhile})
}
