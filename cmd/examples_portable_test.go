//go:build unix

package cmd

import (
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"
)

// notOnAMac has what bash 3.2 or BSD's tools lack, with a sample of each.
var notOnAMac = map[string]string{
	`\b(mapfile|readarray|coproc)\b`:                     "mapfile -t lines",
	`\b(declare|local|typeset) -[a-z]*[Agnlu]`:           "declare -A seen",
	`(^|[;&] *|do |then )wait -[nfp]\b`:                  "wait -n",
	`\$\{\w+(\[[^]]*\])?(,|\^|@[A-Za-z])|\$\{\w+\[-\d`:   "${name,,}",
	`&>>|\|&|;;&|\[\[ -v |exec \{\w+\}`:                  "job |& tee log",
	`\$\{?(BASHPID|EPOCH\w+|SRANDOM)`:                    "--pid $BASHPID",
	`(source|\.) <\(.* bash\)`:                           "source <(zooctl completion bash)", // bash 3.2 reads nothing from it
	`read -[a-z]*[iN]|read .*-t 0?\.\d`:                  "read -t 0.1",
	tool + `(timeout|setsid|nproc|tac|shuf|\w+\dsum)\b `: "timeout 5 job",
	tool + `(sed -[a-z]*[iz]|date .*(-d |%N)|stat -c|readlink -[em]|xargs .*-d|grep -[a-zA-Z]*P|head -[nc] ?-|base64 -w)`: "x | sed -i s/a/b/",
	tool + `(find .*-printf|hostname -[Ii]|sleep inf|mktemp -p|(cp|mv) -[a-z]*[tT] )`:                                     "$(hostname -I)",
	tool + `(cat|chmod|chown|cp|cut|date|head|ln|mkdir|mktemp|mv|sed|tail|tr|wc|xargs)( -\w+)* --\w`:                      "x && mkdir --parents a",
}

// tool matches what comes before the name of a program in a line of a shell.
const tool = "(^ *(\\$ )?|[;&|(`] *|do |then )"

// Of a page, the lines for a shell are those in blocks of sh, those after a prompt, and the one that sets up a shell.
var (
	shellBlock = regexp.MustCompile("(?s)```(?:sh|bash)\n(.*?)```")
	typedLine  = regexp.MustCompile(`(?m)^ *(\$ .*|\| bash \|.*)`)
	commented  = regexp.MustCompile(`(?m)^ *(\$ )?(zooctl|for) .*  # .*`)
	hintText   = regexp.MustCompile(`hints\.Hint = (".*")`)
	quoted     = regexp.MustCompile("`[^`]*`")
)

// TestExamplesNeedNoMoreThanAMacHas searches help, hints, the manual and the scripts for users.
func TestExamplesNeedNoMoreThanAMacHas(t *testing.T) {
	t.Parallel()
	typed := exampleLines()
	for _, page := range textsOf(t, "../README.md", "../docs/*/*.md") {
		for _, found := range append(shellBlock.FindAllStringSubmatch(page, -1), typedLine.FindAllStringSubmatch(page, -1)...) {
			typed = append(typed, found[1])
		}
	}
	withoutHints := len(typed)
	for _, source := range textsOf(t, "../[a-z]*/*.go", "../[a-z]*/*/*.go", "../[a-z]*/*/*/*.go", "../[a-z]*/*/*/*/*.go") {
		for _, hint := range hintText.FindAllString(source, -1) {
			typed = append(typed, quoted.FindAllString(hint, -1)...)
		}
	}
	if len(typed) == withoutHints {
		t.Error("found no suggested commands in the hints")
	}
	for _, text := range typed {
		if strings.Contains(text, "$HOSTNAME") && !strings.Contains(text, "#!/bin/bash") {
			t.Errorf("zsh has no $HOSTNAME: %s", text)
		}
		if pasted := commented.FindString(text); pasted != "" && !strings.HasPrefix(text, "#") {
			t.Errorf("at its prompt, zsh takes a comment for arguments: %s", pasted)
		}
	}
	lines := strings.Split(strings.Join(append(typed, textsOf(t, "complete.bash", "../scripts/examples/*.sh")...), "\n"), "\n")
	for pattern, sample := range notOnAMac {
		lacking := regexp.MustCompile(pattern)
		if !lacking.MatchString(sample) {
			t.Errorf("%s misses %s", pattern, sample)
		}
		for _, line := range lines {
			if found := lacking.FindString(line); found != "" && !strings.HasPrefix(strings.TrimSpace(line), "#") {
				t.Errorf("a Mac lacks %q: %s", found, line)
			}
		}
	}
}

// textsOf returns the content of the files that match the patterns.
func textsOf(t *testing.T, patterns ...string) (texts []string) {
	t.Helper()
	for _, pattern := range patterns {
		files, _ := filepath.Glob(pattern)
		if len(files) == 0 {
			t.Fatalf("no file is named %s", pattern)
		}
		for _, file := range files {
			text, err := os.ReadFile(file)
			if err != nil {
				t.Fatal(err)
			}
			texts = append(texts, string(text))
		}
	}
	return texts
}
