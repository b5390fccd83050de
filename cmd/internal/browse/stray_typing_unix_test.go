//go:build linux || darwin

package browse_test

import (
	"fmt"
	"math/rand/v2"
	"regexp"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/zooctl/zooctl/cmd/internal/screen/screentest"
	"github.com/zooctl/zooctl/internal/testutil/testkind"
	"github.com/zooctl/zooctl/internal/testutil/testzk"
	"github.com/zooctl/zooctl/localcluster/clustertest"
	"github.com/zooctl/zooctl/ops"
)

// esc is an unambiguous encoding of the Esc key. A plain ESC byte followed by a letter would be read as Alt.
const esc = "\x1b[27u"

// english lists words that a user might type into the browser by mistake. Many contain a shortcut such as d (delete),
// followed by y (yes). No word contains q, which quits, or starts with e, which opens the editor.
var english = strings.Fields(`body ready study lady dye dyes today address add and cache copy config cancel undo buy guy
	delete credit sixth judy day hay y no okay find deploy value zookeeper jump READY what the`)

// habits lists common key sequences of other full-screen programs.
var habits = map[string][]string{
	"less": {"/body\r", "?ready\r", "n", "N", "d", "u", "y", "f", "b", " ", "\r", "g", "G", "v", "&cache\r", "-N\r", "50%", "\x04", "\x15", "\x19", "\x05"},
	"vim": {
		"dd", "dy", "dw", "dG", "yy", "p", "u", "x", "gg", "ciw", "cc", "a", "A", "i", "o", esc, ":w\r", ":x\r", "ZZ", ":%s/a/y/g\r", ":e\r",
		":set nu\r", "\x12", "\x06", "\x02", "\x1b[3~", "\x1b[2~",
	},
	"k9s": {
		":pods\r", ":deploy\r", ":dep\t\r", "d", "y", "l", "s", "c", "\x04", "\x04\t\r", "\x0b", "\x01", "\x13", "/app\r", "0", "?", "\r", esc,
		"\x1b[A", "\x1b[B", "\x1b[C", "\x1b[D", "\x1b[C\r",
	},
}

// views lists the key sequences that lead from the znode tree to each of the browser's screens and prompts.
var views = []string{"", "\r", "\r/", "\r?", "?", "/", "f", "a", "aname\r", "aname\rvalue\r", "c", "cache\r", "the", "u", "d"}

// deliberateWrite matches key sequences that are supposed to change a znode, such as "d", "y", Enter (delete and
// confirm). The test of accidental typing discards random input that matches.
var deliberateWrite = regexp.MustCompile(`(?s)(^|[^a-zA-Z ]|[hjklgGnNy])[du]([^ -~]|\[[A-D]|\[\d~)*y([^ -~]|\[[A-D]|\[\d~)*\r|(a|c|\[2~).*(\x15|0|-N)`)

func TestAccidentalKeystrokesInBrowseChangeNoZnodes(t *testing.T) {
	testkind.Slow(t)
	servers := clustertest.Start(t, 1)
	conn := testzk.Dial(t, servers)
	createZnodes(t, conn, map[string]string{"/app/config": `{"body":"needle"}`})

	rounds := 2
	if testkind.Nightly() {
		rounds = 80
	}

	s, check := browseWithUndo(t, servers, conn)

	// Simulate a user who slowly types a word such as "body". The "d" opens the prompt to confirm a deletion before the
	// "y" is typed.
	for _, word := range [][2]string{{"bod", "y"}, {"stud", "y"}, {"bu", "y"}, {"gu", "y"}, {"d", "yes"}, {"d", ""}, {"d", "eploy\t"}, {"d", "d\ry"}, {"d", "\x19"}} {
		s.Send(word[0])
		s.Until("a question", func() bool { return showsConfirmation(s.Text()) })
		s.Send(word[1] + "\r")
		check(word[0] + word[1])
	}

	for _, word := range english {
		s.Send(word + "\r\r")
		check(word)
	}

	random := rand.New(rand.NewPCG(1, 0))
	pick := func(from []string) string { return from[random.IntN(len(from))] }
	strayKeys := func(view string, keys func() string) string {
		for {
			if typed := view + keys(); !deliberateWrite.MatchString(typed) {
				return typed + strings.Repeat(esc, 4)
			}
		}
	}

	for range rounds {
		for _, view := range views {
			typed := ""
			for _, program := range []string{"less", "vim", "k9s"} {
				typed += strayKeys(view, func() string { return pick(english) + "\r" })
				typed += strayKeys(view, func() (keys string) {
					for range 6 {
						keys += pick(habits[program]) + pick([]string{"", "", pick(english) + "\r", pick(english) + " "})
					}
					return keys
				})
			}
			s.Send(typed)
			check(typed)
		}
	}
}

