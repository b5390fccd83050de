package cmd

import (
	"slices"
	"strings"
	"testing"

	"github.com/spf13/cobra"
	"github.com/stretchr/testify/assert"

	"github.com/zooctl/zooctl/cmd/internal/cli"
	"github.com/zooctl/zooctl/cmd/internal/cmdline/guess"
	"github.com/zooctl/zooctl/cmd/internal/cmdline/spec"
	"github.com/zooctl/zooctl/cmd/internal/cmdline/token"
	"github.com/zooctl/zooctl/cmd/internal/report/exit"
)

func TestCommandAndFlagAliasesAreParsedLikeTheirStandardSpellings(t *testing.T) {
	t.Parallel()
	for line, same := range map[string]string{
		"lock /l -- job":                    "lock run /l -- job",
		"lock -n /l -- ls":                  "lock run /l --try -- ls",
		"-z h lock -s -w 5 /a /b -- job -n": "lock run /a /b -z h -s -w 5 -- job -n",
		"lock /l -c job":                    "lock run /l -c job",
		"lock --nowait /l -- job --nowait":  "lock run /l --try -- job --nowait",
		"elect /e --name --name -- job":     "elect run /e --id=--name -- job",
		"semaphore --slots 3 /s -- job":     "semaphore run /s --permits 3 -- job",
		"lock status /l":                    "lock ls /l",
		"elect leader /e":                   "elect who /e",
		"queue put /q x":                    "queue push /q x",
		"counter incr /c":                   "counter add /c",
		"cluster create --nodes=3":          "cluster up -n 3",
		"--endpoints h ls / --recurse":      "-z h ls / -R",
		"watch --prefix /a":                 "watch -r /a",
		"watch -type=keyprefix -key=/a":     "watch -r /a",
		"import /to -f b.json":              "import b.json /to",
		"restore --to /to --file=b.json":    "import b.json /to",
		"elect --listen /e":                 "elect watch /e",
		"leader /e":                         "elect who /e",
		"barrier /b --count 2":              "barrier enter /b -n 2",
		"barrier /b 2 -- job":               "barrier run /b -n 2 -- job",
		"sem acquire /s 3 -- job":           "semaphore run /s --permits 3 -- job",
		"flock -n /l -c job":                "lock run /l --try -c job",
		"endpoint status -w table":          "health -o table",
		"config set-context dev --server h": "context add dev -z h",
		"config use-context dev":            "context use dev",
		"-server h:1 getAcl /a":             "acl get /a -z h:1",
		"ls / -server h:1":                  "ls / -z h:1",
		"kv get -keys /a":                   "ls /a",
		"GET /a --json":                     "get /a -o json",
		"create /a --data x":                "create /a x",
		"decr /c":                           "counter add /c -1",
		"incr /c --by 5":                    "counter add /c 5",
		"lock --nonblock /l -- job":         "lock run /l --try -- job",
		"ruok":                              "admin ruok",
		"set /a -- --server":                "set -- /a --server",

		"-timeout 3000 -server h rm /a":            "rm /a -z h --session-timeout 3000ms",
		"stat / -timeout=3000":                     "stat / --session-timeout 3000ms",
		"-quiet pool wait /p --forget":             "pool wait /p --forget --quiet",
		"watch /a --once":                          "watch /a --count 1",
		"wait --for=create /x --timeout=30s":       "wait /x -w 30s",
		"lock /l -timeout=5s -- job":               "lock run /l -w 5s -- job",
		"lock /l --timeout 5 -- job --timeout 1":   "lock run /l -w 5 -- job --timeout 1",
		"lock /l --timeout 5 -w 1 -- job":          "lock run /l --timeout 5 -w 1 -- job",
		"--server h wait /x --timeout 5":           "wait /x -z h -w 5",
		"queue push /q x --identity a --timeout 5": "queue push /q x --id a --timeout 5",
		"enqueue /q x --timeout 5":                 "queue push /q x --timeout 5",
	} {
		checkParsesLike(t, line, same)
	}
}

// noEnsemble is an environment that selects an undefined connection context, so that a command line that is accepted by
// mistake cannot reach a server.
var noEnsemble = map[string]string{"ZOOCTL_CONTEXT": "missing"}

