// Package grep searches znode values line by line, with the options of grep(1).
package grep

import (
	"bytes"
	"iter"
	"regexp"
	"slices"
	"strings"
	"unicode"
	"unicode/utf8"
)

// Syntax is a regular expression dialect.
type Syntax int

// Supported dialects. Go is the syntax of package regexp, which resembles grep -E but treats \< and \> as
// literal characters.
const (
	Go       Syntax = iota
	Extended        // grep -E
	Basic           // grep -G
	Fixed           // grep -F
)

// Options controls which lines are selected.
type Options struct {
	Syntax       Syntax
	IgnoreCase   bool
	Invert       bool // select the lines that do not match
	Word, Line   bool // a match must be whole words, or the whole line
	OnlyMatching bool // yield each match instead of its line
	MaxCount     int  // maximum number of selected lines per value; 0 means no limit
	Readable     bool // show the content of a binary value instead of its size
	Whole        bool // do not shorten lines or values
}

// Match is a selected line of a value.
type Match struct {
	Path string `json:"path"`
	Line int    `json:"line"`
	Text string `json:"text"`

	matchRange []int // start and end offsets of the match in Text
}

// Matcher searches values for an expression.
type Matcher struct {
	opts          Options
	expr          string
	re            *regexp.Regexp // the expression itself
	boundedRegexp *regexp.Regexp // re with the boundaries required by Word or Line
	spansLines    bool           // the expression explicitly matches a newline
	matched       bool           // the expression has matched at least once

	// basicSyntaxRegexp is the expression as grep -G would read it, for SyntaxHint. It is nil if it is not needed, or
	// once it has matched.
	basicSyntaxRegexp *regexp.Regexp
	basicMatched      bool
}

const nonWord = `[^\pL\pN_]`

// Compile parses an expression. Each of its lines is an alternative.
func Compile(text string, opts Options) (*Matcher, error) {
	var alternatives []string
	for part := range strings.SplitSeq(text, "\n") {
		part, err := toGoSyntax(part, opts.Syntax)
		if err == nil {
			_, err = regexp.Compile(part) // compile each line separately, so that an error quotes only the user's text
		}
		if err != nil {
			return nil, err
		}
		alternatives = append(alternatives, "(?:"+part+")")
	}

	source := "(?:" + strings.Join(alternatives, "|") + ")"
	if opts.IgnoreCase {
		source = "(?i)" + source
	}
	re, err := regexp.Compile(source)
	if err != nil {
		return nil, err
	}

	m := &Matcher{opts: opts, expr: text, re: re, boundedRegexp: re}
	if opts.Syntax == Go && strings.ContainsAny(text, basicOperators) {
		if basic, err := Compile(text, Options{Syntax: Basic, IgnoreCase: opts.IgnoreCase}); err == nil {
			m.basicSyntaxRegexp = basic.re
		}
	}

	switch {
	case opts.Line:
		m.boundedRegexp, err = regexp.Compile("^" + source + "$")
	case opts.Word:
		m.boundedRegexp, err = regexp.Compile("(?:^|" + nonWord + ")" + source + "(?:$|" + nonWord + ")")
	case !opts.Invert && opts.Syntax == Go:
		m.spansLines = matchesNewline(source)
	}

	// Prefer the longest match, as POSIX grep does, unless the expression has a non-greedy repetition.
	if opts.OnlyMatching && !strings.Contains(source, "*?") && !strings.Contains(source, "+?") {
		re.Longest()
	}
	return m, err
}

// selectLines yields the selected lines of data.
func (m *Matcher) selectLines(path string, data []byte) iter.Seq[Match] {
	return func(yield func(Match) bool) {
		if !m.matched && m.basicSyntaxRegexp != nil && m.basicSyntaxRegexp.Match(data) {
			m.basicSyntaxRegexp, m.basicMatched = nil, true
		}

		// Skip a value that lacks the literal text with which every match begins.
		if prefix, _ := m.re.LiteralPrefix(); !m.opts.Invert && !bytes.Contains(data, []byte(prefix)) {
			return
		}

		number, selected := 0, 0
		for line := range bytes.Lines(data) {
			number++
			line = bytes.TrimRight(line, "\r\n")
			matches := m.boundedRegexp.Match(line)
			m.matched = m.matched || matches
			if matches == m.opts.Invert {
				continue
			}

			selected++
			if !yield(Match{path, number, string(line), m.boundedRegexp.FindIndex(line)}) || selected == m.opts.MaxCount {
				return
			}
		}

		if selected == 0 && m.spansLines && m.re.Match(data) {
			m.matched = true
			yield(Match{Path: path, Line: 1, Text: "(the match spans lines)"})
		}
	}
}

// Count returns the number of selected lines.
func (m *Matcher) Count(data []byte) int {
	n := 0
	for range m.selectLines("", data) {
		n++
	}
	return n
}

// Matches yields the selected lines of a value. For a binary value it yields a single summary Match.
func (m *Matcher) Matches(path string, data []byte) iter.Seq[Match] {
	return func(yield func(Match) bool) {
		checked := false
		for line := range m.selectLines(path, data) {
			if !checked && m.needsSummary(data) {
				yield(m.summarizeBinary(line, data))
				return
			}
			checked = true
			for _, part := range m.outputMatches(line) {
				if !yield(part) {
					return
				}
			}
		}
	}
}

// needsSummary reports whether a value is shown as one summary instead of its selected lines. A terminal can show
// single matches, and the lines of text in an encoding such as Latin-1.
func (m *Matcher) needsSummary(data []byte) bool {
	if utf8.Valid(data) {
		return false
	}
	isBinary := func(b byte) bool { return b < ' ' && b != '\t' && b != '\n' && b != '\r' }
	return !m.opts.Readable || (!m.opts.OnlyMatching && slices.ContainsFunc(data, isBinary))
}

// outputMatches returns the line or, with OnlyMatching, its matches.
func (m *Matcher) outputMatches(line Match) []Match {
	if !m.opts.OnlyMatching || (m.opts.Line && line.Text != "" && !m.opts.Invert) {
		return []Match{line}
	}
	var all []Match
	for _, at := range m.matchesIn(line.Text) {
		all = append(all, Match{Path: line.Path, Line: line.Line, Text: line.Text[at[0]:at[1]]})
	}
	return all
}

// matchesIn returns where each match in a line begins and ends.
func (m *Matcher) matchesIn(line string) [][]int {
	return slices.DeleteFunc(m.re.FindAllStringIndex(line, -1), func(at []int) bool {
		before, _ := utf8.DecodeLastRuneInString(line[:at[0]])
		after, _ := utf8.DecodeRuneInString(line[at[1]:])
		return at[0] == at[1] || m.opts.Invert || (m.opts.Word && (isWordRune(before) || isWordRune(after)))
	})
}

func isWordRune(r rune) bool { return r == '_' || unicode.IsLetter(r) || unicode.IsNumber(r) }

// SyntaxHint returns a hint if the expression never matched and plain grep would interpret it differently.
// Otherwise it returns "".
func (m *Matcher) SyntaxHint() string {
	if m.matched || m.opts.Syntax != Go {
		return ""
	}

	for _, escape := range escapeRegexp().FindAllString(m.expr, -1) {
		if strings.Contains(basicOperators+"<>", escape[1:]) {
			return "note: " + escape + " matches a literal " + escape[1:] + ", because the default syntax is that of grep -E; use -G for basic regular expressions"
		}
	}

	if m.basicMatched {
		return "nothing matched, because the characters + ? | ( ) { } are operators by default, as in grep -E; the pattern does match if you add -G, which treats them as literal characters"
	}
	return ""
}
