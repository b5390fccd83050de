package yamltext

import (
	"bytes"
	"fmt"
	"strings"
)

const noBreakSpace = "\u00a0"

// PasteChecker finds the characters that come with YAML copied from a web page or a chat: no-break spaces and Markdown
// code fences. The yaml library does not name them, and often blames another line. They can also be part of a valid
// value, so a PasteChecker only explains errors and never causes one. The zero value is ready to use.
type PasteChecker struct {
	lines   int
	finding string // describes the first such character
}

// Scan checks the next lines of the input. text must not end in the middle of a line.
func (c *PasteChecker) Scan(text []byte) {
	for line := range bytes.Lines(text) {
		c.lines++
		switch {
		case c.finding != "":
			return
		case bytes.HasPrefix(line, []byte("```")):
			c.finding = fmt.Sprintf("line %d is a Markdown code fence (```): remove it", c.lines)
		case hasMisplacedNoBreakSpace(line):
			c.finding = fmt.Sprintf("line %d has a no-break space (U+00A0): replace it with an ordinary space", c.lines)
		}
	}
}

// hasMisplacedNoBreakSpace reports whether line has a no-break space where YAML expects white space: in the
// indentation, after a colon or at the end.
func hasMisplacedNoBreakSpace(line []byte) bool {
	if !bytes.Contains(line, []byte(noBreakSpace)) {
		return false
	}

	text := strings.Trim(string(line), "- \t\r\n")
	return strings.HasPrefix(text, noBreakSpace) || strings.Contains(text, ":"+noBreakSpace) || strings.HasSuffix(text, noBreakSpace)
}

// Found reports whether the scanned lines contain such a character.
func (c *PasteChecker) Found() bool { return c.finding != "" }

// Explain adds the probable cause to an error from decoding the scanned lines.
func (c *PasteChecker) Explain(err error) error {
	switch {
	case c.Found():
		return fmt.Errorf("%w; %s", err, c.finding)
	case strings.HasSuffix(err.Error(), "character that cannot start any token"):
		return fmt.Errorf("%w, like a tab or a backquote", err)
	}
	return err
}
