package zkcompat

import (
	"slices"
	"strings"

	"github.com/zooctl/zooctl/internal/text/hints"
)

const serversFlagHint = "use '-z HOST:PORT' to specify the servers"

// hintsByWord maps other tools' commands and flags to hints. A key ending in "…" applies to surplus
// arguments, and one ending in "-- …" to those after "--". Supported zkCli.sh commands are in [ZkCli] instead.
var hintsByWord = map[string]hints.Hint{
	// sh
	"echo":  "in a shell, '!echo $?' runs the system's echo",
	"cd":    openShell,
	"fg":    controlJobs,
	"less":  pageValue,
	"rmdir": removeLeaf,
	"vi":    editValue,
	"vim":   editValue,

	// zkCli.sh
	"getEphemerals": findEphemerals,
	"connect":       "--servers HOST:PORT names an ensemble",
	"addauth":       "use --auth SCHEME:@FILE or --auth SCHEME:env:VAR to authenticate",
	"reconfig -a":   addServer,
	"reconfig -r":   removeServer,

	"-s":        serversFlagHint,
	"-server":   serversFlagHint,
	"ls -w":     watchZnode,
	"get -w":    watchValues,
	"stat -w":   watchZnode,
	"exists -w": watchOrWait,
	"get -b":    pipeToBase64,
	"get -x":    pipeToOd,
	"set -b":    setFromFile,
	"set …":     setIfVersion,
	"create …":  "quote a value that contains spaces; use --acl to set the ACL",

	// flags and subcommands that similar zooctl commands have
	"--json":          "use '-o json' for JSON output",
	"set -p":          "--create makes the znode if there is none",
	"watch -n":        "--initial prints the present state first, and --count N ends after N changes",
	"ls -f":           watchZnode,
	"get -f":          watchValues,
	"elect who -f":    watchLeader,
	"group ls -f":     watchGroup,
	"lock ls -f":      followRecipe,
	"semaphore ls -f": followRecipe,
	"queue ls -f":     followRecipe,
	"pool ls -f":      followPool,
	"get -r":          readTree,
	"get -R":          readTree,
	"get --recursive": readTree,
	"get --watch":     watchValues,
	"ls --watch":      watchZnode,
	"apply -f":        applyFile,
	"create -- …":     holdDuringCommand,

	// other file and key watchers
	"watch --exec":     "put the command after '--', as in PATH -- CMD",
	"watch --children": "use '--event children' to report changes to the list of children",

	// flock
	"lock run --nonblock": tryOnce, "lock run --nb": tryOnce, "lock hold --nonblock": tryOnce, "lock hold --nb": tryOnce,
	"lock run -e": exclusiveAnyway, "lock hold -e": exclusiveAnyway,

	// GNU parallel; not in workerHints, because for a pool --tag more likely means --tags
	"queue work --tag": prefixFlagHint,

	// four-letter words
	"conf": showSettings,

	// zk_shell
	"add_auth":           "use --auth SCHEME:@FILE or --auth SCHEME:env:VAR to authenticate",
	"get_acls":           getACL,
	"set_acls":           setACL,
	"child_count":        countZnodes,
	"child_matches":      findByName,
	"ifind":              findInAnyCase,
	"igrep":              grepInAnyCase,
	"json_cat":           getJSON,
	"json_get":           getField,
	"json_set":           setField,
	"json_set_many":      setField,
	"summary":            listLong,
	"transaction":        runTransaction,
	"loop":               repeatInShell,
	"ephemeral_endpoint": showOwner,
	"session_endpoint":   showOwner,
	"session_info":       showIdentities,
	"exec":               "did you mean '!COMMAND'? The system's shell runs it",

	// ClickHouse's keeper-client
	"-q":              runLine,
	"find_big_family": listWidest,
	"flwc":            sendWord,

	// kubectl and consul
	"get -o jsonpath": getField,
	"config …":        manageContexts,
	"get --recurse":   readTree,

	// etcdctl
	"put":          putValue,
	"del":          removeZnode,
	"lease":        createExpiring,
	"snapshot":     exportTree,
	"make-mirror":  mirrorTree,
	"user":         showIdentitiesOfACL,
	"role":         showIdentitiesOfACL,
	"get --prefix": readTree,
	"rm --prefix":  removeSubtree,
}

// shellHints overrides hintsByWord in the shell, which has additional commands.
var shellHints = map[string]hints.Hint{"add_auth": addIdentity, "loop": repeatCommand}

// Hint returns a hint for word, or "" if there is none. word is an unknown command, or a command followed by
// an unknown flag, such as "get -w".
func Hint(word string, inShell bool) string {
	name, letter, isFlag := strings.Cut(word, " -")
	zk := lookupZkCli(name)

	if hint, ok := shellHints[word]; ok && inShell {
		return hint.With()
	}
	if inShell && slices.Contains([]string{"for", "while", "until", "do", "done", "if", "then", "else", "fi"}, word) {
		return "this shell has no loops or conditionals; start the line with ! to run it in the system shell, write zooctl before each zooctl command, and use absolute paths"
	}
	if hint, ok := hintsByWord[word]; ok {
		return hint.With()
	}
	if hint, ok := workerHints["-"+letter]; ok && (name == "queue work" || name == "pool worker") {
		return hint
	}

	switch {
	case zk.Form != "" && !isFlag:
		return "this is a zkCli.sh command; the zooctl equivalent is 'zooctl " + zk.Form + "'" // not advice: the command comes from the ZkCli table, so it cannot be a hint constant
	case !inShell && ((zk.ShellOnly && !isFlag) || (len(letter) == 1 && strings.Contains(zk.ShellFlags, letter))):
		return openShell.With()
	}

	for _, meant := range ZkCli() {
		if meant.Form != "" && strings.EqualFold(meant.Name, word) {
			return "did you mean '" + meant.Name + "'?" // not advice: the name comes from the ZkCli table, so it cannot be a hint constant
		}
	}

	if _, flag, ok := strings.Cut(word, " --"); ok {
		return hintsByWord["--"+flag].With()
	}
	return ""
}

// Hints returns the advice that zooctl prints when a user types another tool's command, such as "rmdir". The map is
// keyed by command name. A test in package cmd checks the advice against the command tree.
func Hints() map[string]string {
	all := make(map[string]string)
	for word, hint := range hintsByWord {
		all[word] = hint.With()
	}
	for _, zk := range ZkCli() {
		if hint := Hint(zk.Name, false); hint != "" {
			all[zk.Name] = hint
		}
	}
	return all
}