func TestAccidentalKeystrokesChangeNoZnodesWhenConfirmationIsDisabled(t *testing.T) {
	servers := clustertest.Start(t, 1)
	conn := testzk.Dial(t, servers)
	createZnodes(t, conn, map[string]string{"/app/config": `{"body":"needle"}`})
	s, check := browseWithUndo(t, servers, conn, "--yes")

	for word := range strings.FieldsSeq("body ready study buy guy today okay focus the") {
		s.Send(word + "\r\r")
		check(word)
	}

	s.Send("cache\r")
	s.Shows("configache")
	s.Hides("under way")
	s.Send("jkd")
	s.Hides("undoable1")
}

// browseWithUndo opens /app/config in the browser and edits a child znode, so that the undo key has a change to revert.
// The returned function fails the test if any znode has changed since that edit.
func browseWithUndo(t *testing.T, servers string, conn *ops.Conn, flags ...string) (s *screentest.Screen, check func(typed string)) {
	s = browse(t, 80, 24, servers, "", append(flags, "/app/config")...)
	s.Shows("needle")

	s.Send("aundoable1\r\r")
	s.Shows("│ /app/config/undoable1")
	s.Hides("under way")
	s.Send("e") // edit the new znode, because undo can revert an edit but not a create
	s.Shows("edited")

	before, marks := statsOf(t, conn), 0
	check = func(typed string) {
		marks++
		returnToTree(s, marks)
		require.Equal(t, before, statsOf(t, conn), "znodes after typing %q", typed)
	}

	check("")
	return s, check
}

func showsConfirmation(screen string) bool {
	return strings.Contains(screen, "Tab, then y") || strings.Contains(screen, "[y/N]")
}

// returnToTree waits until the browser has processed all typed keys and finished any running command. It then selects
// /app/config in the znode tree.
func returnToTree(s *screentest.Screen, n int) {
	mark := fmt.Sprintf("mark%d.", n)
	var sent time.Time
	s.Until(mark, func() bool {
		text := s.Text()
		if strings.Contains(text, `no match for "`+mark) && !strings.Contains(text, "under way") {
			return true
		}
		if time.Since(sent) > 300*time.Millisecond { // a confirmation prompt that opened late may have consumed some keys
			s.Send(strings.Repeat(esc, 4) + "/" + mark + "\r")
			sent = time.Now()
		}
		return false
	})

	s.Send("//app/config\r")
	s.Shows("│ /app/config\n")
	s.Shows("match 1 of")
}

func statsOf(t *testing.T, conn *ops.Conn) map[string]ops.Stat {
	t.Helper()
	stats := make(map[string]ops.Stat)
	for v, err := range conn.Scan(t.Context(), "/", ops.ScanOptions{Stat: true}) {
		require.NoError(t, err)
		stats[v.Path] = v.Stat
	}
	return stats
}

func TestBrowseDoesNotTakeAVanishedNameForAPattern(t *testing.T) {
	servers := clustertest.Start(t, 1)
	conn := testzk.Dial(t, servers)
	createZnodes(t, conn, map[string]string{"/certs/*": "", "/certs/sibling": ""})
	s := browse(t, 80, 24, servers, "", "--yes", "/certs/*")
	s.Shows("│ /certs/*")

	s.Send("bod")
	s.Shows("Delete /certs/* and all below it?")
	require.NoError(t, conn.Delete(t.Context(), "/certs/*", ops.Any))
	s.Send("\ty")

	s.Shows("rm /certs/*: no such znode")
	_, err := conn.Stat(t.Context(), "/certs/sibling")
	require.NoError(t, err, "Stat of the deleted znode's sibling")
}