func TestUsageErrorsSuggestCorrectCommand(t *testing.T) {
	t.Parallel()
	for line, want := range map[string]string{
		"lock try /l -- job":       "did you mean 'zooctl lock run --try /l -- job'?",
		"lock /l run -- job":       "'zooctl lock run /l -- job'",
		"lock /l /bin/job":         "'zooctl lock run /l -- /bin/job'",
		"lock -n /l job":           "'zooctl lock run -n /l -- job'",
		"lock /l --tyr 1 -- job":   "did you mean '--try'?",
		"lock xyzzy":               "ask, break, check,",
		"cluster delete":           "did you mean 'down'?",
		"cluster start":            "did you mean 'cluster up'",
		"cluster start -n 3":       "-n belongs to 'cluster up'",
		"barrier wait /b -n 3":     "'zooctl barrier enter /b -n 3'",
		"barrier wait -n 3":        "-n belongs to 'barrier enter'; run 'zooctl help barrier wait' for usage\nhint: example: zooctl barrier enter ",
		"set /a x --ttl 1m":        "'zooctl create -p /a VALUE --ttl 1m'",
		"set --ttl 1m":             "--ttl belongs to 'create'",
		"create /a --xyzzy x":      "example: zooctl create ",
		"lock help":                "hint: 'zooctl help lock'",
		"queue get /q":             "did you mean 'zooctl queue peek /q' or 'zooctl queue pop /q'?",
		"rm --recurse /a":          "did you mean 'zooctl rm --recursive /a'?",
		"backup /app":              "'zooctl export /app'",
		"kv delete -recurse /a":    "'zooctl rm --recursive /a'",
		"apply -f b.json":          "'zooctl apply b.json'",
		"import -f b --overwrite":  "'zooctl import b --overwrite'",
		"export /a -f b.json":      "'zooctl export /a b.json'",
		"counter set /c --value 1": "'zooctl counter set /c 1'",
		"config delete-context a":  "'zooctl context rm a'",
		"elect /e node1":           "'zooctl elect run /e --id node1 -- CMD'",
		"elect /e try -- job":      "'zooctl elect run --try /e -- job'",
		"lock /l status":           "'zooctl lock ls /l'",
		"decr":                     "'counter add'",
		"import --to /a":           "unknown flag --to",
		"addWatch -m PERMANENT /a": "must be PERSISTENT or",
		"dump":                     "did you mean 'export'?",
		"restore --typo":           "did you mean 'import'?",
		"unlock /l":                "'zooctl lock release /l'",
		"tls":                      "hint: see 'zooctl help auth'",
		"ls --limit x":             "run 'zooctl help ls' for usage\nhint: example: zooctl ls ",
		"pool submit /p x --after": "example: zooctl pool submit /jobs video.webm --after render",

		"set --field .replicas /a 5": "'update'; run 'zooctl help set' for usage\nhint: example: zooctl update /app/config --field",
		"edit /a --field .replicas":  "example: zooctl update /app/config --field",
		"watch --children /a":        "use '--event children'",
		"watch /a --exec job":        "as in PATH -- CMD",
		"watch --gone /a":            "belongs to 'wait'; run 'zooctl help watch' for usage",
		"rm -q /a":                   "'zooctl rm --quiet /a'",
		"-q ls /a":                   "--quiet",
		"lock run /l -q -- job -q":   "'zooctl lock run /l --quiet -- job ",
		"conf":                       "did you mean 'zooctl admin conf'",
		"snapshot snapshot.100":      "'zooctl help disk'",
		"create -e /a x -- job":      "'zooctl group join PATH -- CMD'",
		"create /a two words":        "hint: quote a value that contains spaces",

		"queue work /q --exit-when-empty -- job": "'zooctl queue work /q --until-empty -- job'",
		"barrier create /b -n 3":                 "'zooctl barrier enter /b -n 3'",
		"barrier wait /b --try":                  "use -w 0",
		"pool retry /p":                          "'zooctl pool submit --again /p'",
		"pool submit /p x --wait":                "belongs to 'pool wait'",
		"queue celar /q":                         "'zooctl queue clear /q'",
		"cluster up --bind 127.0.0.1":            "--listen",
		"cluster up --host 127.0.0.1":            "--listen",
		"lock check /l":                          "'zooctl status /l'",
		"queue work /q --once -- job":            "'zooctl queue work /q --until-empty -- CMD'",
		"pool unknown":                           "example: run=",
		"cluster dwn":                            "did you mean 'down'?",

		"lock run --max 3 /l -- job":      "'zooctl semaphore run --permits 3 /l -- job'",
		"lock /l --permits=3 -- job":      "'zooctl semaphore run /l --permits",
		"lock run /l -j 3 -- job":         "'zooctl semaphore run /l --permits 3 -- job'",
		"lock run /l --max 3 -s -- job":   "use 'semaphore run'",
		"lock run /l --max 3m -- job":     "'zooctl lock run /l --max-hold 3m -- job'",
		"lock run /l make -j 3":           "'zooctl lock run /l -- make ARGS'",
		"lock acquire try /l -- job":      `unknown command "acquire"`,
		"lock acquire try -- job":         `unknown command "acquire"`,
		"elect /e sudo -- job":            "'zooctl elect run /e --id sudo -- job'",
		"pool wait /p --forget -quiet":    "'zooctl pool wait /p --forget --quiet'",
		"get --key k.pem /a":              "'zooctl get --tls-key k.pem /a'",
		"watch /a --key=/k.pem":           "'zooctl watch /a --tls-key /k.pem'",
		"wait /a -timeout 3000":           "'zooctl wait /a --session-timeout 3000ms'",
		"mirror /a m -once -delete-extra": "'zooctl mirror /a m --once --delete-extra'",
		"queue take /q --timeout 10s":     "'zooctl queue pop /q -w 10s'",
	} {
		status, out := runLine(t, noEnsemble, strings.Fields(line)...)
		assert.Equal(t, exit.Usage, status, "exit code of %q:\n%s", line, out)
		assert.Contains(t, out, want, "output of %q", line)
	}
}

