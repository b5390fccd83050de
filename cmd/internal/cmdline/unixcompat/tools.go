package unixcompat

import (
	"slices"
	"strconv"
	"strings"
	"sync"

	"github.com/zooctl/zooctl/cmd/internal/cmdline/token"
	"github.com/zooctl/zooctl/cmd/internal/render"
	"github.com/zooctl/zooctl/internal/text/hints"
)

// tools returns the translation rules for each Unix tool, by name. find has its own parser in find.go.
var tools = sync.OnceValue(func() map[string]*tool {
	return map[string]*tool{
		"grep": {
			equivalents: map[string]string{
				"-r -R --recursive -n --line-number -H --with-filename --color --colour": "",
				"-h": "--no-path", "--no-filename": "--no-path", "--files-with-matches": "-l",
			},
			hints: map[string]hints.Hint{
				"-A -B -C --after-context --before-context": grepWithContext,
				"--include --exclude --exclude-dir":         "a PATH may be a pattern, such as '/app/**/*.json'",
				"-P --perl-regexp":                          `\d, \w, \b and *? work without it`,
				"-f --file":                                 `each line of RE is an alternative, so in sh RE may be "$(cat FILE)"`,
				"-s --no-messages":                          "in sh, '2>/dev/null' hides the znodes that may not be read",
				"-a --text":                                 grepBinary,
			},
			unsupportedLetters: "bdDITuUVZ0123456789",
			fallbackHint:       useOwnTool,
			finish:             finishGrep,
		},
		"ls": {
			equivalents: map[string]string{
				"-a -A --all --almost-all -F --classify -p -C --color": "",
				"-h": "--human-readable", "-S": "--sort=size", "-t": "--sort=modified",
			},
			hints: map[string]hints.Hint{
				"-c -u -U -X -v --time": "--sort takes name, size, children, version, modified or created",
				"-i --inode":            showCzxid,
				"-g -n -Z":              showACL,
			},
			unsupportedLetters: "bBDfGHIkLmNqQTx",
			fallbackHint:       listAsJSON,
			finish:             finishLs,
		},
		"du": {
			equivalents: map[string]string{
				"-b --bytes --apparent-size -x": "", "-a --all": unlimitedDepthFlag,
				"-h": "--human-readable", "-d --max-depth": "--depth=",
			},
			hints: map[string]hints.Hint{
				"-c --total":     "the row of PATH is the total",
				"-t --threshold": "--limit N shows the largest subtrees",
			},
			unsupportedLetters: "0BDHkLlmPSX",
			fallbackHint:       "piped output shows sizes in bytes; add -h for units",
			finish:             finishDu,
		},
		"tree": {
			equivalents: map[string]string{"-a -C -n --noreport": "", "-L": "-L=", "-s": "--long", "-h": "--human-readable"},
			hints: map[string]hints.Hint{
				"-d":    findParents,
				"-f -i": findPaths,
				"-P -I": findByName,
				"-J":    "-o json prints the tree as JSON",
				"--du":  addUpSizes,
			},
			unsupportedLetters: "AcDFgHNpqQrRStTuUvxX",
			fallbackHint:       listTimes,
			finish:             finishTree,
		},
		"rm": {
			equivalents: map[string]string{"-R": "-r", "-d --dir --preserve-root": ""},
			hints:       map[string]hints.Hint{"-i -I --interactive --verbose": "--dry-run lists what would be deleted; on a terminal, -r and patterns ask first"},
			finish:      finishRm,
		},
		"cp": {
			equivalents: map[string]string{"-v --verbose -T --no-target-directory": ""},
			hints: map[string]hints.Hint{
				"-f --force -u --update": "use --overwrite instead to replace existing znodes",
				"-i -n --no-clobber":     showDifferences,
				"-a -p --archive":        "cp always takes the whole subtree; the servers set times and versions",
			},
			unsupportedLetters: "bdHlLPsStxZ",
			fallbackHint:       copyOneSubtree,
		},
		"mv": {
			equivalents: map[string]string{"-v --verbose -T --no-target-directory": ""},
			hints: map[string]hints.Hint{
				"-f --force -i -u": overwriteInstead,
				"-n --no-clobber":  checkDestination,
			},
			unsupportedLetters: "bStZ",
			fallbackHint:       moveOneSubtree,
		},
		"diff": {
			equivalents: map[string]string{"-u --unified -N --new-file --color": ""},
			hints: map[string]hints.Hint{
				"-q --brief -s":   diffQuietly,
				"-x -X --exclude": "--ignore PATTERN leaves out znodes, --ignore .FIELD a field of JSON",
			},
			unsupportedLetters: "abBcCdDeEFiIlnpStTUwWZ",
			fallbackHint:       useOwnTool,
		},
	}
})

