package cmd

import (
	"maps"
	"math/rand/v2"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"
	"github.com/stretchr/testify/assert"

	"github.com/zooctl/zooctl/cmd/internal/cli"
	"github.com/zooctl/zooctl/cmd/internal/cmdline/spec"
	"github.com/zooctl/zooctl/internal/testutil/testkind"
)

// invocation is the result of parsing a command line.
type invocation struct {
	command string
	flags   map[string]string
	args    []string
	program []string
}

func (in invocation) equal(other invocation) bool {
	return in.command == other.command && maps.Equal(in.flags, other.flags) && slices.Equal(in.args, other.args) && slices.Equal(in.program, other.program)
}

// anyValue is a flag value that accepts and records any text.
type anyValue struct {
	pflag.Value

	name string
	into map[string]string
}

func (v anyValue) Set(text string) error {
	v.into[v.name] = text
	return nil
}

// parseInvocation parses a command line without running the command. It also returns any output, such as usage
// errors.
func parseInvocation(t *testing.T, words []string) (invocation, string) {
	t.Helper()
	got := invocation{flags: map[string]string{}}
	record := func(f *pflag.Flag) { f.Value = anyValue{f.Value, f.Name, got.flags} }

	var out strings.Builder
	a := cli.New(cli.NoInput, &out, &out, func(string) string { return "" }, func(a *cli.App) *cobra.Command {
		root := newRoot(a)
		root.PersistentPreRunE = nil
		root.PersistentFlags().VisitAll(record)

		forEachCommand(root, func(c *cobra.Command) {
			c.Flags().VisitAll(record)
			c.PersistentFlags().VisitAll(record)
			c.Args, c.PersistentPreRunE = cobra.ArbitraryArgs, nil
			c.RunE = func(c *cobra.Command, args []string) (err error) {
				got.command, got.args = cli.CommandName(c), args
				if spec.Has(c, spec.Program) {
					got.args, got.program, err = cli.CutAtDash(c, args)
				}
				return err
			}
		})

		return root
	})
	a.Shell.InShell = true
	defer a.Shell.Close()

	a.Run(t.Context(), words)
	return got, out.String()
}

// checkParsesLike checks that two command lines produce the same invocation.
func checkParsesLike(t *testing.T, line, canonical string) {
	t.Helper()
	want, out := parseInvocation(t, strings.Fields(canonical))
	assert.NotEmpty(t, want.command, "command selected by %q:\n%s", canonical, out)
	if got, out := parseInvocation(t, strings.Fields(line)); !got.equal(want) {
		t.Errorf("%q was parsed as %q, want %q\n%s", line, got, want, out)
	}
}

// lineGenerator generates random command lines for one command.
type lineGenerator struct {
	*rand.Rand

	cmd *cobra.Command
}

func (g lineGenerator) oneOf(words ...string) string { return words[g.IntN(len(words))] }

// invocation returns random flags and arguments. The flag values are chosen to resemble flags or command names.
func (g lineGenerator) invocation() invocation {
	m := invocation{command: cli.CommandName(g.cmd), flags: map[string]string{}}
	choose := func(f *pflag.Flag) {
		odds := 10
		if f.Shorthand != "" {
			odds = 2
		}
		switch {
		case g.IntN(odds) > 0, f.Name == "regexp": // never pick grep's --regexp, which changes the number of arguments
		case f.Name == "timeout" && spec.WaitsByDefault(g.cmd): // it means -w after the command's name, but not before
		case f.NoOptDefVal != "":
			m.flags[f.Name] = g.oneOf(f.NoOptDefVal, f.NoOptDefVal, f.NoOptDefVal, "false")
		case f.Name == "output": // use a valid format, or grep and find would read -o as the GNU option
			m.flags[f.Name] = "json"
		case strings.HasPrefix(f.Value.Type(), "int"):
			m.flags[f.Name] = g.oneOf("5", "-1")
		default:
			m.flags[f.Name] = g.oneOf("5", "-1", "", "--", "-h", "-n", "-t", "!", "a=b", "get", "--quiet")
		}
	}

	g.cmd.LocalFlags().VisitAll(choose)
	g.cmd.InheritedFlags().VisitAll(choose)

	for _, arg := range spec.Of(g.cmd).Args {
		if arg.Kind == spec.Word && spec.Has(g.cmd, spec.NegativeNumbers) {
			m.args = append(m.args, g.oneOf("-1", "-20", "3"))
		} else {
			m.args = append(m.args, g.oneOf("/a", "b", "7"))
		}
	}

	if spec.Has(g.cmd, spec.Program) {
		m.program = []string{"sleep", "-w", "-1", "--", "-o"}
	}
	return m
}

