package token

import (
	"errors"
	"io"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"

	"github.com/spf13/pflag"
	"github.com/stretchr/testify/assert"
)

func sampleFlags() *pflag.FlagSet {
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

// parseResult is a parsed command line. After an error, it contains only the flags that preceded the error.
type parseResult struct {
	flags, args []string
	dash        int
	errorKind   string
}

func (r parseResult) equal(other parseResult) bool {
	if r.errorKind == "unknown" { // in a group such as -sx, pflag has already set the flags before the unknown letter
		return other.errorKind == r.errorKind && len(r.flags) >= len(other.flags) && slices.Equal(r.flags[:len(other.flags)], other.flags)
	}
	return slices.Equal(r.flags, other.flags) && slices.Equal(r.args, other.args) && r.dash == other.dash && r.errorKind == other.errorKind
}

func parseWithPflag(words []string) (r parseResult) {
	set := sampleFlags()
	err := set.ParseAll(words, func(f *pflag.Flag, value string) error {
		r.flags = append(r.flags, f.Name+"="+value)
		return nil
	})
	if _, lacks := errors.AsType[*pflag.ValueRequiredError](err); lacks {
		return parseResult{flags: r.flags, errorKind: "no value"}
	} else if err != nil {
		return parseResult{flags: r.flags, errorKind: "unknown"}
	}
	return parseResult{flags: r.flags, args: set.Args(), dash: set.ArgsLenAtDash()}
}

func readTokens(tokens []Token) parseResult {
	r := parseResult{dash: -1}
	for _, t := range tokens {
		switch {
		case t.Kind == Unknown:
			return parseResult{flags: r.flags, errorKind: "unknown"}
		case t.LacksValue():
			return parseResult{flags: r.flags, errorKind: "no value"}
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

// compareWithPflag checks that Split and the pflag library parse a command line identically. It returns the kind of
// error that pflag reported, or "" if the line is valid.
func compareWithPflag(t *testing.T, line string) string {
	t.Helper()
	words := strings.Split(line, " ")
	tokens, want := Split(LookupIn(sampleFlags()), words), parseWithPflag(words)
	if got := readTokens(tokens); !want.equal(got) {
		t.Errorf("Split(%q) = %+v, want pflag's result %+v", words, got, want)
	}
	if joined := Join(tokens); !want.equal(readTokens(Split(LookupIn(sampleFlags()), joined))) || parseWithPflag(joined).errorKind != want.errorKind {
		t.Errorf("Join(Split(%q)) = %q, want a line that parses as %+v", words, joined, want)
	}
	return want.errorKind
}

func TestSplitParsesRandomCommandLinesLikePflag(t *testing.T) {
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
	assert.GreaterOrEqual(t, min(seen[""], seen["unknown"], seen["no value"]), 1000, "count of the rarest outcome in %v", seen)
}

func FuzzLineIsReadAsByPflag(f *testing.F) {
	for _, line := range []string{"-sw5 a", "-w= -s=", "--wait -- -- -s", "-w  --id=", "-c5 --chaos 5", "-0 -1", "---s", "--=s", "-sw"} {
		f.Add(line)
	}
	f.Fuzz(func(t *testing.T, line string) {
		if strings.Contains(line, "test.") {
			t.Skip("pflag ignores the flags of 'go test'")
		}
		compareWithPflag(t, line)
	})
}
