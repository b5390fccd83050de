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

	"github.com/zooctl/zooctl/cmd/internal/cmdtest"
	"github.com/zooctl/zooctl/internal/testutil/testkind"
	"github.com/zooctl/zooctl/localcluster/clustertest"
	"github.com/zooctl/zooctl/ops"
	"github.com/zooctl/zooctl/shell/ptytest"
)

// completing is a shell as people type into it, which completes the commands of zooctl. Its
// command "show" writes its arguments to the file shown, a line each.
type completing struct {
	*ptytest.Terminal
	home string
}

// shells says how to start each shell, without the settings of the machine, and how it loads
// the completion and defines "show".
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

func startCompleting(t *testing.T, name, servers string) completing {
	t.Helper()
	sh := shells[name]
	testkind.Program(t, sh.start[0])
	home := t.TempDir()
	if err := os.Symlink(os.Args[0], filepath.Join(home, "zooctl")); err != nil {
		t.Fatal(err)
	}
	cmd := exec.Command(sh.start[0], sh.start[1:]...)
	cmd.Dir = home
	cmd.Env = append(os.Environ(), "PATH="+home+":"+os.Getenv("PATH"), "HOME="+home, "XDG_STATE_HOME=", "XDG_CONFIG_HOME=", "TERM=xterm",
		"ZOOCTL_TEST_MAIN=yes", "ZOOCTL_SERVERS="+servers, "GORACE=atexit_sleep_ms=0", "LC_ALL=C.UTF-8")
	w := completing{ptytest.Start(t, cmd), home}
	w.Send(sh.setup + "\r")
	w.shows(t, "show ready", "ready")
	return w
}

// shows types a line, which is to call "show" with these arguments.
func (w completing) shows(t *testing.T, line string, want ...string) {
	t.Helper()
	file := filepath.Join(w.home, "shown")
	w.Send(line + "\r")
	var got string
	w.Until("the arguments of "+line, func() bool {
		b, err := os.ReadFile(file)
		got = string(b)
		return err == nil && strings.HasSuffix(got, "end\n")
	})
	if want := strings.Join(append(want, "end\n"), "\n"); got != want {
		t.Errorf("%q stands for %q, want %q", line, got, want)
	}
	if err := os.Remove(file); err != nil {
		t.Fatal(err)
	}
}

// atStart types text at the start of the line.
const atStart = "\x01"

// hostile are parts of znode names that a shell would act on if they were not quoted.
var hostile = []string{
	"`touch ran`", "$(touch ran)", ";touch ran;", "&touch ran&", "|touch ran", "$HOME", "${HOME}", "'", `"`, `\`, `\\`, " ", "!", "!!", "!$", "<", ">ran", "*", "?", "[a-z]",
	"{a,b}", "~", "#", "(", ")", "^", "=", ":", "%", ",", "@", "-", "ä", "日本", "a", "b1",
}

// openings are the ways to begin a word in each shell, with the characters that the user
// would have to escape there. fish completes no word with * or ?, also in quotes.
var openings = map[string]map[string]string{
	"bash": {"": " `$;&|'\"\\!<>*?[]{}~#()^=:%,@", "'": "'", `"`: "`$\"\\!", "$'": `'\`},
	"zsh":  {"": " `$;&|'\"\\!<>*?[]{}~#()^=:%,@", "'": "'!", `"`: "`$\"\\!", "$'": `'\!`},
	"fish": {"": " `$;&|'\"\\!<>*?[]{}~#()^=:%,@", "'": `'\*?`, `"`: `$"\*?`},
}

