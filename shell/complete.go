package shell

import (
	"context"
	"strings"
	"sync"
	"time"
	"unicode"
	"unicode/utf8"

	"github.com/c-bata/go-prompt"

	"github.com/zooctl/zooctl/internal/completion"
)

// suggestionWait is how long a key press waits for suggestions before the line is drawn without them. See also
// [Later].
const suggestionWait = 8 * time.Millisecond

// laterKey is the context key for the function that [Later] calls.
type laterKey struct{}

// Later tells the shell that [Shell.Complete] is about to block, for example on a server. The shell then
// draws the line immediately and adds the suggestions when they arrive. ctx is the context passed to
// Complete.
func Later(ctx context.Context) {
	if release, ok := ctx.Value(laterKey{}).(func()); ok {
		release()
	}
}

// completer computes suggestions for the line editor in the background. Only the editor's goroutine calls
// suggest. At most one request is pending; a new request cancels the previous one.
type completer struct {
	ctx          context.Context
	completeFunc func(ctx context.Context, words []string) []Suggestion
	wake         func()        // makes the editor redraw
	callToken    chan struct{} // a semaphore held during each call to Complete
	wg           sync.WaitGroup

	mu                  sync.Mutex
	pendingLine         string // the line of the pending request, or ""
	cancel              context.CancelFunc
	lateResult          *completionResult // a result that arrived after the line was drawn
	suggestionsOutdated bool              // the shown suggestions must be computed again
	hiddenUntilNextKey  bool              // show nothing until the next key

	// The suggestions on the screen.
	shownFor          string
	shown             []prompt.Suggest
	sourceSuggestions []Suggestion      // the suggestions from which shown was made
	kind              completion.Kind   // the kind of word that shown completes
	status            completion.Status // Pending until the suggestions for shownFor have arrived
	tabPressed        bool              // Tab was pressed on shownFor, so even an empty line has suggestions
}

// completionResult contains the suggestions for a line.
type completionResult struct {
	line   string
	list   []Suggestion
	status completion.Status
	kind   completion.Kind
}

func newCompleter(ctx context.Context, ask func(context.Context, []string) []Suggestion, wake func()) *completer {
	return &completer{ctx: ctx, completeFunc: ask, wake: wake, callToken: make(chan struct{}, 1), cancel: func() {}}
}

// reset discards the suggestions and cancels the pending request, because running a command may invalidate
// them.
func (c *completer) reset() {
	c.cancelPending()
	c.shownFor = ""
	c.shown = nil
	c.sourceSuggestions = nil
	c.tabPressed = false
}

// invalidate triggers a recomputation of the suggestions. The old ones stay visible until it finishes.
func (c *completer) invalidate() {
	c.mu.Lock()
	c.suggestionsOutdated = true
	c.mu.Unlock()
	c.wake()
}

// hide hides the suggestions until the next key.
func (c *completer) hide() {
	c.mu.Lock()
	c.suggestionsOutdated, c.hiddenUntilNextKey = true, true
	c.mu.Unlock()
	c.wake()
}

// unhide ends the effect of hide.
func (c *completer) unhide() {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.hiddenUntilNextKey = false
}

// retry makes the next call to suggest request the suggestions again, unless a request is already pending.
func (c *completer) retry() {
	c.status = completion.Pending
	if !c.isPending(c.shownFor) {
		c.mu.Lock()
		defer c.mu.Unlock()
		c.suggestionsOutdated = true
	}
}

// cancelPending cancels the pending request, so that its result causes no redraw.
func (c *completer) cancelPending() {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.cancel()
	c.pendingLine = ""
	c.lateResult = nil
	c.suggestionsOutdated = false
	c.hiddenUntilNextKey = false
}

// awaitIdle waits until no call to Complete is running. It returns false if ctx is done.
func (c *completer) awaitIdle(ctx context.Context) bool {
	select {
	case c.callToken <- struct{}{}:
		<-c.callToken
	case <-ctx.Done():
	}
	return ctx.Err() == nil
}

// close cancels the pending request and waits for it to return.
func (c *completer) close() {
	c.reset()
	c.wg.Wait()
}