// spell formats a flag and its value in a randomly chosen syntax. The boolean result reports whether more short flags
// can be appended, as in -ab.
func (g lineGenerator) spell(f *pflag.Flag, value string) (words []string, joins bool) {
	long, letter := "--"+f.Name, "-"+f.Shorthand
	ways := [][]string{{long + "=" + value}}
	if f.Shorthand != "" && value != "" {
		ways = append(ways, []string{letter + "=" + value})
	}

	switch {
	case f.NoOptDefVal == "" && f.Shorthand != "" && value != "":
		ways = append(ways, []string{long, value}, []string{letter, value}, []string{letter + value})
	case f.NoOptDefVal == "":
		ways = append(ways, []string{long, value})
	case value == f.NoOptDefVal && f.Shorthand != "" && g.IntN(3) > 0:
		return []string{letter}, true
	case value == f.NoOptDefVal:
		ways = append(ways, []string{long})
	}

	return ways[g.IntN(len(ways))], false
}

// line returns a random command line that should be parsed as m.
func (g lineGenerator) line(m invocation) []string {
	names := strings.Fields(m.command)
	fixed := slices.Concat(names, m.args)
	before := make([][]string, len(fixed)+1) // the flags to insert before each word of fixed, and at the end
	joins := make([]bool, len(before))

	order := slices.Sorted(maps.Keys(m.flags))
	g.Shuffle(len(order), func(i, j int) { order[i], order[j] = order[j], order[i] })
	for _, name := range order {
		first, last := len(names), len(fixed)
		if g.cmd.Root().PersistentFlags().Lookup(name) != nil {
			first = 0
		}
		if spec.Has(g.cmd, spec.ShellOnly) { // put flags before the arguments, which may form a nested command line
			last = len(names)
		}

		at := first + g.IntN(last-first+1)
		words, open := g.spell(g.cmd.Flag(name), m.flags[name])
		if joins[at] && !strings.HasPrefix(words[0], "--") {
			before[at][len(before[at])-1] += words[0][1:]
			words = words[1:]
		}
		before[at], joins[at] = append(before[at], words...), open
	}

	words := before[0]
	for i, word := range fixed {
		words = append(append(words, word), before[i+1]...)
	}
	if m.program != nil {
		words = append(append(words, "--"), m.program...)
	}
	return words
}

func TestFlagsParseIdenticallyInAnyOrderAndSyntax(t *testing.T) {
	testkind.Slow(t)
	testkind.SkipIfShort(t)
	t.Parallel()
	perCommand := 5
	if testkind.Nightly() {
		perCommand = 20
	}

	random, lines := rand.New(rand.NewPCG(1, 2)), 0
	checkEachCommand(t, func(t *testing.T, c *cobra.Command) {
		if c.DisableFlagParsing {
			return
		}

		s := lineGenerator{random, c}
		for range perCommand {
			want := s.invocation()
			words := s.line(want)
			lines++
			if got, out := parseInvocation(t, words); !got.equal(want) {
				t.Errorf("%q was parsed as %q, want %q\n%s", words, got, want, out)
				return
			}
		}
	})

	assert.GreaterOrEqual(t, lines, 100*perCommand, "number of command lines checked")
}

