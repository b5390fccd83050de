package shell

import (
	"context"
	"fmt"
	"io"
	"regexp"
	"runtime"
	"strconv"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/zooctl/zooctl/internal/testutil/must"
)

func TestSplitBreaksCommandLineIntoWords(t *testing.T) {
	for _, k := range []struct {
		line string
		want []string
	}{
		{"", nil},
		{"   \t", nil},
		{"ls /app", []string{"ls", "/app"}},
		{"  ls\t/app  ", []string{"ls", "/app"}},
		{`a 'b c' d`, []string{"a", "b c", "d"}},
		{`a "b c" d`, []string{"a", "b c", "d"}},
		{`a'b c'd`, []string{"ab cd"}},
		{`a\ b`, []string{"a b"}},
		{`''`, []string{""}},
		{`a "" b`, []string{"a", "", "b"}},
		{`"\"\\\$\n"`, []string{`"\$\n`}},
		{`'\n'`, []string{`\n`}},
		{"ls # comment", []string{"ls"}},
		{"# comment", nil},
		{"a#b", []string{"a#b"}},
		{"create /ä 'ö'", []string{"create", "/ä", "ö"}},
	} {
		got, err := Split(k.line)
		assert.NoError(t, err, "Split(%q)", k.line)
		assert.Equal(t, k.want, got, "Split(%q)", k.line)
	}
}

func TestSplitReportsTheErrorColumn(t *testing.T) {
	for line, column := range map[string]int{`a 'b`: 3, `"`: 1, `a b\`: 4, `'it''s`: 5} {
		_, err := Split(line)
		var bad *SyntaxError
		require.ErrorAs(t, err, &bad, "Split(%q)", line)
		assert.Equal(t, column, bad.Column, "error column of Split(%q)", line)
	}
}

func FuzzQuote(f *testing.F) {
	for _, w := range []string{"", "a", "a b", "it's", `"`, `\`, "#", "\n", "'\"\\$`", "ä"} {
		f.Add(w, "x")
	}
	f.Fuzz(func(t *testing.T, a, b string) {
		words := []string{a, b, a}
		line := Quote(words)
		assert.Equal(t, words, must.Get(Split(line))(t), "Split(%q)", line)
		commands := must.Get(parse(line))(t)
		require.Len(t, commands, 1, "parse(%q)", line)
		assert.Equal(t, words, commands[0].words, "parse(%q)", line)
	})
}

func FuzzSplit(f *testing.F) {
	f.Add(`a 'b' "c" \d #e`)
	f.Fuzz(func(t *testing.T, line string) {
		words, err := Split(line)
		if err != nil {
			return
		}
		assert.Equal(t, words, must.Get(Split(Quote(words)))(t), "words of %q after quoting and splitting again", line)
	})
}

func TestKeyDecoderSplitsInputIntoTextAndControlKeys(t *testing.T) {
	for _, c := range []struct {
		in   []string
		want []string
	}{
		{[]string{"ls /a\rpwd\r"}, []string{"ls /a", "\r", "pwd", "\r"}},
		{[]string{"one\ntwo"}, []string{"one", "\r", "two"}},
		{[]string{"l\t\t"}, []string{"l", "\t", "\t"}},
		{[]string{"\x1b[A\x1b[1;5Dx"}, []string{"\x1b[A", "\x1b[1;5D", "x"}},
		{[]string{"\x1bOA\x1bba\x1bf"}, []string{keyUp, "\x1b[1;5D", "a", "\x1b[1;5C"}}, // Alt-b, Alt-f
		{[]string{"a\x1bxb\x1b[1;9Hc"}, []string{"a", "b", "c"}},                        // unknown escape sequences are dropped
		{[]string{"\x1b"}, []string{"\x1b"}},
		{[]string{"\x1b", "[", "A"}, []string{"\x1b[A"}},
		{[]string{"a\x1b[20", "0~b\x1b[201", "~"}, []string{"a", pasteBegin + "b"}},
		{[]string{"\x1b[["}, nil},
		{[]string{"\x1b[200~a b\rc\x1b[201~"}, []string{pasteBegin + "a b\rc"}},
		{[]string{"\xc3", "\xa4x"}, []string{"äx"}},
		{[]string{"\x03\x04\x7f"}, []string{"\x03", "\x04", "\x7f"}},
	} {
		var k keyDecoder
		var got []string
		for _, in := range c.in {
			k.add([]byte(in))
			for key := k.next(); key != nil; key = k.next() {
				got = append(got, string(key))
			}
		}

		k.pause()
		for key := k.next(); key != nil; key = k.next() {
			got = append(got, string(key))
		}
		assert.Equal(t, c.want, got, "keys decoded from %q", c.in)
	}
}

