package guess

import (
	"slices"
	"strings"
)

// A phrase translates another tool's wording into zooctl's. It applies only to a line that is invalid as typed,
// and only if the translated line is valid or can be corrected further.
//
// typed holds alternatives separated by "|". Lowercase words must start the line. Flags and uppercase words may
// appear anywhere before "--". If both typed and native end in such a word, it is replaced in place, so that it
// keeps its value. A final "/" requires the first argument to be an absolute path.
type phrase struct{ typed, native string }

// acceptedPhrases have only one plausible meaning. They run without comment unless the result is destructive.
var acceptedPhrases = []phrase{
	// a group without a subcommand, or with a verb that the rest of the line disambiguates
	{"lock /|lock acquire|lock take|lock with|flock /", "lock run"},
	{"elect /|elect join|elect start", "elect run"},
	{"semaphore /|semaphore acquire", "semaphore run"},
	{"barrier /", "barrier enter"},
	{"barrier /", "barrier run"},
	{"leader /", "elect who"},
	{"acl /", "acl get"},
	{"quota /", "quota get"},
	{"restore|load", "import"},
	{"ll", "ls -l"},

	// flock
	{"lock --nonblock|lock --nb", "lock --try"},

	// four-letter words
	{"4lw", "admin"},
	{"ruok", "admin ruok"},
	{"mntr", "admin mntr"},
	{"srvr", "admin srvr"},
	{"cons", "admin cons"},
	{"envi", "admin envi"},
	{"wchs", "admin wchs"},

	// etcdctl
	{"endpoint health|endpoint status|healthcheck", "health"},
	{"member list|member ls|members list", "config"},
	{"get --print-value-only|get --raw", "get"},
	{"get --prefix --keys-only|get --recurse --keys", "ls -R"},
	{"elect --listen|elect -l|elect listen", "elect watch"},

	// kubectl
	{"config set-context|context set-context|context set|set-context", "context add"},
	{"config use-context|context use-context|use-context", "context use"},
	{"config get-contexts|context get-contexts|get-contexts|contexts|config view", "context ls"},
	{"cluster-info", "health"},
	{"version --client", "version"},
	{"wait --for=delete", "wait --gone"},
	{"wait --for=create", "wait"},

	// consul
	{"kv get", "get"},
	{"kv ls|kv list|get --keys", "ls"},
	{"kv export", "export"},
	{"kv import", "import"},
	{"get --detailed", "get -s"},
	{"operator raft list-peers", "config"},
	{"watch --type=key", "watch"},
	{"watch --type=keyprefix", "watch -r"},

	// redis-cli
	{"mget", "get"},
	{"setnx", "create"},
	{"incr|incrby", "counter add"},
	{"counter decr|counter dec|counter decrement|decr", "counter add -1"},
	{"rpush|enqueue", "queue push"},
	{"llen", "queue len"},
	{"info", "health"},
	{"client list|sessions list|sessions ls", "sessions"},
}