// TestCompletionKeepsNamesAsText completes random names of znodes in each quote of each shell:
// the line then stands for the name, and nothing in it was run.
func TestCompletionKeepsNamesAsText(t *testing.T) {
	testkind.Slow(t)
	testkind.SkipIfShort(t)
	t.Parallel()
	seed := uint64(clustertest.EnvInt(t, "COMPLETION_SEED", 1))
	count := clustertest.EnvInt(t, "COMPLETION_NAMES", 10)
	random := rand.New(rand.NewPCG(seed, 0))
	servers := clustertest.Start(t, 1)
	conn := clustertest.Dial(t, servers)
	names := []string{"10x`touch ran`", "11it's", `12"$(touch ran)`, `13a\b`}
	for len(names) < count {
		name := strconv.Itoa(10 + len(names))
		for range 1 + random.IntN(5) {
			name += hostile[random.IntN(len(hostile))]
		}
		names = append(names, name)
	}
	for _, name := range names {
		if _, err := conn.Create(t.Context(), "/one/"+name, nil, ops.CreateOptions{Parents: true}); err != nil {
			t.Fatal(err)
		}
	}
	for name := range shells {
		t.Run(name, func(t *testing.T) {
			w := startCompleting(t, name, servers)
			for _, znode := range names {
				for opening, special := range openings[name] {
					begun := znode[:2]
					if i := strings.IndexAny(znode, special); i > 2 {
						begun = znode[:i]
					}
					closing := ""
					// zsh leaves the quote open, fish only behind characters that a name goes on after.
					if name == "zsh" || (name == "fish" && strings.ContainsAny(znode[len(znode)-1:], "=@:.,-")) {
						closing = strings.TrimPrefix(opening, "$")
					}
					w.shows(t, "zooctl get "+opening+"/one/"+begun+"\t"+closing+atStart+"show ", "zooctl", "get", "/one/"+znode)
				}
			}
			if _, err := os.Stat(filepath.Join(w.home, "ran")); err == nil {
				t.Error("a part of a name was run")
			}
		})
	}
}

func TestShellsCompleteVariablesFilesAndPrograms(t *testing.T) {
	testkind.Slow(t)
	testkind.SkipIfShort(t)
	t.Parallel()
	servers := clustertest.First(clustertest.Start(t, 1))
	cmdtest.Create(t, clustertest.Dial(t, servers), "/chroot/inner")
	for name, assign := range map[string]string{"bash": "ZK=", "zsh": "ZK=", "fish": "set ZK "} {
		t.Run(name, func(t *testing.T) {
			w := startCompleting(t, name, servers)
			cmdtest.WriteFile(t, filepath.Join(w.home, "saved.yaml"), "")
			w.shows(t, assign+servers+"/chroot; show set", "set")
			w.shows(t, "zooctl -z $ZK get /in\t"+atStart+"show ", "zooctl", "-z", servers+"/chroot", "get", "/inner")
			w.shows(t, "zooctl cp /app @sa\t"+atStart+"show ", "zooctl", "cp", "/app", "@saved.yaml")
			w.shows(t, "zooctl lock run /l -- zooct\t"+atStart+"show ", "zooctl", "lock", "run", "/l", "--", "zooctl")
		})
	}
}

func TestTabGoesOnBelowAParentInEachShell(t *testing.T) {
	testkind.Slow(t)
	testkind.SkipIfShort(t)
	t.Parallel()
	servers := clustertest.Start(t, 1)
	cmdtest.Create(t, clustertest.Dial(t, servers), "/shop/my app/key")
	for name := range shells {
		t.Run(name, func(t *testing.T) {
			w := startCompleting(t, name, servers)
			w.shows(t, "zooctl get /sho\tm\tk\t"+atStart+"show ", "zooctl", "get", "/shop/my app/key")
			w.shows(t, "zooctl rm /sho\t"+atStart+"show ", "zooctl", "rm", "/shop") // it would refuse a final slash
			w.shows(t, "zooctl rm /sho\t/m\t"+atStart+"show ", "zooctl", "rm", "/shop/my app")
			w.shows(t, "zooctl lock run /shop\tX"+atStart+"show ", "zooctl", "lock", "run", "/shop/X")
		})
	}
}