func TestParserDistinguishesFlagsFromValuesThatLookLikeFlags(t *testing.T) {
	t.Parallel()
	for line, canonical := range map[string]string{
		"create /a --acl -t x":           "create /a x --acl=-t",
		"create -t 5 -- /a -t":           "create --ttl=5ms -- /a -t",
		"-yz h deleteall /a -b 5":        "rm -r /a -y -z h",
		"deleteall -- /a -b 5":           "rm -r /a",
		"-v 3 delete /a":                 "rm /a --version=3",
		"delete -yz h /a 3":              "rm /a --version=3 -y -z h",
		"--depth 2 du -h /a":             "du --depth=2 --human-readable /a",
		"find /a -name x -yo json":       "find /a --name=x -y -o json",
		"counter add -1 /c":              "counter add /c -- -1",
		"counter cas /c -1 -- -2":        "counter cas -- /c -1 -2",
		"--id get lock run /l -- sleep":  "lock run /l --id=get -- sleep",
		"lock -w 5 run /l -sv -- sleep ": "lock run /l --wait=5 -s -v -- sleep",
	} {
		checkParsesLike(t, line, canonical)
	}
}

func TestUsageErrorsUseRequestedOutputFormat(t *testing.T) {
	t.Parallel()
	for line, prefix := range map[string]string{
		"get --typo -yo json":            "{",
		"get --typo -o yaml -ojson":      "{",
		"gte --output json":              "{",
		"ls -ltr --output=json":          "{",
		"lock run --typo --id -ojson":    "{", // -ojson selects JSON errors even though it is in the position of the value of --id
		"lock run --typo -- cmd -o json": "zooctl: ",
		"health --typo -yo nagios":       "UNKNOWN",
		"status --typo --output nagios":  "UNKNOWN",
		"-z h lock rnu --try":            `zooctl: lock: unknown command "rnu"`,
		"undo lss --typo":                "zooctl: undo: unknown command \"lss\"\nhint: did you mean 'ls'",
		"undo 12 --typo":                 "zooctl: undo: unknown flag --typo",
		"counter add /c -1 --timeout":    "zooctl: counter add: flag --timeout needs a value",
		"set /a -v -1 -10":               "zooctl: set: unknown flag -10\nhint: a value that begins with - goes after '--'",
		"counter add /c -1.5":            "zooctl: counter add: unknown flag -1.5\n",
		"-s lock run /l -- true":         "zooctl: unknown flag -s\nhint: put the flags of a command after its name",
		"-w 1 -s lock run /l -- true":    "zooctl: unknown flag -w\nhint: put the flags of a command after its name",
		"lock --try run /l -- true":      "zooctl: lock: unknown flag --try\nhint: put the flags of a command after its name",
		"counter add /c -1 -2.5":         "zooctl: counter add: unknown flag -2.5\n",
		"--quite ls /":                   "zooctl: unknown flag --quite\nhint: did you mean 'zooctl ls --quiet /'?",
		"--json ls /":                    "zooctl: unknown flag --json\nhint: use '-o json'",
		"-server h:1 lss":                "zooctl: unknown flag -server\nhint: use '-z HOST:PORT'",
		"ls / -server":                   "zooctl: ls: unknown flag -server\nhint: use '-z HOST:PORT'",
		"deleteall /a -batch 5":          "zooctl: rm: unknown flag -b",
	} {
		status, out := runLine(t, nil, strings.Fields(line)...)
		assert.NotZero(t, status, "exit code of %q", line)
		assert.Regexp(t, "^"+regexp.QuoteMeta(prefix), strings.TrimPrefix(out, "ZOOKEEPER "), "output of %q", line)
	}
}

func TestCompletionParsesFlagsLikeNormalExecution(t *testing.T) {
	t.Parallel()
	for line, want := range map[string]string{
		"get -yo js":                       "json",
		"-yz h counter add /c --format te": "text",
		"counter add /c -1 --format te":    "text",
		"counter add /c -1 --forma":        "--format",
		"ls -a --sort si":                  "size",
		"grep -n x -o js":                  "json",
		"deleteall -f --output=js":         "json",
		"lock run --id -- --layout ka":     "kazoo",
		"lock run --id -o --layo":          "--layout",
		"lock run /l -- cmd -o js":         ":0",
	} {
		_, out := runLine(t, nil, strings.Fields("__completeNoDesc "+line)...)
		if first, _, _ := strings.Cut(out, "\n"); first != want {
			t.Errorf("%s completes to %q, want %q", line, out, want)
		}
	}
}
