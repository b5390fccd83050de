package browse

import (
	"context"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/zooctl/zooctl/cmd/internal/ensemble/children"
	"github.com/zooctl/zooctl/cmd/internal/render"
	"github.com/zooctl/zooctl/ops"
)

const (
	// maxSearchMatches is the number of matches after which a search stops.
	maxSearchMatches = 10_000
	// searchReportInterval is the interval between progress reports of a search.
	searchReportInterval = 200 * time.Millisecond
)

// search is the state of a search for znodes by name. Its matches are kept in display order.
type search struct {
	text          string
	found         []string
	selectedIndex int // the index of the selected match
	visited       int
	finished      bool
	err           error
	cancel        context.CancelFunc
}

func (p *page) promptSearch() {
	p.prompt = &prompt{
		question: "Search for names with: ",
		onSubmit: func(text string) {
			if text != "" {
				p.startSearch(text)
			}
		},
	}
}

// startSearch searches the whole tree and selects the first match, or the znode whose path is text.
func (p *page) startSearch(text string) {
	p.endSearch()
	ctx, cancel := context.WithCancel(context.Background())
	s := &search{text: text, cancel: cancel}
	p.search = s

	p.window.Do(func(all context.Context) func() {
		defer cancel()
		defer context.AfterFunc(all, cancel)()

		visited := 0
		found := []string(nil)
		lastReport := time.Now()
		reportMatches := func() {
			n, more := visited, found
			found, lastReport = nil, time.Now()
			p.window.Update(func() { p.addMatches(s, n, more) })
		}

		// The scan can take minutes to reach a znode whose path the user has typed in full.
		isPath := p.exists(ctx, text)
		if isPath {
			found = append(found, text)
			reportMatches()
		}

		err := p.scan(ctx, func(path string) bool {
			visited++
			isReported := isPath && path == text
			if !isReported && (nameMatches(path, text) || matchesDecoded(path, text)) {
				found = append(found, path)
			}
			if time.Since(lastReport) > searchReportInterval || (len(found) == 1 && visited < maxSearchMatches) {
				reportMatches()
			}
			return visited%1000 != 0 || ctx.Err() == nil
		})

		reportMatches()
		return func() { s.finished, s.err = true, err }
	})
}

// exists reports whether text is the absolute path of a znode. It leaves connection errors to the scan.
func (p *page) exists(ctx context.Context, text string) bool {
	if ops.CheckPath(text) != nil {
		return false
	}
	conn, err := p.app.Sessions.Conn(ctx)
	if err != nil {
		return false
	}

	_, exists, err := conn.Exists(ctx, text)
	return err == nil && exists
}

// scan calls f for each znode until f returns false. It skips the descendants of unreadable znodes.
func (p *page) scan(ctx context.Context, f func(path string) bool) error {
	conn, err := p.app.Sessions.Conn(ctx)
	if err != nil {
		return err
	}

	for v, err := range conn.Scan(ctx, "/", ops.ScanOptions{HidePlaceholders: true}) {
		if err != nil {
			return err
		}
		if !f(v.Path) {
			return nil
		}
	}
	return nil
}

// nameMatches reports whether the znode's name contains text, ignoring case. If text contains a slash, the whole
// path is searched.
func nameMatches(path, text string) bool {
	if !strings.Contains(text, "/") {
		path = ops.Base(path)
	}
	return strings.Contains(strings.ToLower(path), strings.ToLower(text))
}

// matchesDecoded is like nameMatches, but tests the decoded name that the tree displays.
func matchesDecoded(path, text string) bool {
	name := ops.Base(path)
	shown := render.ReadableName(name)
	return shown != name && strings.Contains(strings.ToLower(shown), strings.ToLower(text))
}

// addMatches adds the new matches of a search.
func (p *page) addMatches(s *search, visited int, found []string) {
	if p.search != s {
		return // the user has ended this search or started another
	}

	current := ""
	if len(s.found) > 0 {
		current = s.found[s.selectedIndex]
	}
	s.visited, s.found = visited, append(s.found, found...)
	if len(s.found) >= maxSearchMatches {
		s.cancel()
	}

	if len(found) == 0 {
		return
	}

	slices.SortFunc(s.found, compareTreeOrder) // the scan yields byte order, which differs from display order
	followsFirst := s.selectedIndex == 0 && p.selected == current && p.pager == nil && current != s.text
	if current == "" || followsFirst {
		p.reveal(s.found[0])
	} else {
		s.selectedIndex = slices.Index(s.found, current)
	}
}

// compareTreeOrder compares paths component by component, in display order.
func compareTreeOrder(x, y string) int {
	for x != "" && y != "" {
		var m, n string
		m, x, _ = strings.Cut(x, "/")
		n, y, _ = strings.Cut(y, "/")
		if m != n {
			return children.Compare(m, n)
		}
	}
	return len(x) - len(y)
}

const noSearchMessage = "no search matches; press / to search"

// selectNextMatch moves the selection by n matches, wrapping around.
func (p *page) selectNextMatch(n int) {
	s := p.search
	if s == nil || len(s.found) == 0 {
		p.addMessage(noSearchMessage)
		return
	}
	s.selectedIndex = (s.selectedIndex + n + len(s.found)) % len(s.found)
	p.reveal(s.found[s.selectedIndex])
}

func (p *page) endSearch() {
	if p.search != nil {
		p.search.cancel()
		p.search = nil
	}
}

// String describes the progress of the search.
func (s *search) String() string {
	state := ""
	switch {
	case s.err != nil:
		state = ", stopped: " + s.err.Error()
	case !s.finished:
		state = fmt.Sprintf(", searching, %d znodes so far", s.visited)
	}
	return describeMatch(s.selectedIndex, len(s.found), s.text) + state
}

func describeMatch(index, matches int, query string) string {
	if matches == 0 {
		return fmt.Sprintf("no match for %q", query)
	}
	return fmt.Sprintf("match %d of %d for %q", index+1, matches, query)
}