func TestHintsAreNoMoreDestructiveThanTheRequest(t *testing.T) {
	t.Parallel()
	for line, unwanted := range map[string]string{
		"cluster stop": "down", "cluster stop --all": "down", "cluster restart --all": "down", "cluster stop --keep-data": "down",
		"barrier reset /b": "barrier set", "barrier get /b": "barrier set", "queue top /q": "queue pop", "lock read /l": "lock break",
		"pool ls /p --all": "cancel", "queue ls /q --all": "queue pop", "pool submit /p x --wait": "drain", "lock unlock /l": "lock break",
		"pool clean /p": "rm -r", "latch delete //": "rm -r /", "latch create": "rm -r", "latch unknown": "rm -r",
	} {
		status, out := runLine(t, noEnsemble, strings.Fields(line)...)
		assert.Equal(t, exit.Usage, status, "exit code of %q:\n%s", line, out)
		assert.NotContains(t, out, unwanted, "output of %q", line)
	}
}

func TestFirstExampleOfEachWaitingCommandLimitsTheWait(t *testing.T) {
	t.Parallel()
	checkEachCommand(t, func(t *testing.T, c *cobra.Command) {
		if name := cli.CommandName(c); spec.HasWaitFlag(c) && name != "health" { // health waits only with -w
			assert.Contains(t, guess.Example(c, ""), " -w ", "first example of %s", name)
		}
	})
}

func TestSuggestedCorrectionsOmitSecrets(t *testing.T) {
	t.Parallel()
	for _, line := range []string{
		"put /a hush", "set /a --value hush", "del /a --auth digest:bob:hush", "del /a --tls-password hush", "del /a -z bob:hush@h",
		"lock /l job --password hush", "lock try /l -c hush", "acl grant /a digest:bob:hush:r", "patch /a --field .pw=hush",
		"sett /a hush", "sett /a /hush", "lock /l mysql\t-phush", "lock /l PW=hush ./job", "del /a --auth hush", "wait /a --valeu-re hush",
	} {
		_, out := runLine(t, noEnsemble, strings.Split(line, " ")...)
		assert.NotContains(t, out, "hush", "output of %q", line)
		assert.Contains(t, out, "did you mean 'zooctl ", "output of %q", line)
	}
}