func TestParseKeepsSpecialCharactersInUnquotedValues(t *testing.T) {
	for _, value := range []string{
		`{"a":1}`, `{"a": "b c", "d": [1, 2]}`, `["it's","\"x\"",{"y":null}]`, `{ "a": "C:\\temp;" }`, `{}`, `[1,2]`, `{a:b}`, "{\n \"a\": 1\n}",
		`C:\temp\new`, `C:\Users\x.txt`, `\\server\share`, `^\d+\.\d+$`, `a\nb`, `C:\temp\new;x`,
		`http://h/?a=1&b=2`, `http://h/#top`, `a;b`, `a>b`, `a|b`, `$x`, `$(x)`, "`x`", `*`, `~`, `!x`, `a=b`, `-`, `>=3`, `<x>`, `a#b`, `%41`, `ä`, `<<`, `<<<x`,
	} {
		for _, end := range []string{"", " ", " ; get /p", "\nget /p"} {
			commands, err := parse("set /p " + value + end)
			require.NoError(t, err, "parsing the value %q", value+end)
			assert.Equal(t, []string{"set", "/p", value}, commands[0].words, "words when %q follows the value", end)
		}
	}
}

// For example, in key="value" the user may or may not want to store the quotes. The error must show how to type each
// alternative.
func TestParseRejectsQuotesThatCouldBeSyntaxOrLiteralText(t *testing.T) {
	for value, form := range map[string]string{
		`it's John's`:       `'it'\''s John'\''s' or 'its Johns'`,
		`it's`:              `'it'\''s'`,
		`key="value"`:       `'key="value"' or key=value`,
		`"a","b"`:           `'"a","b"' or a,b`,
		`{a:"b"}`:           `'{a:"b"}' or {a:b}`,
		`{"a":1}x`:          `'{"a":1}x' or {a:1}x`,
		`C:\Program\ Files`: `'C:\Program\ Files' or 'C:Program Files'`,
		`\\server`:          `'\\server' or '\server'`,
		`a\$b`:              `'a\$b' or a$b`,
		`C:\`:               `'C:\'`,
		`#fff`:              `'#fff'`,
		`jdbc:x;y=1;`:       `'jdbc:x;y=1;' or jdbc:x;y=1`,
		`C:\a;`:             `'C:\a;' or 'C:\a'`,
	} {
		_, err := parse("set /p " + value)
		require.Error(t, err, "parsing the value %s", value)
		assert.Regexp(t, regexp.QuoteMeta(": type "+form)+"$", err.Error(), "error for the value %s", value)
		for typed := range strings.SplitSeq(form, " or ") {
			commands, err := parse("set /p " + typed)
			require.NoError(t, err, "parsing the suggestion %s", typed)
			assert.Len(t, commands[0].words, 3, "words with the suggestion %s", typed)
		}
	}
}