// suggest returns the suggestions that are currently available for the text before the cursor, and requests
// new ones if needed.
func (c *completer) suggest(doc prompt.Document) []prompt.Suggest {
	line := lastLine(doc.TextBeforeCursor())
	if line != c.shownFor {
		c.shownFor = line
		c.shown = nil
		c.sourceSuggestions = nil
		c.tabPressed = false
		c.status = completion.Pending
	} else if c.shown != nil && !c.isOutdated() {
		return c.shown
	}

	if c.isHidden() {
		c.shown, c.sourceSuggestions = nil, nil
		return nil
	}

	words, raw := splitPartial(line)
	if c.completeFunc == nil || words == nil || (strings.TrimSpace(line) == "" && !c.tabPressed) {
		c.cancelPending()
		c.status = completion.Final
		return nil
	}

	if result := c.lookup(line, words, laterWords(line, firstLine(doc.TextAfterCursor()))); result != nil {
		c.shown, c.sourceSuggestions = toMenu(result.list, raw, result.kind)
		c.status = result.status
		c.kind = result.kind
	}
	return c.shown
}

// laterWords returns the words of the current command that start after the cursor, given the text on both sides.
func laterWords(before, after string) (words []string) {
	if after == "" {
		return nil
	}

	l := lexer{line: before + after, dialect: native}
	for _, t := range l.tokens() {
		if t.from < len(before) {
			continue
		}
		if t.operator {
			break
		}
		words = append(words, t.text)
	}
	return words
}

// isOutdated reports whether the visible suggestions were invalidated or a newer result has arrived.
func (c *completer) isOutdated() bool {
	c.mu.Lock()
	defer c.mu.Unlock()
	return c.suggestionsOutdated || c.lateResult != nil
}

// isHidden reports whether the suggestions are hidden until the next key.
func (c *completer) isHidden() bool {
	c.mu.Lock()
	defer c.mu.Unlock()
	return c.hiddenUntilNextKey
}

// isPending reports whether suggestions for line were requested, and suggest has not returned them yet.
func (c *completer) isPending(line string) bool {
	c.mu.Lock()
	defer c.mu.Unlock()
	return line != "" && (c.pendingLine == line || (c.lateResult != nil && c.lateResult.line == line))
}

// lookup returns the suggestions for line. It returns nil if they do not arrive within suggestionWait; the
// editor is then woken when they do.
func (c *completer) lookup(line string, words, later []string) *completionResult {
	c.mu.Lock()
	lateResult, pending := c.lateResult, c.pendingLine == line && line != "" && !c.suggestionsOutdated
	c.mu.Unlock()

	switch {
	case lateResult != nil && lateResult.line == line:
		c.mu.Lock()
		c.lateResult = nil
		outdated := c.suggestionsOutdated
		c.mu.Unlock()
		if outdated { // the wake-ups for the result and for a later invalidation may have been coalesced
			c.wake()
		}
		return lateResult
	case pending:
		return nil
	}

	q := c.startRequest(line, words, later)
	t := time.NewTimer(suggestionWait)
	defer t.Stop()
	select {
	case <-q.done:
	case <-q.willBlock:
	case <-t.C:
	}

	c.mu.Lock()
	defer c.mu.Unlock()
	q.abandoned = q.result == nil
	return q.result
}

// completionRequest is one call to Shell.Complete. Its result fields are guarded by completer.mu.
type completionRequest struct {
	done      chan struct{}
	willBlock chan struct{}     // closed when Complete calls Later
	result    *completionResult // nil until Complete has returned
	abandoned bool              // the editor no longer waits for it
}

// startRequest cancels the pending request and starts a new one.
func (c *completer) startRequest(line string, words, later []string) *completionRequest {
	c.cancelPending()

	q := &completionRequest{done: make(chan struct{}), willBlock: make(chan struct{})}
	ctx, cancel := context.WithCancel(context.WithValue(c.ctx, laterKey{}, sync.OnceFunc(func() { close(q.willBlock) })))
	c.mu.Lock()
	c.pendingLine, c.cancel = line, cancel
	c.mu.Unlock()

	c.wg.Go(func() { // exits when Complete returns; cancel makes it return early
		defer close(q.done)
		if !c.acquireToken(ctx) {
			return
		}
		request := &completion.Request{LaterWords: later}
		list := c.completeFunc(completion.WithRequest(ctx, request), words)
		result := &completionResult{line: line, list: list, status: request.Status, kind: request.Kind}
		<-c.callToken
		if c.storeResult(ctx, q, result) {
			c.wake()
		}
	})
	return q
}

// acquireToken acquires callToken. It returns false if ctx is done first.
func (c *completer) acquireToken(ctx context.Context) bool {
	select {
	case c.callToken <- struct{}{}:
	case <-ctx.Done():
		return false
	}
	if ctx.Err() != nil {
		<-c.callToken
		return false
	}
	return true
}