func TestHelpFindsPagesByKeyword(t *testing.T) {
	t.Parallel()
	for query, page := range map[string]string{
		"backup": "export", "restore": "import", "TLS": "auth", "kerberos": "auth", "wildcards": "patterns", "ttl": "create",
		"leader election": "elect",
	} {
		line := "help " + query
		status, out := runLine(t, nil, strings.Fields(line)...)
		assert.Equal(t, exit.OK, status, "exit code of %q:\n%s", line, out)
		assert.Contains(t, out, "'zooctl help "+page+"'", "output of %q", line)
	}
}

// The error must suggest "--" without repeating the rejected znode value, which may be a secret.
func TestErrorForValueThatLooksLikeAFlagSuggestsDoubleDash(t *testing.T) {
	t.Parallel()
	for _, command := range []string{"set", "create", "queue push", "pool submit"} {
		for _, value := range []string{
			"-----BEGIN KEY-----\nhush\n", "---\na: hush", "-- hush", "--x9Zq7hush", "--a b hush", "--key=hush", "--=hush", "-Xmx2g hush", "-very hush",
			"-pw-hush", "-oh hush", "-zoo hush", "-z9:hush", "- hush", "-éhush",
		} {
			line := append(strings.Fields(command), "/a", value)
			status, out := runLine(t, noEnsemble, line...)
			assert.Equal(t, exit.Usage, status, "exit code of %q:\n%s", line, out)
			assert.NotContains(t, out, "hush", "output of %q", line)
			assert.Contains(t, out, command+" PATH -- VALUE", "output of %q", line)
		}
	}
}

func TestEveryCommandHasAnExampleToShowInUsageErrors(t *testing.T) {
	t.Parallel()
	checkEachCommand(t, func(t *testing.T, c *cobra.Command) {
		if !c.Hidden && guess.Example(c, "") == "" {
			t.Errorf("help %s has no example that runs the command itself", cli.CommandName(c))
		}
	})
}

// A command that can delete or overwrite data must have no aliases. No name or alias may refer to two commands.
func TestDestructiveCommandsHaveNoAliases(t *testing.T) {
	t.Parallel()

	seen := map[string]bool{}
	for all := slices.Clone(Tree().Commands()); len(all) > 0; all = append(all[1:], all[0].Commands()...) {
		c := all[0]
		keepsData := c.Flags().Lookup("overwrite") != nil // a command with --overwrite replaces no data by default
		if len(c.Aliases) > 0 && !keepsData && spec.Has(c, spec.UsesMutationPipeline|spec.Deletes|spec.ChangesFiles) {
			t.Errorf("%s: the command can delete or overwrite data: move its aliases to SuggestFor", sourceOf(c.CommandPath()))
		}

		for _, name := range append([]string{c.Name()}, c.Aliases...) {
			if name = c.Parent().CommandPath() + " " + name; seen[name] {
				t.Errorf("%s: %s names two commands", sourceOf(c.CommandPath()), name)
			}
			seen[name] = true
		}
	}
}

func FuzzGuessesLeaveValidLinesAlone(f *testing.F) {
	for _, line := range []string{"lock -n /l -- job", "lock run /l --id --name -- job --read", "--server h ls", "-- lock /l", "lock  --", "kv put -cas /a", "import /a -f b", "elect /e a b", "-server h decr"} {
		f.Add(line)
	}

	root := Tree()
	f.Fuzz(func(t *testing.T, line string) {
		words := strings.Split(line, " ")
		guess.CorrectionHint(root, words, guess.HintOptions{HasInput: true, SimilarFlag: func(*cobra.Command, string) string { return "" }}) // must not panic

		plain, got := token.Read(root, words), guess.Read(root, words)
		if !guess.IsMalformed(plain) && !spec.Has(plain.Command, spec.Group) && !slices.Equal(got.Words, words) {
			t.Errorf("guess.Read(%q) = %q, want the valid command line unchanged", words, got.Words)
		}
	})
}