func TestParseRemovesQuotesAndBackslashEscapesLikeBash(t *testing.T) {
	for line, want := range map[string]string{
		`get /one/'x y'`: "/one/x y", `get /one/"x y"/z`: "/one/x y/z", `get "/x y"/z`: "/x y/z", `get /a\ b`: "/a b", `ls --output="json"`: "--output=json",
		`ls -o'json'`: "-ojson", `say 'it'\''s'`: "it's", `say it\'s`: "it's", `say 'a'"b"`: "ab", `say {\"a\":1}`: `{"a":1}`, `say C:\\temp`: `C:\temp`,
		`say "C:\temp"`: `C:\temp`, `say $'a\nb\x41\u00e4\101\''`: "a\nbAäA'", `say \#fff`: "#fff", `say \;`: ";", `say 'x';`: "x", `say '{"a":1}'`: `{"a":1}`,
	} {
		commands, err := parse(line)
		require.NoError(t, err, "parse(%q)", line)
		require.Len(t, commands, 1, "parse(%q)", line)
		assert.Equal(t, []string{want}, commands[0].words[1:], "arguments of %q", line)
	}
}

// FuzzValue parses "set /p VALUE" for values that do not start with a quote. The parser must either keep the value as
// typed or remove its quotes and backslashes as sh would.
func FuzzValue(f *testing.F) {
	for _, v := range []string{`{"a":1}`, `C:\temp`, "a&b;c", "<<EOF", "#", ";;", "[[\"", "{"} {
		f.Add(v)
	}
	f.Fuzz(func(t *testing.T, value string) {
		if strings.ContainsAny(value, " \t\r\n") || value == "" || value[0] == '\'' || value[0] == '"' || strings.HasPrefix(value, "$'") {
			return
		}
		commands, err := parse("set /p " + value)
		if err != nil || len(commands) != 1 || len(commands[0].words) != 3 || commands[0].words[2] == value {
			return
		}
		assert.True(t, strings.ContainsAny(value, `'"\`), "%q has no quoting, but was parsed as %q", value, commands[0].words[2])
		assert.Equal(t, must.Get(Split(value))(t), commands[0].words[2:], "%q must be parsed as in sh", value)
	})
}

// Each case maps a command line to a description of what must run. For example, "ls|/ to wc -l" means that the output
// of "ls /" is piped to "wc -l". Text after "from" is the command's stdin.
func TestEvalPassesPipesAndOutputRedirectionsToSystemShell(t *testing.T) {
	for line, want := range map[string]string{
		"get /a > file": "get|/a to cat > file", "ls / | wc -l": "ls|/ to wc -l", "get /a >> 'a b' 2>&1": "get|/a to cat >> 'a b' 2>&1",
		"ls / | grep 'a; b' | wc -l; pwd": "ls|/ to grep 'a; b' | wc -l, pwd", "get /a | a\\$b && pwd": "get|/a to a\\$b, pwd",
		"!for i in 1 2; do echo $i; done": "for i in 1 2; do echo $i; done", "pwd; !ls | wc": "pwd, ls | wc",
		"set /a - <<EOF\nx y\n'\nEOF\npwd": "set|/a|- from x y\n'\n, pwd", "set /a - <<'E';\nE\npwd": "set|/a|- from , pwd",
		"set /a '>'": "set|/a|>", `set /a "|"`: "set|/a||", `set /a \>`: "set|/a|>", "set /a 'x > y'": "set|/a|x > y",
		"wait / --children >=3": "wait|/|--children|>=3", "set /a a>b": "set|/a|a>b", "set /a !x": "set|/a|!x", "set /a '$?' a$?": "set|/a|$?|a$?",
		"get /a >": "", "ls / |": "", "!": "", "> file": "", "set /a - < file": "", "set /a - <<EOF\nx": "", "ls | less &": "", "ls &": "",
		"fail 7; say $?; say $?": "fail|7, say|7, say|0",
	} {
		if runtime.GOOS == "windows" && strings.Contains(want, " to cat >") {
			continue // on Windows, the shell writes the file itself
		}

		var got []string
		s := &Shell{Err: io.Discard}
		s.Redirect = func(_ context.Context, words []string, in io.Reader, out io.Writer) int {
			text := strings.Join(words, "|")
			if in != nil {
				b, err := io.ReadAll(in)
				text += " from " + string(b)
				assert.NoError(t, err, "reading the here-document")
			}
			if out != nil {
				fmt.Fprint(out, text)
				return 0
			}
			got = append(got, text)
			if words[0] == "fail" {
				return 7
			}
			return 0
		}
		s.Run = func(ctx context.Context, words []string) int { return s.Redirect(ctx, words, nil, nil) }
		s.System = func(_ context.Context, line string, in io.Reader) int {
			if in == nil {
				got = append(got, strings.TrimPrefix(line, "(exit 0)\n"))
				return 0
			}
			b, err := io.ReadAll(in)
			assert.NoError(t, err, "reading the pipe")
			got = append(got, string(b)+" to "+line)
			return 0
		}

		s.Eval(t.Context(), line)
		assert.Equal(t, want, strings.Join(got, ", "), "commands run by %q", line)
	}

	assert.Equal(t, "set /a '>' '$?'", Quote([]string{"set", "/a", ">", "$?"}), "quoted operators")
}

// TestPipelineReturnsExitCodeOfLastFailedStage checks that a pipeline returns the exit code of its last failed stage. A
// broken pipe is not a failure.
func TestPipelineReturnsExitCodeOfLastFailedStage(t *testing.T) {
	for _, k := range []struct{ command, system, want int }{{0, 0, 0}, {66, 0, 66}, {66, 2, 2}, {0, 1, 1}, {exitBrokenPipe, 0, 0}} {
		s := &Shell{
			Redirect: func(context.Context, []string, io.Reader, io.Writer) int { return k.command },
			System:   func(context.Context, string, io.Reader) int { return k.system },
		}
		assert.Equal(t, k.want, s.Eval(t.Context(), "get /a | jq ."), "exit code after the stages exit with %d and %d", k.command, k.system)
	}
}

// The commands in this test are fakes. A command whose name is a number exits with that code, and all others succeed.
func TestEvalRunsCommandsJoinedByShellOperators(t *testing.T) {
	for line, want := range map[string]string{
		"a; b": "a b", "a ; b": "a b", "a;b": "a;b", "a\nb\n\nc": "a b c", "1; b": "1 b", "1 && b": "1", "a && b": "a b", "1 || b": "1 b", "a || b && c": "a c",
		"a ;": "a", "a;": "a", "a # b; c": "a", "a & b": "&a b", "a &": "&a", "say '&'": "say", "; a": "", "a ; ; b": "", "a &&": "", "a; b > c": "", "&": "",
	} {
		var ran []string
		s := &Shell{Err: io.Discard}
		s.Run = func(_ context.Context, words []string) int {
			ran = append(ran, words[0])
			status, _ := strconv.Atoi(words[0]) // a command with a non-numeric name exits with 0
			return status
		}
		s.Start = func(_ context.Context, words []string) int {
			ran = append(ran, "&"+words[0])
			return 0
		}

		s.Eval(t.Context(), line)
		assert.Equal(t, want, strings.Join(ran, " "), "commands run by %q", line)
	}
}

// Tab completion inserts a word without quotes if isLiteral accepts it, so the parser must read every such word
// unchanged.
func FuzzLiteralWordsNeedNoQuoting(f *testing.F) {
	for _, word := range []string{"", "/app/node-01", "./_a.b", "host:2181", "größe", "--", "a\u00a0b", "\xff"} {
		f.Add(word)
	}
	f.Fuzz(func(t *testing.T, stem string) {
		for c := range rune(128) {
			for _, word := range []string{stem + string(c), string(c) + stem} {
				if isLiteral(word) && (!parsesAs(word, word) || !parsesAs(word+"/x", word+"/x")) {
					t.Errorf("%q is treated as literal, but the parser reads it differently", word)
				}
			}
		}
	})
}
