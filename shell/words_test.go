package shell

import (
	"context"
	"errors"
	"fmt"
	"io"
	"runtime"
	"slices"
	"strconv"
	"strings"
	"testing"
)

func TestSplit(t *testing.T) {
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
		if err != nil || !slices.Equal(got, k.want) {
			t.Errorf("%q: %q %v, want %q", k.line, got, err, k.want)
		}
	}
}

func TestSplitFails(t *testing.T) {
	for line, column := range map[string]int{`a 'b`: 3, `"`: 1, `a b\`: 4, `'it''s`: 5} {
		got, err := Split(line)
		bad, ok := errors.AsType[*SyntaxError](err)
		if !ok || bad.Column != column {
			t.Errorf("%q: %q %v, want column %d", line, got, err, column)
		}
	}
}

func FuzzQuote(f *testing.F) {
	for _, w := range []string{"", "a", "a b", "it's", `"`, `\`, "#", "\n", "'\"\\$`", "ä"} {
		f.Add(w, "x")
	}
	f.Fuzz(func(t *testing.T, a, b string) {
		words := []string{a, b, a}
		got, err := Split(Quote(words))
		if err != nil || !slices.Equal(got, words) {
			t.Fatalf("%q: %q %v", words, got, err)
		}
		if commands, err := parse(Quote(words)); err != nil || len(commands) != 1 || !slices.Equal(commands[0].words, words) {
			t.Fatalf("%q in the shell: %+v %v", words, commands, err)
		}
	})
}

func FuzzSplit(f *testing.F) {
	f.Add(`a 'b' "c" \d #e`)
	f.Fuzz(func(t *testing.T, line string) {
		words, err := Split(line)
		if err != nil {
			return
		}
		again, err := Split(Quote(words))
		if err != nil || !slices.Equal(again, words) {
			t.Fatalf("%q: %q, then %q %v", line, words, again, err)
		}
	})
}

func TestKeys(t *testing.T) {
	for _, c := range []struct {
		in   []string
		want []string
	}{
		{[]string{"ls /a\rpwd\r"}, []string{"ls /a", "\r", "pwd", "\r"}},
		{[]string{"one\ntwo"}, []string{"one", "\r", "two"}},
		{[]string{"l\t\t"}, []string{"l", "\t", "\t"}},
		{[]string{"\x1b[A\x1b[1;5Dx"}, []string{"\x1b[A", "\x1b[1;5D", "x"}},
		{[]string{"\x1bOA\x1bba\x1bf"}, []string{keyUp, "\x1b[1;5D", "a", "\x1b[1;5C"}}, // Alt-b, Alt-f
		{[]string{"a\x1bxb\x1b[1;9Hc"}, []string{"a", "b", "c"}},                        // an unknown escape is no text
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
			for key := k.next(false); key != nil; key = k.next(false) {
				got = append(got, string(key))
			}
		}
		for key := k.next(true); key != nil; key = k.next(true) { // nothing more came
			got = append(got, string(key))
		}
		if !slices.Equal(got, c.want) {
			t.Errorf("%q: %q, want %q", c.in, got, c.want)
		}
	}
}

// TestValueIsStoredAsTyped types values without quotes around them.
func TestValueIsStoredAsTyped(t *testing.T) {
	for _, value := range []string{
		`{"a":1}`, `{"a": "b c", "d": [1, 2]}`, `["it's","\"x\"",{"y":null}]`, `{ "a": "C:\\temp;" }`, `{}`, `[1,2]`, `{a:b}`, "{\n \"a\": 1\n}",
		`C:\temp\new`, `C:\Users\x.txt`, `\\server\share`, `^\d+\.\d+$`, `a\nb`, `C:\temp\new;x`,
		`http://h/?a=1&b=2`, `http://h/#top`, `a;b`, `a>b`, `a|b`, `$x`, `$(x)`, "`x`", `*`, `~`, `!x`, `a=b`, `-`, `>=3`, `<x>`, `a#b`, `%41`, `ä`, `<<`, `<<<x`,
	} {
		for _, end := range []string{"", " ", " ; get /p", "\nget /p"} {
			commands, err := parse("set /p " + value + end)
			if err != nil || !slices.Equal(commands[0].words, []string{"set", "/p", value}) {
				t.Errorf("%s%q: %+v %v", value, end, commands, err)
			}
		}
	}
}

// TestAmbiguousValueIsRefused names the text to type for each value that sh would change and
// that may be meant as it stands.
func TestAmbiguousValueIsRefused(t *testing.T) {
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
		commands, err := parse("set /p " + value)
		if err == nil || !strings.HasSuffix(err.Error(), ": type "+form) {
			t.Errorf("%s: %+v %v, want %s", value, commands, err, form)
		}
		for typed := range strings.SplitSeq(form, " or ") {
			if commands, err := parse("set /p " + typed); err != nil || len(commands[0].words) != 3 {
				t.Errorf("%s: %+v %v", typed, commands, err)
			}
		}
	}
}

