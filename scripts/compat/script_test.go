package compat

import (
	"archive/tar"
	"errors"
	"fmt"
	"io"
	"maps"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/zooctl/zooctl/internal/testkind"
	"github.com/zooctl/zooctl/scripts/scripttest"
)

// TestScripts runs the scripts that tested each release on today's program. Every status and
// all that they check of stdout must be the same. What is said on stderr is for people, and
// may change. exceptions.txt names each further difference. A script that makes the same checks
// as another runs once.
func TestScripts(t *testing.T) {
	all := releases(t)
	needHistory(t)
	t.Parallel()
	covered := make(map[string]bool)
	if testkind.SkipsRepeated() { // 'make test' runs today's scripts
		files, err := filepath.Glob(root + "/testdata/script/*.txtar")
		if err != nil {
			t.Fatal(err)
		}
		for _, file := range files {
			covered[checksOf(readFile(t, file))] = true
		}
	}
	ensemble := scripttest.Start(t)
	for _, r := range slices.Backward(all) {
		t.Run(string(r), func(t *testing.T) {
			dir := t.TempDir()
			var files []string
			scripts := releasedScripts(t, r)
			for _, name := range slices.Sorted(maps.Keys(scripts)) {
				if checks := checksOf(scripts[name]); !covered[checks] {
					covered[checks] = true
					files = append(files, writeFile(t, filepath.Join(dir, name), withoutStderr(scripts[name])))
				}
			}
			t.Logf("%d of %d scripts make checks of their own", len(files), len(scripts))
			if files != nil {
				ensemble.Run(t, "cli", false, files)
			}
		})
	}
}

// releasedScripts returns the scripts of a release by name, with its exceptions applied.
func releasedScripts(t *testing.T, r release) map[string]string {
	t.Helper()
	scripts := make(map[string]string)
	archive := tar.NewReader(strings.NewReader(output(t, root, "git", "archive", string(r)+":testdata/script")))
	for {
		file, err := archive.Next()
		if errors.Is(err, io.EOF) {
			break
		}
		if err != nil {
			t.Fatal(err)
		}
		text, err := io.ReadAll(archive)
		if err != nil {
			t.Fatal(err)
		}
		if strings.HasSuffix(file.Name, ".txtar") {
			scripts[file.Name] = string(text)
		}
	}
	exceptions, err := parseExceptions(readFile(t, r.file("exceptions.txt")))
	if err != nil || len(scripts) == 0 {
		t.Fatal(len(scripts), "scripts;", err)
	}
	for _, e := range exceptions {
		if !strings.Contains(scripts[e.script], e.old) {
			t.Fatalf("exceptions.txt: %s has no lines\n%s", e.script, e.old)
		}
		scripts[e.script] = strings.ReplaceAll(scripts[e.script], e.old, e.now)
	}
	return scripts
}

var (
	firstFile   = regexp.MustCompile(`(?m)^-- .+ --$`)
	stderrCheck = regexp.MustCompile(`(?m)^(! )?stderr .*\n`)
	noCheck     = regexp.MustCompile(`(?m)^(#.*|\[apache\] skip .*)?\n`)
)

// checksOf returns a script without what makes no difference here: checks of stderr, comments, and whether it
// skips Apache ZooKeeper.
func checksOf(script string) string { return withoutCommands(withoutStderr(script), noCheck) }

// withoutStderr takes the checks of stderr out of a script.
func withoutStderr(script string) string { return withoutCommands(script, stderrCheck) }

// withoutCommands takes lines out of a script, and leaves its files alone.
func withoutCommands(script string, lines *regexp.Regexp) string {
	end := len(script)
	if at := firstFile.FindStringIndex(script); at != nil {
		end = at[0]
	}
	return lines.ReplaceAllString(script[:end], "") + script[end:]
}

// exception is a difference between the release and today: lines of a script, and what
// holds in their place.
type exception struct{ script, old, now string }

// parseExceptions reads exceptions: a line "SCRIPT: REASON", then "- " before each old line and "+ "
// before each new one. Remarks begin with "#".
func parseExceptions(text string) ([]exception, error) {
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
