package shell

import (
	"context"
	"math/rand/v2"
	"slices"
	"strings"
	"sync/atomic"
	"testing"
	"time"
	"unicode"

	"github.com/c-bata/go-prompt"
	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/zooctl/zooctl/internal/completion"
	"github.com/zooctl/zooctl/internal/testutil/testkind"
	"github.com/zooctl/zooctl/internal/testutil/testwait"
)

// document returns a go-prompt Document that contains the given text, with the cursor at the end.
func document(line string) prompt.Document {
	b := prompt.NewBuffer()
	b.InsertText(line, false, true)
	return *b.Document()
}

// The test types "ab" and "abc" while the completion request for "a" is blocked. When that request returns, the
// completer must skip "ab" and request completions for "abc".
func TestCompletionRequestsNeverOverlap(t *testing.T) {
	begun, end, woken := make(chan string, 8), make(chan struct{}), make(chan struct{}, 8)
	var asking, most atomic.Int32
	c := newCompleter(t.Context(), func(ctx context.Context, words []string) []Suggestion {
		most.Store(max(most.Load(), asking.Add(1)))
		defer asking.Add(-1)
		begun <- words[len(words)-1]
		<-end
		return []Suggestion{{Text: words[len(words)-1] + "!"}}
	}, func() { woken <- struct{}{} })
	defer c.close()

	require.Nil(t, c.suggest(document("a")), "suggestions while the request is blocked")
	require.Equal(t, "a", <-begun, "first request")
	for _, line := range []string{"ab", "abc"} {
		require.Nil(t, c.suggest(document(line)), "suggestions for %q while the first request is blocked", line)
	}

	ctx, cancel := context.WithCancel(t.Context())
	cancel()
	assert.False(t, c.awaitIdle(ctx), "awaitIdle with a running request and a cancelled context")

	end <- struct{}{} // let the first request return
	assert.Equal(t, "abc", <-begun, "second request")
	end <- struct{}{}
	<-woken
	assert.Equal(t, []prompt.Suggest{{Text: "abc!"}}, c.suggest(document("abc")), "final suggestions")

	assert.True(t, c.awaitIdle(t.Context()), "awaitIdle after all requests have returned")
	assert.Zero(t, asking.Load(), "running requests")
	assert.EqualValues(t, 1, most.Load(), "maximum number of concurrent requests")
}

func TestCancelledCompletionCausesNoRedraw(t *testing.T) {
	began, ended := make(chan struct{}), make(chan struct{})
	c := newCompleter(t.Context(), func(ctx context.Context, words []string) []Suggestion {
		if words[0] == "slow" {
			close(began)
			Later(ctx)
			<-ctx.Done()
			close(ended)
		}
		return []Suggestion{{Text: words[0]}}
	}, func() { t.Error("the cancelled request caused a redraw, want none") })
	defer c.close()

	c.suggest(document("slow"))
	assert.True(t, c.isPending("slow"), "the request is pending")

	<-began                  // a request that is cancelled before it starts would never run
	c.suggest(document("#")) // typing a comment cancels the pending request without starting another
	<-ended
}

func TestOldCompletionsStayVisibleUntilNewOnesArrive(t *testing.T) {
	answers, woken := make(chan string), make(chan struct{}, 8)
	c := newCompleter(t.Context(), func(ctx context.Context, words []string) []Suggestion {
		Later(ctx)
		return []Suggestion{{Text: words[0] + <-answers}}
	}, func() { woken <- struct{}{} })
	defer c.close()
	shows := func(doc prompt.Document, want string) {
		t.Helper()
		require.Equal(t, []prompt.Suggest{{Text: want}}, c.suggest(doc), "visible suggestions")
	}

	require.Nil(t, c.suggest(document("a")), "suggestions before the first result")
	answers <- "1"
	<-woken
	shows(document("a"), "a1")

	c.invalidate()
	<-woken
	shows(document("a"), "a1")
	answers <- "2"
	<-woken
	shows(document("a"), "a2")
}

// Suggestions can become outdated before the line editor has drawn them. The editor then redraws only once, for both
// their arrival and their invalidation. The completer must request another redraw to show the fresh suggestions.
func TestStaleTabCompletionsAreRefreshed(t *testing.T) {
	answers, woken := make(chan string, 1), make(chan struct{}, 1)
	c := newCompleter(t.Context(), func(ctx context.Context, words []string) []Suggestion {
		Later(ctx)
		return []Suggestion{{Text: words[0] + <-answers}}
	}, func() {
		select {
		case woken <- struct{}{}:
		default: // a wake-up is already queued
		}
	})
	defer c.close()

	c.suggest(document("a"))
	answers <- "1"
	testwait.Until(t, "the first result arrives", c.isOutdated)

	answers <- "2"
	c.invalidate()
	for got := ""; got != "a2"; {
		select {
		case <-woken:
		case <-time.After(testwait.Timeout):
			t.Fatalf("the suggestion is still %q, want a2", got)
		}
		if list := c.suggest(document("a")); len(list) == 1 {
			got = list[0].Text
		}
	}
}