// finishGrep joins the -e expressions into the first argument, so that all other arguments are paths.
func finishGrep(tokens []token.Token) ([]token.Token, error) {
	var expressions []string
	var flags, paths []token.Token
	for _, w := range tokens {
		switch {
		case w.Name == "-o" && !slices.Contains(render.Formats(), w.Value):
			return nil, &UnsupportedError{"-o selects the output format in zooctl", "use --only-matching to print only the parts that match"}
		case w.LacksValue(): // after reordering, the flag would consume the first argument
			return tokens, nil
		case w.Name == "-e" || w.Name == "--regexp":
			expressions = append(expressions, w.Value)
		case w.Kind == token.Argument:
			paths = append(paths, w)
		case w.Kind != token.DoubleDash:
			flags = append(flags, w)
		}
	}
	if expressions == nil {
		return tokens, nil
	}

	args := append([]token.Token{{Value: strings.Join(expressions, "\n")}}, paths...)
	if slices.ContainsFunc(args, func(w token.Token) bool { return strings.HasPrefix(w.Value, "-") }) {
		flags = append(flags, token.Token{Kind: token.DoubleDash})
	}
	return append(flags, args...), nil
}

// finishLs rejects "ls -ltr" and similar, because zooctl's -r means recursive, not reverse.
func finishLs(tokens []token.Token) ([]token.Token, error) {
	has := func(name string) bool {
		return slices.ContainsFunc(tokens, func(w token.Token) bool { return w.Name == name && !w.HasValue })
	}
	if (has("--sort=modified") || has("--sort=size")) && has("-r") {
		return nil, &UnsupportedError{"-r is ambiguous: it means reverse in Unix ls, but recursive in other zooctl commands", "use --reverse to reverse the order, or -R to list the subtree"}
	}
	return tokens, nil
}

// unlimitedDepthFlag is the translation of du -a. No path is this deep.
const unlimitedDepthFlag = "--depth=1000000"

// finishDu lets an explicit depth override -a.
func finishDu(tokens []token.Token) ([]token.Token, error) {
	if slices.ContainsFunc(tokens, func(w token.Token) bool { return w.Name == "--depth" }) {
		tokens = slices.DeleteFunc(tokens, func(w token.Token) bool { return w.Name == unlimitedDepthFlag })
	}
	return tokens, nil
}

// finishTree translates -L to --depth. Like tree(1) it rejects -L 0, which as --depth 0 would mean unlimited.
func finishTree(tokens []token.Token) ([]token.Token, error) {
	for i, w := range tokens {
		if w.Name != "-L" {
			continue
		}
		if w.Value == "0" {
			return nil, &UnsupportedError{"-L must be at least 1", "without -L, tree draws all levels"}
		}
		tokens[i].Name = "--depth"
	}
	return tokens, nil
}

// finishRm rejects -v without a number, because zooctl's -v means version, not verbose.
func finishRm(tokens []token.Token) ([]token.Token, error) {
	for _, w := range tokens {
		if _, err := strconv.ParseInt(w.Value, 0, 64); w.Name == "-v" && err != nil {
			return nil, &UnsupportedError{"-v takes the version of the znode, which is a number", "--dry-run lists what would be deleted"}
		}
	}
	return tokens, nil
}
