//go:build linux || darwin

package e2e_test

import (
	"math/rand/v2"
	"os"
	"os/exec"
	"path/filepath"
	"strconv"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/zooctl/zooctl/cmd/internal/cmdtest"
	"github.com/zooctl/zooctl/internal/testutil/must"
	"github.com/zooctl/zooctl/internal/testutil/ptytest"
	"github.com/zooctl/zooctl/internal/testutil/testkind"
	"github.com/zooctl/zooctl/internal/testutil/testzk"
	"github.com/zooctl/zooctl/localcluster/clustertest"
	"github.com/zooctl/zooctl/ops"
)

// systemShell is an interactive bash, zsh or fish with zooctl's completion script loaded. The shell defines a function
// named "show" that writes its arguments to a file, one per line.
type systemShell struct {
	*ptytest.Terminal
	home string
}

// shells describes how to start bash, zsh and fish without their configuration files. Each setup line loads zooctl's
// completion script and defines "show", a shell function that writes its arguments to a file.
var shells = map[string]struct {
	start []string
	setup string
}{
	"bash": {
		[]string{"bash", "--norc", "--noprofile", "-i"},
		`bind 'set enable-bracketed-paste off'; eval "$(zooctl completion bash)"; show() { printf '%s\n' "$@" end > shown; }`,
	},
	"zsh": {
		[]string{"zsh", "-f", "-i"},
		`bindkey -e; source <(zooctl completion zsh); show() { printf '%s\n' "$@" end > shown; }`,
	},
	"fish": {
		[]string{"fish", "--no-config", "-i"},
		`zooctl completion fish | source; function show; printf '%s\n' $argv end > shown; end`,
	},
}

func startSystemShell(t *testing.T, name, servers string) systemShell {
	t.Helper()
	sh := shells[name]
	testkind.Program(t, sh.start[0])
	home := t.TempDir()
	require.NoError(t, os.Symlink(os.Args[0], filepath.Join(home, "zooctl")))

	cmd := exec.Command(sh.start[0], sh.start[1:]...)
	cmd.Dir = home
	cmd.Env = append(os.Environ(), "PATH="+home+":"+os.Getenv("PATH"), "HOME="+home, "XDG_STATE_HOME=", "XDG_CONFIG_HOME=", "TERM=xterm",
		"ZOOCTL_TEST_MAIN=yes", "ZOOCTL_SERVERS="+servers, "GORACE=atexit_sleep_ms=0", "LC_ALL=C.UTF-8")

	w := systemShell{ptytest.Start(t, cmd), home}
	w.Send(sh.setup + "\r")
	w.expectArgs(t, "show ready", "ready")
	return w
}

// expectArgs types a command line that calls the shell function "show", which records its arguments. It checks that the
// recorded arguments equal want.
func (s systemShell) expectArgs(t *testing.T, line string, want ...string) {
	t.Helper()
	file := filepath.Join(s.home, "shown")
	s.Send(line + "\r")
	var got string
	s.Until("the arguments of "+line, func() bool {
		b, err := os.ReadFile(file)
		got = string(b)
		return err == nil && strings.HasSuffix(got, "end\n")
	})
	assert.Equal(t, strings.Join(append(want, "end\n"), "\n"), got, "arguments after typing %q", line)
	require.NoError(t, os.Remove(file))
}

// atStart is Ctrl-A, which moves the cursor to the start of the line.
const atStart = "\x01"

// specialFragments lists fragments of znode names that a shell would interpret unless they are quoted.
var specialFragments = []string{
	"`touch ran`", "$(touch ran)", ";touch ran;", "&touch ran&", "|touch ran", "$HOME", "${HOME}", "'", `"`, `\`, `\\`, " ", "!", "!!", "!$", "<", ">ran", "*", "?", "[a-z]",
	"{a,b}", "~", "#", "(", ")", "^", "=", ":", "%", ",", "@", "-", "ä", "日本", "a", "b1",
}

// openingQuotes maps a shell and an opening quote to the characters that are special inside that quote. For example, $
// is special inside double quotes in bash. The entries for fish include * and ?, because fish does not complete a word
// that contains them.
var openingQuotes = map[string]map[string]string{
	"bash": {"": " `$;&|'\"\\!<>*?[]{}~#()^=:%,@", "'": "'", `"`: "`$\"\\!", "$'": `'\`},
	"zsh":  {"": " `$;&|'\"\\!<>*?[]{}~#()^=:%,@", "'": "'!", `"`: "`$\"\\!", "$'": `'\!`},
	"fish": {"": " `$;&|'\"\\!<>*?[]{}~#()^=:%,@", "'": `'\*?`, `"`: `$"\*?`},
}

