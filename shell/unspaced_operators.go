package shell

import (
	"os/exec"
	"strings"
)

const (
	// operatorBytes contains the characters of the operators that must be set off by spaces.
	operatorBytes = ";&|>"
	// maxUnspaced limits the operators checked per word. A path with more is unlikely to be a typo.
	maxUnspaced = 16
)

// checkUnspaced rejects an operator typed without spaces inside a path. In "rm /old;get /keep", for example,
// rm would also delete /keep. Values and existing paths may contain operator characters.
func (s *Shell) checkUnspaced(line string, isMissing func(words []string, word string) (bool, error), commands ...command) error {
	if s.FindCommand == nil {
		return nil
	}

	for _, c := range commands {
		for i, t := range c.tokens {
			from, to, found := s.unspacedOperator(line, t, c.words[i+1:])
			if !found {
				continue
			}
			switch missing, err := isMissing(c.words, t.text); {
			case err != nil:
				return err
			case missing:
				apart := strings.TrimSpace(line[t.from:from] + " " + line[from:to] + " " + line[to:t.to])
				return &SyntaxError{Column: from + 1, Reason: "without spaces, " + line[from:to] + " is part of the path", fix: apart + " or " + singleQuoted(t.text)}
			}
		}
	}
	return nil
}

// unspacedOperator returns the position of an operator inside the word t, provided that a plausible command
// or file name follows it.
func (s *Shell) unspacedOperator(line string, t token, later []string) (from, to int, found bool) {
	for _, from = range t.operatorOffsets {
		if from < to { // the second half of && or ||
			continue
		}
		to = t.to - len(strings.TrimLeft(line[from:t.to], operatorBytes))
		operator := line[from:to]
		next := line[to:t.to]
		arguments := later
		if end := strings.IndexAny(next, operatorBytes); end >= 0 {
			next = next[:end]
		}
		if to == t.to && len(later) > 0 {
			next, arguments = later[0], later[1:]
		}

		switch {
		case !operators[operator], next == "":
		case operator[0] == '>':
			// The next word is a file name that would be mistaken for another path.
			found = to == t.to && !strings.Contains(t.text, "<")
		default:
			found = s.isCommand(next, operator == "|" || len(arguments) > 0)
		}
		if found {
			return from, to, true
		}
	}
	return 0, 0, false
}

// isCommand reports whether name is a command of this shell or, if programs is set, an executable on PATH.
func (s *Shell) isCommand(name string, programs bool) bool {
	if names, known := s.FindCommand([]string{name}); (known && len(names) > 0) || name[0] == '!' {
		return true
	}
	if !programs {
		return false
	}
	_, err := exec.LookPath(name)
	return err == nil
}