// TestQuotesThatCanOnlyQuote has lines that mean the same in every shell.
func TestQuotesThatCanOnlyQuote(t *testing.T) {
	for line, want := range map[string]string{
		`get /one/'x y'`: "/one/x y", `get /one/"x y"/z`: "/one/x y/z", `get "/x y"/z`: "/x y/z", `get /a\ b`: "/a b", `ls --output="json"`: "--output=json",
		`ls -o'json'`: "-ojson", `say 'it'\''s'`: "it's", `say it\'s`: "it's", `say 'a'"b"`: "ab", `say {\"a\":1}`: `{"a":1}`, `say C:\\temp`: `C:\temp`,
		`say "C:\temp"`: `C:\temp`, `say $'a\nb\x41\u00e4\101\''`: "a\nbAäA'", `say \#fff`: "#fff", `say \;`: ";", `say 'x';`: "x", `say '{"a":1}'`: `{"a":1}`,
	} {
		commands, err := parse(line)
		if err != nil || len(commands) != 1 || len(commands[0].words) != 2 || commands[0].words[1] != want {
			t.Errorf("%s: %+v %v, want %q", line, commands, err, want)
		}
	}
}

// FuzzValue types values that need no quotes in this shell: what arrives is what was typed.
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
		// Only quotes that can have no other meaning, and backslashes that are needed, disappear.
		if !strings.ContainsAny(value, `'"\`) {
			t.Fatalf("%q is stored as %q", value, commands[0].words[2])
		}
		if sh, err := Split(value); err != nil || !slices.Equal(sh, commands[0].words[2:]) {
			t.Fatalf("%q is stored as %q, and sh reads %q %v", value, commands[0].words[2], sh, err)
		}
	})
}

// TestRedirection notes what each part of a line gets: the words of a command, what it
// reads, and the line of the system's shell.
func TestRedirection(t *testing.T) {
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
			continue // there the shell writes the file itself
		}
		var got []string
		s := &Shell{Err: io.Discard}
		s.Redirect = func(_ context.Context, words []string, in io.Reader, out io.Writer) int {
			text := strings.Join(words, "|")
			if in != nil {
				b, err := io.ReadAll(in)
				text += " from " + string(b)
				if err != nil {
					t.Error(err)
				}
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
			if err != nil {
				t.Error(err)
			}
			got = append(got, string(b)+" to "+line)
			return 0
		}
		if s.Eval(t.Context(), line); strings.Join(got, ", ") != want {
			t.Errorf("%q: %q, want %q", line, got, want)
		}
	}
	if line := Quote([]string{"set", "/a", ">", "$?"}); line != "set /a '>' '$?'" {
		t.Error(line)
	}
}

// TestStatusOfAPipe is that of the last part that failed. A reader that closes the pipe early is no
// failure.
func TestStatusOfAPipe(t *testing.T) {
	for _, k := range []struct{ command, system, want int }{{0, 0, 0}, {66, 0, 66}, {66, 2, 2}, {0, 1, 1}, {exitBrokenPipe, 0, 0}} {
		s := &Shell{
			Redirect: func(context.Context, []string, io.Reader, io.Writer) int { return k.command },
			System:   func(context.Context, string, io.Reader) int { return k.system },
		}
		if got := s.Eval(t.Context(), "get /a | jq ."); got != k.want {
			t.Errorf("%+v: %d", k, got)
		}
	}
}

// TestCommandsOfALine notes what runs: commands that fail have the status in their name.
func TestCommandsOfALine(t *testing.T) {
	for line, want := range map[string]string{
		"a; b": "a b", "a ; b": "a b", "a;b": "a;b", "a\nb\n\nc": "a b c", "1; b": "1 b", "1 && b": "1", "a && b": "a b", "1 || b": "1 b", "a || b && c": "a c",
		"a ;": "a", "a;": "a", "a # b; c": "a", "a & b": "&a b", "a &": "&a", "say '&'": "say", "; a": "", "a ; ; b": "", "a &&": "", "a; b > c": "", "&": "",
	} {
		var ran []string
		s := &Shell{Err: io.Discard}
		s.Run = func(_ context.Context, words []string) int {
			ran = append(ran, words[0])
			status, _ := strconv.Atoi(words[0]) // 0 where it is no number
			return status
		}
		s.Start = func(_ context.Context, words []string) int {
			ran = append(ran, "&"+words[0])
			return 0
		}
		s.Eval(t.Context(), line)
		if got := strings.Join(ran, " "); got != want {
			t.Errorf("%q: %q, want %q", line, got, want)
		}
	}
}

// Completion skips the parser for literal words, so the parser must agree that they need no quoting.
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
