package compat

import (
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/zooctl/zooctl/internal/testkind"
	"github.com/zooctl/zooctl/scripts/scripttest"
)

// TestScripts runs the scripts that tested the release on today's program. Every status and
// all that they check of stdout must be the same. What is said on stderr is for people, and
// may change. exceptions.txt names each further difference.
func TestScripts(t *testing.T) { eachRelease(t, checkScripts) }

func checkScripts(t *testing.T, r release) {
	text, err := os.ReadFile(r.file("exceptions.txt"))
	if err != nil {
		t.Fatal(err)
	}
	exceptions, err := parse(string(text))
	if err != nil {
		t.Fatal(err)
	}
	files, err := filepath.Glob(r.file("script/*.txtar"))
	if err != nil || len(files) == 0 {
		t.Fatal(files, err)
	}
	dir := t.TempDir()
	var changed, unchanged []string
	for i, file := range files {
		script, err := os.ReadFile(file)
		if err != nil {
			t.Fatal(err)
		}
		name := filepath.Base(file)
		text := string(script)
		for _, e := range exceptions {
			if e.script != name {
				continue
			}
			if !strings.Contains(text, e.old) {
				t.Errorf("exceptions.txt: %s has no lines\n%s", name, e.old)
			}
			text = strings.ReplaceAll(text, e.old, e.now)
		}
		files[i] = filepath.Join(dir, name)
		if today, _ := os.ReadFile("../../testdata/script/" + name); sameChecks(string(today), text) {
			unchanged = append(unchanged, files[i])
		} else {
			changed = append(changed, files[i])
		}
		if err := os.WriteFile(files[i], []byte(withoutStderr(text)), 0o600); err != nil {
			t.Fatal(err)
		}
	}
	for _, e := range exceptions {
		if !slices.Contains(files, filepath.Join(dir, e.script)) {
			t.Errorf("exceptions.txt: there is no %s", e.script)
		}
	}
	ensemble := scripttest.Start(t)
	if changed != nil {
		ensemble.Run(t, "cli", false, changed)
	}
	if unchanged != nil && !testkind.SkipsRepeated() { // 'make test' runs them, too
		ensemble.Run(t, "cli", false, unchanged)
	}
}

// sameChecks reports whether two scripts differ only in checks of stderr and in the engines that they skip.
func sameChecks(a, b string) bool {
	skip := regexp.MustCompile(`^\[apache\] skip .*\n+`)
	return withoutStderr(skip.ReplaceAllString(a, "")) == withoutStderr(skip.ReplaceAllString(b, ""))
}

// withoutStderr takes the checks of stderr out of a script, and leaves its files alone.
func withoutStderr(script string) string {
	commands, files := script, ""
	if at := regexp.MustCompile(`(?m)^-- .+ --$`).FindStringIndex(script); at != nil {
		commands, files = script[:at[0]], script[at[0]:]
	}
	return regexp.MustCompile(`(?m)^(! )?stderr .*\n`).ReplaceAllString(commands, "") + files
}

// exception is a difference between the release and today: lines of a script, and what
// holds in their place.
type exception struct{ script, old, now string }

// parse reads exceptions: a line "SCRIPT: REASON", then "- " before each old line and "+ "
// before each new one. Remarks begin with "#".
func parse(text string) ([]exception, error) {
	var all []exception
	for i, line := range strings.Split(strings.TrimSuffix(text, "\n"), "\n") {
		script, reason, heading := strings.Cut(line, ": ")
		var last *exception
		if len(all) > 0 {
			last = &all[len(all)-1]
		}
		switch old, isOld := strings.CutPrefix(line, "- "); {
		case line == "" || line[0] == '#':
		case isOld && last != nil && last.now == "":
			last.old += old + "\n"
		case strings.HasPrefix(line, "+ ") && last != nil && last.old != "":
			last.now += line[2:] + "\n"
		case heading && strings.HasSuffix(script, ".txtar") && reason != "":
			all = append(all, exception{script: script})
		default:
			return nil, fmt.Errorf("exceptions.txt:%d: want \"SCRIPT: REASON\", \"- OLD\" or \"+ NEW\"", i+1)
		}
	}
	return all, nil
}
