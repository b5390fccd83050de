package habits

import "strings"

// hints maps words of other tools to hints: commands, flags, and under "…" surplus arguments. The zkCli.sh
// commands that work here are in zkCliWords.
var hints = map[string]string{
	// sh
	"echo":  "in a shell, '!echo $?' runs the system's echo",
	"fg":    "a line with & stays in the background: 'jobs' lists them, and 'kill %N' ends one",
	"less":  "'get PATH' pages a long value",
	"rmdir": "'rm PATH' deletes a znode without children",
	"vi":    "'edit PATH' opens the value in $EDITOR",
	"vim":   "'edit PATH' opens the value in $EDITOR",

	// zkCli.sh
	"removewatches": "a watch ends with its command: by Ctrl-C, or in a shell by 'kill %N'",
	"printwatches":  "only 'watch PATH' reports changes; with & after it, a shell continues meanwhile",
	"getEphemerals": "'find --owner SESSION' lists the ephemeral znodes of a session",
	"connect":       "--servers HOST:PORT names an ensemble",
	"close":         "'exit' ends the shell and its session",
	"addauth":       "--auth SCHEME:@FILE or SCHEME:env:VAR adds an identity to the session",
	"redo":          "the arrow up brings back earlier lines, Ctrl-R searches them",

	"-s":        "'-z HOST:PORT' names an ensemble", // -server
	"ls -w":     "'watch PATH' reports changes",
	"get -w":    "'watch --values PATH' reports changes",
	"stat -w":   "'watch PATH' reports changes",
	"exists -w": "'watch PATH' reports changes, 'wait PATH' waits for a znode",
	"get -b":    "a pipe gets the exact bytes: 'get PATH | base64'",
	"get -x":    "a pipe gets the exact bytes: 'get PATH | xxd'",
	"set -b":    "'set PATH - < FILE' takes bytes as they are",
	"set …":     "'set -v N PATH VALUE' sets it only if it has version N; a value with blanks takes quotes",
	"create …":  "a value with blanks takes quotes; --acl takes the ACL",

	// similar commands of zooctl
	"--json":          "'-o json' prints JSON",
	"set -p":          "--create makes the znode if there is none",
	"watch -n":        "--initial prints the present state first, and --count N ends after N changes",
	"ls -f":           "'watch PATH' reports changes",
	"get -f":          "'watch --values PATH' reports changes",
	"elect who -f":    "'elect watch PATH' prints each new leader",
	"group ls -f":     "'group watch PATH' prints who joins and leaves",
	"lock ls -f":      "'status -f PATH' follows the lock",
	"semaphore ls -f": "'status -f PATH' follows the semaphore",
	"queue ls -f":     "'status -f PATH' follows the queue",
	"pool ls -f":      "'pool status -f PATH' follows the pool",
	"apply -f":        "the file is an argument, as in 'apply FILE'; --watch keeps applying it",

	// zk_shell
	"add_auth":           "--auth SCHEME:@FILE or SCHEME:env:VAR adds an identity to the session",
	"get_acls":           "did you mean 'acl get PATH'?",
	"set_acls":           "did you mean 'acl set PATH ENTRY…'?",
	"child_count":        "did you mean 'count PATH'?",
	"child_matches":      "did you mean 'find PATH --name PATTERN'?",
	"ifind":              "did you mean 'find PATH --regex (?i)TEXT'?",
	"igrep":              "did you mean 'grep -i TEXT PATH'?",
	"json_cat":           "did you mean 'get PATH'? It indents JSON on a terminal",
	"json_get":           "did you mean 'get --field .NAME PATH'?",
	"json_set":           "did you mean 'update PATH --field .NAME=VALUE'?",
	"json_set_many":      "did you mean 'update PATH --field .NAME=VALUE'?",
	"summary":            "did you mean 'ls -l PATH'?",
	"transaction":        "did you mean 'txn FILE'?",
	"loop":               "did you mean 'repeat N TIME COMMAND'?",
	"ephemeral_endpoint": "did you mean 'stat --owner PATH'?",
	"session_endpoint":   "did you mean 'stat --owner PATH'?",
	"session_info":       "did you mean 'whoami'?",
	"exec":               "did you mean '!COMMAND'? The system's shell runs it",

	// etcdctl
	"put":          "did you mean 'set --create PATH VALUE'?",
	"del":          "did you mean 'rm PATH'?",
	"lease":        "did you mean 'create -e' or 'create --ttl TIME'?",
	"snapshot":     "did you mean 'export PATH'?",
	"make-mirror":  "did you mean 'mirror PATH DIR'?",
	"user":         "did you mean 'acl'? Identities are part of ACLs",
	"role":         "did you mean 'acl'? Identities are part of ACLs",
	"get --prefix": "did you mean 'ls -R PATH' or 'export PATH'?",
	"rm --prefix":  "did you mean 'rm -r PATH'?",
}

// Hint returns the hint for an unknown command or flag.
func Hint(word string) string {
	if form := zkCliWords[word].form; form != "" {
		return "it is a command of zkCli.sh; here it stands for '" + form + "'"
	}
	if hint, ok := hints[word]; ok {
		return hint
	}
	if _, flag, ok := strings.Cut(word, " --"); ok {
		return hints["--"+flag]
	}
	return ""
}
