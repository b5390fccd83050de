package differ

import (
	"fmt"
	"strings"
	"sync"
	"time"
)

// ensemblePair holds the two ensembles whose behaviour is compared.
type ensemblePair struct{ first, second *ensemble }

// maxAttempts limits how often a sequence is attempted if it fails because an ensemble is overloaded.
const maxAttempts = 20

// compare runs a sequence on both ensembles. It returns a description of the first difference, or "".
func (p ensemblePair) compare(s sequence) (string, error) {
	var err error
	for range maxAttempts {
		var texts [2][]string
		var errs [2]error
		var wg sync.WaitGroup
		for i, e := range []*ensemble{p.first, p.second} {
			wg.Go(func() { texts[i], errs[i] = e.runSequence(s) })
		}
		wg.Wait()

		if errs[0] == nil && errs[1] == nil {
			return p.difference(s, texts[0], texts[1]), nil
		}
		err = fmt.Errorf("%v; %v", errs[0], errs[1]) //nolint:errorlint // for people
		time.Sleep(time.Second)                      // give an overloaded server time to recover
	}
	return "", err
}

func (p ensemblePair) difference(s sequence, one, other []string) string {
	for i := range one {
		if one[i] != other[i] {
			return fmt.Sprintf("step %d, %v\n  %s: %s\n  %s: %s", i, s.steps[i], p.first.name, one[i], p.second.name, other[i])
		}
	}
	return ""
}

// minRepeats is the number of consecutive runs that must show a difference before it counts as reproducible.
const minRepeats = 2

// reproducibleDifference runs a sequence minRepeats times. It returns a description of the difference if
// every run shows one, and "" otherwise.
func (p ensemblePair) reproducibleDifference(s sequence) (string, error) {
	var found string
	for range minRepeats {
		var err error
		if found, err = p.compare(s); found == "" || err != nil {
			return "", err
		}
	}
	return found, nil
}

// minimize shrinks a sequence while the difference persists, as in delta debugging. It tries removing chunks
// of steps, halving the chunk size down to one step.
func (p ensemblePair) minimize(s sequence) (sequence, string) {
	found := ""
	for size := len(s.steps); size > 0; {
		smaller := false
		for at := 0; at < len(s.steps); {
			less := s
			less.steps = append(append([]step(nil), s.steps[:at]...), s.steps[min(at+size, len(s.steps)):]...)
			if text, err := p.reproducibleDifference(less); err == nil && text != "" {
				s = less
				found = text
				smaller = true
				continue
			}
			at += size
		}

		if !smaller || size > 1 {
			size /= 2
		}
	}
	return s, found
}

// report formats a difference and the sequence that reproduces it.
func report(s sequence, found string) string {
	return fmt.Sprintf("%s\nThe shortest sequence (%s is its own znode): %v", found, strings.TrimPrefix(root, "/"), s)
}