// TestCompletionQuotesSpecialCharacters completes random znode names in every quoting style of every shell. The
// command must receive the exact name, and no part of the name may be executed.
func TestCompletionQuotesSpecialCharacters(t *testing.T) {
	testkind.Slow(t)
	testkind.SkipIfShort(t)
	t.Parallel()

	seed := uint64(testzk.EnvInt(t, "COMPLETION_SEED", 1))
	count := testzk.EnvInt(t, "COMPLETION_NAMES", 10)
	random := rand.New(rand.NewPCG(seed, 0))
	servers := clustertest.Start(t, 1)
	conn := testzk.Dial(t, servers)

	names := []string{"10x`touch ran`", "11it's", `12"$(touch ran)`, `13a\b`}
	for len(names) < count {
		name := strconv.Itoa(10 + len(names))
		for range 1 + random.IntN(5) {
			name += specialFragments[random.IntN(len(specialFragments))]
		}
		names = append(names, name)
	}

	for _, name := range names {
		must.Get(conn.Create(t.Context(), "/one/"+name, nil, ops.CreateOptions{Parents: true}))(t)
	}

	for name := range shells {
		t.Run(name, func(t *testing.T) {
			w := startSystemShell(t, name, servers)
			for _, znode := range names {
				for opening, special := range openingQuotes[name] {
					begun := znode[:2]
					if i := strings.IndexAny(znode, special); i > 2 {
						begun = znode[:i]
					}

					closing := ""
					// After completing a quoted word, zsh never adds the closing quote. fish omits the closing quote
					// only if the word ends in certain punctuation.
					if name == "zsh" || (name == "fish" && strings.ContainsAny(znode[len(znode)-1:], "=@:.,-")) {
						closing = strings.TrimPrefix(opening, "$")
					}

					w.expectArgs(t, "zooctl get "+opening+"/one/"+begun+"\t"+closing+atStart+"show ", "zooctl", "get", "/one/"+znode)
				}
			}

			assert.NoFileExists(t, filepath.Join(w.home, "ran"), "the shell must not execute part of a name")
		})
	}
}

// To complete a znode path, zooctl must expand a shell variable that holds the connection string, as in "-z $ZK".
func TestTabCompletesZnodesLocalFilesAndProgramNames(t *testing.T) {
	testkind.Slow(t)
	testkind.SkipIfShort(t)
	t.Parallel()
	servers := testzk.First(clustertest.Start(t, 1))
	cmdtest.Create(t, testzk.Dial(t, servers), "/chroot/inner")

	for name, assign := range map[string]string{"bash": "ZK=", "zsh": "ZK=", "fish": "set ZK "} {
		t.Run(name, func(t *testing.T) {
			w := startSystemShell(t, name, servers)
			cmdtest.WriteFile(t, filepath.Join(w.home, "saved.yaml"), "")

			w.expectArgs(t, assign+servers+"/chroot; show set", "set")
			w.expectArgs(t, "zooctl -z $ZK get /in\t"+atStart+"show ", "zooctl", "-z", servers+"/chroot", "get", "/inner")
			w.expectArgs(t, "zooctl cp /app @sa\t"+atStart+"show ", "zooctl", "cp", "/app", "@saved.yaml")
			w.expectArgs(t, "zooctl lock run /l -- zooct\t"+atStart+"show ", "zooctl", "lock", "run", "/l", "--", "zooctl")
			w.expectArgs(t, "zooctl import ~/sav\t"+atStart+"show ", "zooctl", "import", filepath.Join(w.home, "saved.yaml"))
			w.expectArgs(t, "zooctl lock /chroot/in\t"+atStart+"show ", "zooctl", "lock", "/chroot/inner")
		})
	}
}

func TestTabCompletesNestedZnodePathsInBashZshAndFish(t *testing.T) {
	testkind.Slow(t)
	testkind.SkipIfShort(t)
	t.Parallel()
	servers := clustertest.Start(t, 1)
	cmdtest.Create(t, testzk.Dial(t, servers), "/shop/my app/key")

	for name := range shells {
		t.Run(name, func(t *testing.T) {
			w := startSystemShell(t, name, servers)
			w.expectArgs(t, "zooctl get /sho\tm\tk\t"+atStart+"show ", "zooctl", "get", "/shop/my app/key")
			w.expectArgs(t, "zooctl rm /sho\t"+atStart+"show ", "zooctl", "rm", "/shop") // rm would reject a trailing slash
			w.expectArgs(t, "zooctl rm /sho\t/m\t"+atStart+"show ", "zooctl", "rm", "/shop/my app")
			w.expectArgs(t, "zooctl lock run /shop\tX"+atStart+"show ", "zooctl", "lock", "run", "/shop/X")
		})
	}
}

