package shell

import (
	"context"
	"math/rand/v2"
	"runtime"
	"slices"
	"strings"
	"sync/atomic"
	"testing"
	"time"
	"unicode"

	"github.com/c-bata/go-prompt"

	"github.com/zooctl/zooctl/internal/testutil/testkind"
)

// document is a line with the cursor at its end.
func document(line string) prompt.Document {
	b := prompt.NewBuffer()
	b.InsertText(line, false, true)
	return *b.Document()
}

// TestOneQuestion asks anew while an older question takes its time to end: no two are
// asked at once, the newest is answered, and no command begins before all have ended.
func TestOneQuestion(t *testing.T) {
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
	for _, line := range []string{"a", "ab", "abc"} {
		if got := c.suggest(document(line)); got != nil {
			t.Fatalf("%q: %v", line, got)
		}
	}
	if first := <-begun; first != "a" {
		t.Fatalf("%q was asked first", first)
	}
	ctx, cancel := context.WithCancel(t.Context())
	cancel()
	if c.awaitIdle(ctx) {
		t.Error("at rest while a question is asked, and the context has ended")
	}
	end <- struct{}{} // the first
	if next := <-begun; next != "abc" {
		t.Errorf("%q was asked next", next)
	}
	end <- struct{}{}
	<-woken
	if got := c.suggest(document("abc")); len(got) != 1 || got[0].Text != "abc!" {
		t.Errorf("%v", got)
	}
	if !c.awaitIdle(t.Context()) || asking.Load() != 0 || most.Load() != 1 {
		t.Errorf("%d are asked, %d at most", asking.Load(), most.Load())
	}
}

// TestOldSuggestionsAreNotDrawn types on while suggestions are asked for. They must not have the editor draw
// again when they come.
func TestOldSuggestionsAreNotDrawn(t *testing.T) {
	began, ended := make(chan struct{}), make(chan struct{})
	c := newCompleter(t.Context(), func(ctx context.Context, words []string) []Suggestion {
		if words[0] == "slow" {
			close(began)
			Later(ctx)
			<-ctx.Done()
			close(ended)
		}
		return []Suggestion{{Text: words[0]}}
	}, func() { t.Error("woken") })
	defer c.close()
	c.suggest(document("slow"))
	if !c.isPending("slow") {
		t.Error("nothing is asked")
	}
	<-began                  // a question that is cancelled before its turn is never asked
	c.suggest(document("#")) // a comment, for which there are no suggestions
	<-ended
}

// TestRenewed has the suggestions change while they are shown: the old ones stay until the new
// ones have come, and as long as one is selected.
func TestRenewed(t *testing.T) {
	answers, woken := make(chan string), make(chan struct{}, 8)
	c := newCompleter(t.Context(), func(ctx context.Context, words []string) []Suggestion {
		Later(ctx)
		return []Suggestion{{Text: words[0] + <-answers}}
	}, func() { woken <- struct{}{} })
	defer c.close()
	shows := func(doc prompt.Document, want string) {
		t.Helper()
		if got := c.suggest(doc); len(got) != 1 || got[0].Text != want {
			t.Fatalf("%v, want %s", got, want)
		}
	}
	if got := c.suggest(document("a")); got != nil {
		t.Fatalf("%v", got)
	}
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

// TestChangeBeforeTheAnswerIsShown has the suggestions change after they came and before they are shown. The
// editor is woken once for both, and has to be woken again.
func TestChangeBeforeTheAnswerIsShown(t *testing.T) {
	answers, woken := make(chan string), make(chan struct{}, 1)
	c := newCompleter(t.Context(), func(ctx context.Context, words []string) []Suggestion {
		Later(ctx)
		return []Suggestion{{Text: words[0] + <-answers}}
	}, func() {
		select {
		case woken <- struct{}{}:
		default: // as a key that was not read yet
		}
	})
	defer c.close()
	c.suggest(document("a"))
	answers <- "1"
	for !c.isOutdated() { // until the answer has come
		runtime.Gosched()
	}
	c.invalidate()
	for got := ""; got != "a2"; {
		select {
		case <-woken:
		case <-time.After(10 * time.Second):
			t.Fatalf("%q stays", got)
		}
		if list := c.suggest(document("a")); len(list) == 1 {
			got = list[0].Text
		}
		if got == "a1" {
			go func() { answers <- "2" }() // ends with the second question
		}
	}
}

func TestSuggests(t *testing.T) {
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
		all, _ := toMenu([]Suggestion{{Text: k.text, Description: "x\ay"}}, k.raw)
		for _, s := range all {
			got = append(got, s.Text)
			if s.Description != "x\ufffdy" {
				t.Errorf("description %q", s.Description)
			}
		}
		if !slices.Equal(got, k.want) {
			t.Errorf("%q %q: %q, want %q", k.raw, k.text, got, k.want)
		}
	}
}

// FuzzComplete completes a word in the quotes that are open, so that the line has that word.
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
			t.Fatalf("%q %q: %q is %q %v", raw, word, text, got, err)
		}
		if words, last = splitPartial(raw); last != raw || len(words) != 1 {
			return
		}
		word = words[0] + rest
		text, ok = completeTyped(raw, word)
		if got, err := parse(text); ok && (err != nil || len(got) != 1 || !slices.Equal(got[0].words, []string{word})) {
			t.Fatalf("%q %q in the shell: %q is %+v %v", raw, word, text, got, err)
		}
	})
}

// Tab types the common part of two names, the user a letter, Tab the rest and a slash, and so on for each level.
func TestWhatTabTypesIsReadAsThePath(t *testing.T) {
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
				c.shown, c.sourceSuggestions = toMenu([]Suggestion{{Text: path + "x"}, {Text: path + "y"}}, raw)
				if common := c.commonPrefixRemainder(line); common != "" && !strings.HasSuffix(path, ";") {
					line += common + "x"
				} else if !strings.HasSuffix(path, ";") {
					t.Fatalf("%s: Tab does not type the rest of %s", line, path)
				}
				path += "x"
				_, raw = splitPartial(line)
			}
			shown, _ := toMenu([]Suggestion{{Text: path}}, raw)
			if len(shown) != 1 {
				t.Fatalf("%s: %s is not suggested", line, path)
			}
			line = line[:strings.LastIndexByte(line, ' ')+1] + shown[0].Text
			if level < 2 {
				line, path = line+"/", path+"/"
			}
			if got, err := parse(line); err != nil || len(got) != 1 || !slices.Equal(got[0].words, []string{"get", path}) {
				t.Fatalf("%s is read as %+v, %v; want %s", line, got, err, path)
			}
		}
	}
}
