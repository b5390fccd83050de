package token

import (
	"errors"
	"io"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"

	"github.com/spf13/pflag"
)

func someFlags() *pflag.FlagSet {
	set := pflag.NewFlagSet("", pflag.ContinueOnError)
	set.SetOutput(io.Discard)
	set.BoolP("shared", "s", false, "")
	set.BoolP("null", "0", false, "")
	set.BoolP("help", "h", false, "")
	set.StringP("wait", "w", "", "")
	set.String("id", "", "")
	set.StringP("chaos", "c", "", "")
	set.Lookup("chaos").NoOptDefVal = "SEED"
	return set
}

// reading is what a parser makes of words. It has only the flags before a mistake, and then no arguments.
type reading struct {
	flags, args []string
	dash        int
	mistake     string
}

func (r reading) equal(other reading) bool {
	if r.mistake == "unknown" { // pflag has set the letters before the unknown one
		return other.mistake == r.mistake && len(r.flags) >= len(other.flags) && slices.Equal(r.flags[:len(other.flags)], other.flags)
	}
	return slices.Equal(r.flags, other.flags) && slices.Equal(r.args, other.args) && r.dash == other.dash && r.mistake == other.mistake
}

func readByPflag(words []string) (r reading) {
	set := someFlags()
	err := set.ParseAll(words, func(f *pflag.Flag, value string) error {
		r.flags = append(r.flags, f.Name+"="+value)
		return nil
	})
	if _, lacks := errors.AsType[*pflag.ValueRequiredError](err); lacks {
		return reading{flags: r.flags, mistake: "no value"}
	} else if err != nil {
		return reading{flags: r.flags, mistake: "unknown"}
	}
	return reading{flags: r.flags, args: set.Args(), dash: set.ArgsLenAtDash()}
}

func readTokens(tokens []Token) reading {
	r := reading{dash: -1}
	for _, t := range tokens {
		switch {
		case t.Kind == Unknown:
			return reading{flags: r.flags, mistake: "unknown"}
		case t.LacksValue():
			return reading{flags: r.flags, mistake: "no value"}
		case t.Kind == DoubleDash:
			r.dash = len(r.args)
		case t.Kind == Argument:
			r.args = append(r.args, t.Value)
		case t.HasValue:
			r.flags = append(r.flags, t.Declared.Name+"="+t.Value)
		default:
			r.flags = append(r.flags, t.Declared.Name+"="+t.Declared.NoOptDefVal)
		}
	}
	return r
}

// compareWithPflag returns the mistake that the line has, or "".
func compareWithPflag(t *testing.T, line string) string {
	t.Helper()
	words := strings.Split(line, " ")
	tokens, want := Split(LookupIn(someFlags()), words), readByPflag(words)
	if got := readTokens(tokens); !want.equal(got) {
		t.Errorf("%q: the tokens say %+v, and pflag %+v", words, got, want)
	}
	if joined := Join(tokens); !want.equal(readTokens(Split(LookupIn(someFlags()), joined))) || readByPflag(joined).mistake != want.mistake {
		t.Errorf("%q: joined as %q, it means something else", words, joined)
	}
	return want.mistake
}

func TestRandomLinesAreReadAsByPflag(t *testing.T) {
	t.Parallel()
	parts := []string{" ", " ", " ", " -", " -", " --", " -s", " -w", " --wait", " --id", " --chaos", "-", "=", "s", "w", "c", "0", "5", "shared", "é"}
	random, seen := rand.New(rand.NewPCG(1, 2)), map[string]int{}
	for range 20_000 {
		var line strings.Builder
		for range 1 + random.IntN(8) {
			line.WriteString(parts[random.IntN(len(parts))])
		}
		seen[compareWithPflag(t, line.String())]++
	}
	if min(seen[""], seen["unknown"], seen["no value"]) < 1000 {
		t.Errorf("too few lines of one outcome: %v", seen)
	}
}

func FuzzLineIsReadAsByPflag(f *testing.F) {
	for _, line := range []string{"-sw5 a", "-w= -s=", "--wait -- -- -s", "-w  --id=", "-c5 --chaos 5", "-0 -1", "---s", "--=s", "-sw"} {
		f.Add(line)
	}
	f.Fuzz(func(t *testing.T, line string) {
		if strings.Contains(line, "test.") {
			t.Skip("pflag passes over the flags of 'go test'")
		}
		compareWithPflag(t, line)
	})
}
