package shell

import (
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
)

// checkScript runs text line by line, as one string, and through Words. A nil want means that text must be rejected.
func checkScript(t *testing.T, text string, want []string) {
	t.Helper()

	status := 0
	if want == nil {
		status = exitUsage
	}

	s, ran := recordingShell(strings.NewReader(text))
	assert.Equal(t, status, s.Lines(t.Context()), "exit code of Lines for %.80q", text)
	assert.Equal(t, want, *ran, "commands run by Lines for %.80q", text)

	s, ran = recordingShell(nil)
	assert.Equal(t, status, s.Eval(t.Context(), text), "exit code of Eval(%.80q)", text)
	assert.Equal(t, want, *ran, "commands run by Eval(%.80q)", text)

	var got []string
	_, err := Words(text, func(_ int, words []string) error {
		got = append(got, strings.Join(words, "|"))
		return nil
	})
	assert.Equal(t, want == nil, err != nil, "whether Words(%.80q) fails; its error is %v", text, err)
	assert.Equal(t, want, got, "commands found by Words(%.80q)", text)
}

func TestMultiLineJSONIsOneWord(t *testing.T) {
	for _, value := range []string{
		"{\n  \"replicas\": 3\n}", "[\n8080,\n\n8081\n]", "{\"a\":\n[\"]\\\"\",\n{}]}", "[\ntrue\n]", "[\n\"get\"\n]", "{\n}",
		"[\n" + strings.Repeat("{\"a\": \"}]\"},\n", 10000) + "1]",
	} {
		checkScript(t, "set /a "+value+" "+value+"\nget /a\n", []string{"set|/a|" + value + "|" + value, "get|/a"})
	}
}

func TestInvalidMultiLineJSONRunsNothing(t *testing.T) {
	for _, value := range []string{
		"{\n replicas: 3\n}", "[\n1,\n]", "[\n1,", "[\n1,\nget /a", "{\n}}", "{\n# note\n\"a\": 1}", "{\n'a': 1\n}", "[\n\"a\nb\"]",
		"[\n" + strings.Repeat("1,\n", 2*maxCheckedJSONLines) + "get /a",
	} {
		checkScript(t, "set /a "+value+"\n", nil)
	}
}

func TestOpenBracketBeforeACommandIsAnOrdinaryValue(t *testing.T) {
	for _, value := range []string{"{", "[", "[1,", "[[", "[x", "[t"} {
		for _, gap := range []string{"\n", "\r\n", "\n\n# note\n"} {
			checkScript(t, "set /a "+value+gap, []string{"set|/a|" + value})
			checkScript(t, "set /a "+value+gap+"set /b {", []string{"set|/a|" + value, "set|/b|{"})
		}
	}
	for _, line := range []string{"get /a | grep {", "!echo [", "set /a '{'", "grep [ /a", "{"} {
		assert.True(t, new(statement).add(line), "%q must not continue on the next line", line)
	}
}

func TestQuotedCommandOrFlagDoesNotContinueJSON(t *testing.T) {
	s := &Shell{FindCommand: func(words []string) ([]int, bool) { return []int{0}, words[0] == "get" }}
	for line, want := range map[string]bool{"'get' /a": true, `"get" /a`: true, "--help": true, `"get"`: false, "'get': 1": false, "-1": false} {
		assert.Equal(t, want, s.startsCommand(line), "startsCommand(%q)", line)
	}
}

func TestQuotedCommandWithPathEndsOpenBracket(t *testing.T) {
	for _, name := range []string{`"get"`, "'get'"} {
		checkScript(t, "set /a [\n"+name+" /a\n", []string{"set|/a|[", "get|/a"})
		checkScript(t, "set /a [\n"+name+" // note\n]\n", nil)
	}
}

func TestInvalidJSONIsReportedWithItsPosition(t *testing.T) {
	for value, want := range map[string]string{
		`{"a": 1,}`:        "column 16: the value is not valid JSON",
		`{ "ä": True }`:    "column 15: the value is not valid JSON",
		`{'a': 1}`:         "column 9: the value is not valid JSON",
		`{“a”: 1}`:         "column 9: the value is not valid JSON",
		`[1, "a",]`:        "column 16: the value is not valid JSON",
		`{"a":1}}`:         "column 15: the value is not valid JSON",
		"{\n\"a\": 1,\n }": "not valid JSON: line 3, column 2",
		`[x] a"b"`:         "quotes and backslashes inside a word are ambiguous",
	} {
		_, err := parse("set /a " + value)
		assert.ErrorContains(t, err, want, "parsing the value %s", value)
	}
}

func TestJSONErrorDoesNotSuggestStoringTheTypo(t *testing.T) {
	_, err := parse(`set /a {"a":2,}`)
	assert.Regexp(t, "correct it, or quote a value that is not JSON$", err, "error for a trailing comma")
}