func TestCompletionEntriesAreQuotedAndContainNoControlCharacters(t *testing.T) {
	for _, k := range []struct {
		raw, text string
		want      []string
	}{
		{"/a", "/ab", []string{"/ab"}},
		{"", "a b", []string{"'a b'"}},
		{"", "#a b", []string{"'#a b'"}},
		{"", ">3", []string{"'>3'"}},
		{"@", "./@a", []string{"./@a"}},
		{"'a b'/", "a b/c d", []string{`b'/c\ d`}},
		{"'a ", "a b", []string{"b'"}},
		{`"a `, "a b", []string{`b"`}},
		{`a\ `, "a b", []string{"b"}},
		{"", "a\x1b[2Jb", nil},
		{"", "a\u009bb", nil},
	} {
		var got []string
		all, _ := toMenu([]Suggestion{{Text: k.text, Description: "x\ay"}}, k.raw, completion.Word)
		for _, s := range all {
			got = append(got, s.Text)
			assert.Equal(t, "x\ufffdy", s.Description, "description with a control character")
		}
		assert.Equal(t, k.want, got, "menu entries for %q after typing %q", k.text, k.raw)
	}
}

// FuzzComplete completes a partly typed word, which may contain an unclosed quote. Parsing the completed text must
// yield exactly the suggested word.
func FuzzComplete(f *testing.F) {
	for _, raw := range []string{"", "'", `"`, `/a\ `, "$'", `/x/'a `, `--x="`} {
		f.Add(raw, "a b")
		f.Add(raw, "it's \"$x\" \\ `y` !")
	}

	f.Fuzz(func(t *testing.T, raw, rest string) {
		if strings.ContainsFunc(raw+rest, unicode.IsControl) {
			return
		}

		words, last := Begun(raw)
		word := words[len(words)-1] + rest
		if last != raw || word == "" {
			return
		}
		text, quote, ok := Complete(raw, word)
		text += quote
		if got, err := Split(text); ok && (err != nil || !slices.Equal(got, []string{word})) {
			t.Fatalf("completing %q gave %q, which splits into %q (error %v), want %q", raw, text, got, err, word)
		}

		if words, last = splitPartial(raw); last != raw || len(words) != 1 {
			return
		}
		word = words[0] + rest
		text, ok = completeTyped(raw, word)
		if got, err := parse(text); ok && (err != nil || len(got) != 1 || !slices.Equal(got[0].words, []string{word})) {
			t.Fatalf("completing %q gave %q, which parses as %+v (error %v), want %q", raw, text, got, err, word)
		}
	})
}

// TestTabCompletionQuotesSpecialCharactersInPaths simulates completing random paths with special
// characters, one component at a time. After each component, the line must parse as the intended path.
func TestTabCompletionQuotesSpecialCharactersInPaths(t *testing.T) {
	testkind.Slow(t)
	parts := strings.Split(`a,1,2,ä,日, ,',",\,;,&,|,>,<,<<,#,!,$,$?,{,[,*,-,=,~,@`, ",")
	random := rand.New(rand.NewPCG(1, 2))

	for range 5000 {
		line, path := "get ", []string{"", "/"}[random.IntN(2)]
		line += path
		for level := range 3 {
			for range 1 + random.IntN(3) {
				path += parts[random.IntN(len(parts))]
			}

			_, raw := splitPartial(line)
			if random.IntN(2) == 0 {
				c := completer{shownFor: line}
				c.shown, c.sourceSuggestions = toMenu([]Suggestion{{Text: path + "x"}, {Text: path + "y"}}, raw, completion.Word)
				if common := c.commonPrefixRemainder(line); common != "" && !strings.HasSuffix(path, ";") {
					line += common + "x"
				} else if !strings.HasSuffix(path, ";") {
					t.Fatalf("Tab after %q inserted nothing, want the rest of %q", line, path)
				}
				path += "x"
				_, raw = splitPartial(line)
			}

			shown, _ := toMenu([]Suggestion{{Text: path}}, raw, completion.Word)
			if len(shown) != 1 {
				t.Fatalf("suggestions after %q = %v, want only %q", line, shown, path)
			}
			line = line[:strings.LastIndexByte(line, ' ')+1] + shown[0].Text
			if level < 2 {
				line, path = line+"/", path+"/"
			}

			if got, err := parse(line); err != nil || len(got) != 1 || !slices.Equal(got[0].words, []string{"get", path}) {
				t.Fatalf("parse(%q) = %+v, %v; want the path %q", line, got, err, path)
			}
		}
	}
}

func TestMenuLetsTheUserContinueAField(t *testing.T) {
	for _, c := range []struct {
		kind      completion.Kind
		raw, text string
		want      string
	}{
		{completion.Assignment, `.c.`, `.c."a.b"=`, `.c.\"a.b\"=`},
		{completion.Assignment, `.c.a`, `.c."a.b"=`, `.c.\"a.b\"=`},
		{completion.Assignment, `'.db.h`, `.db.host=`, `'.db.host=`},
		{completion.Assignment, `'.d`, `.db`, `'.db`},
		{completion.Assignment, `'.c.a`, `.c."a.b"=`, `'.c."a.b"=`},
		{completion.Assignment, `.\"a.b\".c`, `."a.b"."c.d"=`, `.\"a.b\".\"c.d\"=`},
		{completion.Field, `.`, `."a.b"`, `.\"a.b\"`},
		{completion.Field, `'.d`, `.db`, `'.db'`},
		{completion.Word, `'/keys/YW`, `/keys/YWJjZA==`, `'/keys/YWJjZA=='`},
	} {
		shown, _ := toMenu([]Suggestion{{Text: c.text, Open: true}}, c.raw, c.kind)
		require.Len(t, shown, 1, "menu for %s with the suggestion %s", c.raw, c.text)
		assert.Equal(t, c.want, shown[0].Text, "completion of %s to %s", c.raw, c.text)
	}
}
