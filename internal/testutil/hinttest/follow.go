package hinttest

import (
	"cmp"
	"fmt"
	"os/exec"
	"regexp"
	"runtime"
	"strconv"
	"strings"
	"testing"

	"github.com/zooctl/zooctl/internal/text/hints"
)

// Step is one command from a hint that zooctl printed.
type Step struct {
	Line             string            // the shell command; empty if the hint has none
	Values           map[string]string // printed values of the {name} placeholders outside commands
	userPlaceholders []string          // uppercase placeholders, such as FILE, that the user must fill in
}

// Find extracts a step of a hint from output. step is the name of the hint's constant, such as
// "outcome.removeTree". The suffix ":2" selects the hint's second command.
func Find(step, output string) (Step, error) {
	pkg, _, _ := strings.Cut(step, ".")
	byName, err := declaredHints(pkg)
	if err != nil {
		return Step{}, err
	}

	name, number, _ := strings.Cut(step, ":")
	hint, ok := byName[name]
	command, err := strconv.Atoi(cmp.Or(number, "1"))
	if !ok || err != nil || command < 1 || command > stepCount(hint) {
		return Step{}, fmt.Errorf("unknown hint step %s: no such hints.Hint constant or command number", step)
	}
	return find(hint, command, output)
}

// stepCount is the number of commands of a hint, or 1 if it has none.
func stepCount(h hints.Hint) int { return max(strings.Count(string(h), "`")/2, 1) }

// uppercaseWord matches an uppercase word. It includes an adjacent $ or -, so that variables, flags and names such as
// UTF-8 can be told from placeholders.
var uppercaseWord = regexp.MustCompile(`[-$]?\b[A-Z][A-Z_]*\b-?`)

func find(hint hints.Hint, command int, output string) (Step, error) {
	step := Step{Values: map[string]string{}}
	for _, part := range hint.Parts() {
		for _, word := range uppercaseWord.FindAllString(part.Text, -1) {
			if part.Command == command && !strings.ContainsAny(word, "$-") {
				step.userPlaceholders = append(step.userPlaceholders, word)
			}
		}
	}

	marks := []string{"'"}
	if strings.Count(string(hint), "`") == 2 && strings.HasPrefix(string(hint), "`") && strings.HasSuffix(string(hint), "`") {
		marks = append(marks, "") // hints.Hint.Line prints a lone command without quotes
	}
	for _, mark := range marks {
		printed := hintRegexp(hint, command, mark)
		match := printed.FindStringSubmatch(output)
		if match == nil {
			continue
		}

		for i, name := range printed.SubexpNames() {
			step.Values[name] = match[i]
		}
		step.Line = step.Values["_line"]
		delete(step.Values, "_line")
		delete(step.Values, "")
		return step, nil
	}
	return Step{}, fmt.Errorf("the hint %q was not printed in:\n%s", hint, output)
}

// hintRegexp returns a regular expression that matches the printed hint. It captures the given command and
// the values outside commands.
func hintRegexp(hint hints.Hint, command int, mark string) *regexp.Regexp {
	var text strings.Builder
	currentCommand := 0
	for _, part := range hint.Parts() {
		if part.Command != currentCommand {
			switch command {
			case part.Command:
				text.WriteString(mark + "(?P<_line>")
			case currentCommand:
				text.WriteString(")" + mark)
			default:
				text.WriteString(mark)
			}
			currentCommand = part.Command
			if rest, ours := strings.CutPrefix(part.Text, "zooctl "); ours && currentCommand != 0 {
				text.WriteString(`zooctl (?:--[^\t\n]*? )??`) // the flags that hints.WithTargetFlags adds
				part.Text = rest
			}
		}

		switch {
		case !part.IsValue:
			text.WriteString(regexp.QuoteMeta(part.Text))
		case currentCommand == 0:
			text.WriteString(`(?P<` + part.Text + `>[^\t\n]*)`)
		default:
			text.WriteString(`(?:'[^'\n]*'|"[^"\n]*"|\\.|[^'"\\\t\n])+`)
		}
	}
	return regexp.MustCompile(text.String())
}

// FillPlaceholders returns the command with its uppercase placeholders replaced. Each of words has the form
// FILE=backup.yaml.
func (s Step) FillPlaceholders(words ...string) (string, error) {
	given := map[string]string{}
	for _, word := range words {
		name, value, _ := strings.Cut(word, "=")
		given[name] = value
	}

	for _, name := range s.userPlaceholders {
		if _, ok := given[name]; !ok {
			return "", fmt.Errorf("%s: placeholder %s has no value; print the value in the hint, or pass %[2]s=VALUE", s.Line, name)
		}
	}

	return uppercaseWord.ReplaceAllStringFunc(s.Line, func(word string) string {
		if value, ok := given[word]; ok {
			return value
		}
		return word
	}), nil
}

// Shell returns the shell that runs hint commands: sh, or zsh on macOS, where users paste them into zsh.
func Shell() string {
	if _, err := exec.LookPath("zsh"); err == nil && runtime.GOOS == "darwin" {
		return "zsh"
	}
	return "sh"
}

// Follow finds a step in output with [Find], runs its command in [Shell], and returns the command's output.
// Any error fails the test. words are passed to [Step.FillPlaceholders].
func Follow(t testing.TB, step, output string, words ...string) string {
	t.Helper()
	found, err := Find(step, strings.ReplaceAll(output, " \r\n", " ")) // zooctl wraps messages on a terminal
	if err != nil {
		t.Fatal(err)
	}
	line, err := found.FillPlaceholders(words...)
	if err != nil {
		t.Fatal(err)
	}

	if runtime.GOOS == "windows" {
		t.Skip("needs Unix: hints are quoted for sh")
	}
	sh := exec.CommandContext(t.Context(), Shell(), "-c", line)
	sh.Env = append(sh.Environ(), "ZOOCTL_SERVERS=,") // invalid, so that a command that selects no ensemble fails
	commandOutput, err := sh.CombinedOutput()
	if err != nil {
		t.Fatalf("%s: %v\n%s", line, err, commandOutput)
	}
	return string(commandOutput)
}

// Values is like [Follow] for a hint without a command. It returns the printed value of each placeholder.
func Values(t testing.TB, step, output string) map[string]string {
	t.Helper()
	found, err := Find(step, output)
	if err != nil || found.Line != "" {
		t.Fatalf("%s %s: %v", step, found.Line, err)
	}
	return found.Values
}