func TestTabCompletesAfterWildcardInBash(t *testing.T) {
	testkind.Slow(t)
	testkind.SkipIfShort(t)
	t.Parallel()
	servers := clustertest.Start(t, 1)
	cmdtest.Create(t, testzk.Dial(t, servers), "/topics/a/partitions/0/state", "/topics/b/partitions/0/state", "/topics/b/x [1]")
	w := startSystemShell(t, "bash", servers)

	for _, typed := range []string{`/topics/*/`, `/topics/\*/`, `'/topics/*/`, `"/topics/*/`, `$'/topics/*/`, `/topics/'*'/`, `'/topics/*'/`} {
		w.expectArgs(t, "zooctl get "+typed+"pa\t"+atStart+"show ", "zooctl", "get", "/topics/*/partitions/")
		w.expectArgs(t, "zooctl get "+typed+"pa\t\ts\t"+atStart+"show ", "zooctl", "get", "/topics/*/partitions/0/state")
		w.expectArgs(t, "zooctl get "+typed+"x\t"+atStart+"show ", "zooctl", "get", `/topics/*/x \[1]`)
	}
	w.expectArgs(t, "zooctl rm /topics/\\*/pa\t"+atStart+"show ", "zooctl", "rm", "/topics/*/partitions")
	w.expectArgs(t, "zooctl set /topics/\\*/pa\t"+atStart+"show ", "zooctl", "set", "/topics/*/pa") // set takes no pattern
}

func TestTabCompletesFieldsInBash(t *testing.T) {
	testkind.Slow(t)
	testkind.SkipIfShort(t)
	t.Parallel()

	servers := testzk.First(clustertest.Start(t, 1))
	value := []byte(`{"port":1,"config":{"retention.ms":"5"},"servers":[{"host":"a"}],"log.ms":1,"log.bytes":2}`)
	must.Get(testzk.Dial(t, servers).Create(t.Context(), "/ids/1", value, ops.CreateOptions{Parents: true}))(t)

	w := startSystemShell(t, "bash", servers)
	w.expectArgs(t, "ZK="+servers+"/ids; zooctl context add ids -z $ZK; show set", "set")

	// back returns the keys that type text and move the cursor back to its start.
	back := func(text string) string { return text + strings.Repeat("\x02", len(text)) }
	for typed, want := range map[string]string{
		"get /ids/1 --field .p\tX":                     "get /ids/1 --field .port X",
		"get /ids/1 --field=.p\t":                      "get /ids/1 --field=.port",
		"get '/ids/*' --field .p\t":                    "get /ids/* --field .port",
		"get ids:/1 --field .p\t":                      "get ids:/1 --field .port",
		"get /ids/1 --field .c\t.\t":                   `get /ids/1 --field .config."retention.ms"`,
		`get /ids/1 --field '.config."r` + "\t":        `get /ids/1 --field .config."retention.ms"`,
		"get /ids/1 --field .config.r\t":               `get /ids/1 --field .config."retention.ms"`,
		"get /ids/1 --field '.config.r\t":              `get /ids/1 --field .config."retention.ms"`,
		"update /ids/1 --field=.config.r\t2":           `update /ids/1 --field=.config."retention.ms"=2`,
		"update /ids/1 --field .config.retention.m\t2": `update /ids/1 --field .config."retention.ms"=2`,
		"update /ids/1 --field .config.retention.\t2":  `update /ids/1 --field .config."retention.ms"=2`,
		"update /ids/1 --field .log.\t":                `update /ids/1 --field ."log.`,
		"update /ids/1 --field .log.\tb\t2":            `update /ids/1 --field ."log.bytes"=2`,
		"get /ids/1 --field .s\t[\t.\t":                "get /ids/1 --field .servers[0].host",
		"update /ids/1 --field .p\t2":                  "update /ids/1 --field .port=2",
		"update /ids/1 --field .port=\t2":              "update /ids/1 --field .port=2",
		"get --field .p\t":                             "get --field .p",
		"get --field .p" + back(" /ids/1") + "\t":      "get --field .port /ids/1",
		"get --field " + back(" /1 -z $ZK") + "\tp\t":  "get --field .port /1 -z " + servers + "/ids",
	} {
		w.expectArgs(t, "zooctl "+typed+atStart+"show ", strings.Fields("zooctl "+want)...)
	}
}