// suggestedPhrases are ambiguous, only approximate, or able to destroy data.
var suggestedPhrases = []phrase{
	{"lock /", "lock ls"},
	{"elect /", "elect who"},
	{"semaphore /", "semaphore ls"},
	{"barrier /", "barrier wait"},
	{"barrier wait|barrier await", "barrier enter"},
	{"barrier create|barrier init", "barrier enter"},
	{"barrier create|barrier init", "barrier set"},
	{"counter /", "counter get"},
	{"counter /", "counter add"},
	{"counter sub", "counter add -1"},
	{"queue /", "queue ls"},
	{"queue /", "queue push"},
	{"queue /", "queue work"},
	{"queue requeue", "queue dead --retry"},
	{"group /", "group ls"},
	{"group /|service register|services register", "group join"},
	{"latch /", "latch wait"},
	{"latch /", "latch create"},
	{"pool /", "pool status"},
	{"pool retry|pool requeue|pool resubmit", "pool submit --again"},
	{"pool dead|pool failed", "pool ls --state dead"},
	{"pool stop|pool shutdown", "pool drain"},
	{"acl /", "acl set"},
	{"quota /", "quota set"},
	{"lock ls|lock list|queue ls|queue list|catalog services", "status"},

	{"put|upsert|kv put|kv set|set -p", "set --create"},
	{"set --create --ttl|set --ttl|set EX", "create -p --ttl"},
	{"set NX|set --create --cas --modify-index=0", "create -p"},
	{"set --create --cas --modify-index", "set --version"},
	{"create EPHEMERAL", "create -e"},
	{"get_stat", "stat"},
	{"del|rmdir|kv delete|kv del|kv rm", "rm"},
	{"rm --ignore-not-found", "rm -f"},
	{"get --prefix|get --recurse|get --recursive|get -r|get -R", "ls -R"},
	{"get --prefix|get --recurse|get --recursive|get -r|get -R", "export"},
	{"get --watch", "watch --values"},
	{"ls --watch", "watch"},
	{"diff -f", "plan -f"},
	{"snapshot save", "export /"},
	{"snapshot restore", "import"},
	{"health --cluster", "health"}, // in zooctl, --cluster takes a name
	{"ensemble", "cluster"},
	{"alarm list", "doctor"},
	{"import --path|import --prefix|import --root", "import --to"},
	{"config current-context", "context show"},
	{"config delete-context", "context rm"},
	{"lock -n", "semaphore run --permits"},
	{"semaphore -n", "semaphore --permits"},
}

// A translation is the result of applying a phrase to a line.
type translation struct {
	words     []string
	needsPath bool // the first argument must be an absolute path
}

// translate applies each matching phrase to words, which start with a command word. name is the name of the
// command if that word is an alias.
func translate(phrases []phrase, name string, words []string) (all []translation) {
	for _, p := range phrases {
		for typed := range strings.SplitSeq(p.typed, "|") {
			if first, _, _ := strings.Cut(typed, " "); first != name && !strings.EqualFold(first, words[0]) {
				continue
			}
			typed, needsPath := strings.CutSuffix(typed, " /")
			if replaced := replacePhrase(strings.Fields(typed)[1:], strings.Fields(p.native), words[1:]); replaced != nil {
				all = append(all, translation{replaced, needsPath})
			}
		}
	}
	return all
}

// replacePhrase removes typed from words and prepends native. It returns nil if words lacks a part of typed.
func replacePhrase(typed, native, words []string) []string {
	words = slices.Clone(words)
	for n, want := range typed {
		anywhere := want[0] == '-' || want == strings.ToUpper(want)
		keepsPosition := anywhere && n == len(typed)-1 && native[len(native)-1][0] == '-' && !strings.Contains(want, "=")
		at := slices.IndexFunc(words, func(word string) bool {
			if keepsPosition {
				word, _, _ = strings.Cut(word, "=")
			}
			return word == want || (word != "" && word[0] == '-' && "-"+word == want)
		})

		switch {
		case at < 0, at > 0 && !anywhere, slices.Contains(words[:at], "--"):
			return nil
		case keepsPosition:
			words[at], native = renameFlag(words[at], native[len(native)-1]), native[:len(native)-1]
		default:
			words = slices.Delete(words, at, at+1)
		}
	}
	return slices.Concat(native, words)
}

// renameFlag replaces the flag name in word and keeps an attached value.
func renameFlag(word, name string) string {
	if _, value, ok := strings.Cut(word, "="); ok {
		return name + "=" + value
	}
	return name
}

// NeedsOtherCommands reports whether words, which start with the name of a top-level command, may be accepted
// as a different top-level command.
func NeedsOtherCommands(words []string) bool {
	return slices.ContainsFunc(translate(acceptedPhrases, "", words), func(t translation) bool { return t.words[0] != words[0] })
}
