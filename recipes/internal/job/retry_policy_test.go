package job

import (
	"testing"

	"github.com/stretchr/testify/assert"
)

func TestRetryPolicyDecisions(t *testing.T) {
	type decisions struct{ outOfTurn, declines, backsOff bool }
	for name, c := range map[string]struct {
		standing Trust
		tries    Tries
		fleet    Fleet
		want     decisions
	}{
		"first retry":                      {Trusted, Tries{1, 5}, Fleet{Trusted: 4}, decisions{outOfTurn: true}},
		"first retry without a spare try":  {Trusted, Tries{1, 5}, Fleet{Trusted: 4, Failing: 1}, decisions{}},
		"first retry on a suspect worker":  {Suspect, Tries{1, 5}, Fleet{Trusted: 2, Suspect: 1}, decisions{}},
		"second retry":                     {Trusted, Tries{2, 5}, Fleet{Trusted: 2}, decisions{}},
		"last retry among three workers":   {Suspect, Tries{4, 5}, Fleet{Trusted: 1, Suspect: 2}, decisions{declines: true}},
		"last retry between two workers":   {Suspect, Tries{4, 5}, Fleet{Trusted: 1, Suspect: 1}, decisions{}},
		"last retry among suspect workers": {Suspect, Tries{4, 5}, Fleet{Suspect: 3}, decisions{}},
		"last retry on a failing worker":   {Failing, Tries{4, 5}, Fleet{Suspect: 1, Failing: 1}, decisions{declines: true, backsOff: true}},
		"last retry among failing workers": {Failing, Tries{4, 5}, Fleet{Failing: 2}, decisions{backsOff: true}},
		"only try beside trusted workers":  {Suspect, Tries{0, 1}, Fleet{Trusted: 2, Suspect: 1}, decisions{backsOff: true}},
		"only try among suspect workers":   {Suspect, Tries{0, 1}, Fleet{Suspect: 3}, decisions{}},
	} {
		s := c.standing
		got := decisions{s.MayRunOutOfTurn(c.tries, c.fleet), s.MustDecline(c.tries, c.fleet), s.MustBackOff(c.tries.Limit, true, c.fleet)}
		assert.Equal(t, c.want, got, "decisions for the %s", name)
	}
}
