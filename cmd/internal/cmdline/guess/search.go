package guess

import (
	"slices"
	"strings"
	"unicode"

	"github.com/spf13/cobra"

	"github.com/zooctl/zooctl/internal/text/flagusage"
)

// Page is a help page prepared for searching.
type Page struct {
	Name, Title string
	Keywords    []string // other names for the page's subject
	Text        string
}

// Pages returns the help pages of all visible commands below root.
func Pages(root *cobra.Command) []Page {
	var pages []Page
	for _, c := range descendants(root) {
		pages = append(pages, Page{fullName(c), c.Short, keywords(c), c.Long + "\n" + flagusage.List(c.LocalFlags())})
	}
	return pages
}

// Scores for a search term that appears in a page's keywords, or in its name or title. A term that appears
// only in the body text scores 1 per occurrence.
const (
	keywordScore = 1000
	titleScore   = 100
)

// Match is a search result.
type Match struct {
	Page

	score int
}

// IsStrongMatch reports whether the page is about at least one of the search terms, rather than merely
// mentioning them.
func (m Match) IsStrongMatch() bool { return m.score >= titleScore }

// Search returns the pages that contain every word of query, best match first. It ignores case and common
// English suffixes. Pages that match equally well keep their order.
func Search(pages []Page, query string) []Match {
	terms := stems(query)
	var matches []Match
	for _, p := range pages {
		if score := p.score(terms); score > 0 {
			matches = append(matches, Match{p, score})
		}
	}
	slices.SortStableFunc(matches, func(a, b Match) int { return b.score - a.score })
	return matches
}

func (p Page) score(terms []string) int {
	title, text := stems(p.Name+" "+p.Title), stems(p.Text)

	total := 0
	for _, term := range terms {
		switch {
		case slices.ContainsFunc(p.Keywords, func(word string) bool { return stem(word) == term }):
			total += keywordScore
		case slices.Contains(title, term):
			total += titleScore
		case !slices.Contains(text, term):
			return 0
		default:
			for _, word := range text {
				if word == term {
					total++
				}
			}
		}
	}
	return total
}

// hasSubjectWord reports whether the title or the keywords contain exactly word. It does not compare stems,
// because a typo may equal a stem: "sett" is a typo for "set" and the stem of "settings".
func (p Page) hasSubjectWord(word string) bool {
	return slices.Contains(append(splitWords(p.Title), p.Keywords...), strings.ToLower(word))
}

func splitWords(text string) []string {
	return strings.FieldsFunc(strings.ToLower(text), func(r rune) bool { return !unicode.IsLetter(r) && !unicode.IsDigit(r) })
}

func stems(text string) []string {
	words := splitWords(text)
	for i, word := range words {
		words[i] = stem(word)
	}
	return words
}

func stem(word string) string {
	const minStem = 3
	for _, suffix := range []string{"s", "ing", "ion", "ed", "e"} {
		if len(word)-len(suffix) >= minStem {
			word = strings.TrimSuffix(word, suffix)
		}
	}
	return word
}