// storeResult stores a request's result unless it was cancelled. It reports whether the editor must redraw.
func (c *completer) storeResult(ctx context.Context, q *completionRequest, result *completionResult) (wake bool) {
	c.mu.Lock()
	defer c.mu.Unlock()
	if ctx.Err() != nil {
		return false
	}

	q.result = result
	c.pendingLine = ""
	c.cancel() // releases the context
	if q.abandoned {
		c.lateResult = result
	}
	return q.abandoned
}

// toMenu converts suggestions for the word typed as raw into menu entries, and returns the source of each
// entry. An entry contains only the text after raw's last space, because the menu replaces from there, even
// inside quotes.
//
// Suggestions with control characters are dropped: they cannot be typed and must not reach the terminal.
// Suggestions that do not start with the word are used only if there are no others.
func toMenu(list []Suggestion, raw string, kind completion.Kind) (texts []prompt.Suggest, sources []Suggestion) {
	cut := strings.LastIndexByte(raw, ' ') + 1
	var others []prompt.Suggest
	var near []Suggestion

	for _, s := range list {
		if strings.ContainsFunc(s.Text, unicode.IsControl) {
			continue
		}
		text, continues := quoteSuggestion(raw, s, kind)
		if continues {
			texts = append(texts, prompt.Suggest{Text: text[cut:], Description: replaceControlChars(s.Description)})
			sources = append(sources, s)
		} else if start, ok := retypeFrom(raw, kind); ok && len(texts) == 0 {
			text, _ = quoteSuggestion(start, s, kind)
			others = append(others, prompt.Suggest{Text: text, Description: replaceControlChars(s.Description)})
			near = append(near, s)
		}
	}

	if len(texts) == 0 {
		return others, near
	}
	return texts, sources
}

// quoteSuggestion is like completeTyped, but lets the user go on typing a field. This shell rejects text after a
// closing quote. An assignment still needs its value, so its field preferably gets backslashes instead of outer
// quotes, as in .config.\"retention.ms\".
func quoteSuggestion(raw string, s Suggestion, kind completion.Kind) (text string, ok bool) {
	if kind == completion.Word || !s.Open {
		return completeTyped(raw, s.Text)
	}

	text, closing, ok := continueTyped(raw, s.Text)
	if kind == completion.Assignment {
		return text, ok
	}
	return text + closing, ok
}

// retypeFrom returns the part of raw to keep for a suggestion that does not start with raw. ok is false if such a
// suggestion cannot be used.
func retypeFrom(raw string, kind completion.Kind) (start string, ok bool) {
	switch {
	case !strings.ContainsAny(raw, `'"\`):
		return "", true
	case kind == completion.Word || strings.Contains(raw, " "):
		return "", false
	case raw[0] == '\'':
		return "'", true
	}
	return "", true
}

// commonPrefix returns the common prefix of the suggestions for line. It returns "" unless there are at least two.
func (c *completer) commonPrefix(line string) string {
	if c.shownFor != line || len(c.shown) < 2 {
		return ""
	}

	common := c.sourceSuggestions[0].Text
	for _, s := range c.sourceSuggestions[1:] {
		for !strings.HasPrefix(s.Text, common) {
			_, size := utf8.DecodeLastRuneInString(common)
			common = common[:len(common)-size]
		}
	}
	return strings.TrimRight(common, ";") // omit trailing semicolons, whose escaping depends on the text that follows
}

// commonPrefixRemainder returns the text to append to line to reach its commonPrefix.
func (c *completer) commonPrefixRemainder(line string) string {
	common := c.commonPrefix(line)
	_, raw := splitPartial(line)
	text, _, ok := continueTyped(raw, common)
	if rest, continues := strings.CutPrefix(text, raw); ok && continues && common != "" {
		return rest
	}
	return ""
}

// requotedPrefix returns the last word of line as typed, and the commonPrefix that replaces it if the word is a field
// whose key gains double quotes. Otherwise, ok is false.
func (c *completer) requotedPrefix(line string) (raw, text string, ok bool) {
	common := c.commonPrefix(line)
	if c.kind == completion.Word || common == "" {
		return "", "", false
	}

	words, raw := splitPartial(line)
	start, canRetype := retypeFrom(raw, c.kind)
	if !canRetype || strings.HasPrefix(common, words[len(words)-1]) {
		return "", "", false
	}

	text, _, ok = continueTyped(start, common)
	return raw, text, ok
}

// replaceControlChars replaces each control character in text with U+FFFD.
func replaceControlChars(text string) string {
	return strings.Map(func(r rune) rune {
		if unicode.IsControl(r) {
			return unicode.ReplacementChar
		}
		return r
	}, text)
}
