package zkcompat

import (
	"slices"
	"strconv"
	"strings"
	"sync"

	"github.com/zooctl/zooctl/cmd/internal/cmdline/token"
	"github.com/zooctl/zooctl/cmd/internal/cmdline/unixcompat"
	"github.com/zooctl/zooctl/internal/text/lazyregexp"
)

// ZkCliCommand describes the syntax of a zkCli.sh 3.10 command and its zooctl equivalent.
type ZkCliCommand struct {
	Name    string
	Usage   string   // the synopsis after the name
	Letters string   // short flags in getopt syntax; a colon marks a value
	Words   []string // single-dash long flags; each one's first letter is in Letters
	MinArgs int
	Old     bool // no longer present in 3.10

	Form            string // the zooctl equivalent to display, if the name differs
	Remark          string // a note for the table in docs/guides/zkcli.md
	ShellOnly       bool   // operates on the shell's session
	ShellFlags      string // short flags accepted only in the shell
	nativeCommand   string // the zooctl command to run if the name differs, such as "rm -r"
	longFlagCommand string // replaces nativeCommand if one of the flags in Words is given
	literalPaths    bool   // does not expand wildcards, although nativeCommand does
	persistent      bool   // leaves a persistent watch in the background
	// flagTranslators translate the value flags that zooctl lacks. A translator returns "" to drop the flag.
	flagTranslators map[string]func(string) string
	checkFlag       func(token.Token) error         // validates a flag before it is translated
	maxArgs         int                             // the maximum number of arguments in zooctl
	extraArgToFlag  func(arg string) (string, bool) // translates one surplus argument into a flag
}

type translatorMap = map[string]func(string) string

// ZkCli lists the zkCli.sh commands. The table drives the shell's translation, the parser of the zkCli.sh
// shim, and docs/guides/zkcli.md.
//
// Not advice: the remarks are table cells in that document.
var ZkCli = sync.OnceValue(func() []ZkCliCommand {
	return []ZkCliCommand{
		{Name: "ls", Usage: "[-s] [-w] [-R] path", Letters: "swR", MinArgs: 1, ShellFlags: "w"},
		{Name: "get", Usage: "[-s] [-w] [-b] [-x] path", Letters: "swbx", MinArgs: 1, ShellFlags: "wbx"},
		{Name: "stat", Usage: "[-w] path", Letters: "w", MinArgs: 1, ShellFlags: "w"},
		{
			Name:            "create",
			Usage:           "[-s] [-e] [-c] [-t ttl] path [data] [acl]",
			Letters:         "sect:",
			MinArgs:         1,
			Remark:          "`--ttl`, `--acl`",
			flagTranslators: translatorMap{"-t": toTTLFlag},
			maxArgs:         2,
			extraArgToFlag:  toACLFlag,
		},
		{Name: "set", Usage: "[-s] [-v version] [-b] path data", Letters: "sv:b", MinArgs: 2, ShellFlags: "b"},
		{Name: "delete", Usage: "[-v version] path", Letters: "v:", MinArgs: 1, nativeCommand: "rm", literalPaths: true, Form: "rm PATH", maxArgs: 1, extraArgToFlag: toVersionFlag},
		{Name: "deleteall", Usage: "path [-b batch size]", Letters: "b:", MinArgs: 1, nativeCommand: "rm -r", literalPaths: true, Form: "rm -r PATH", flagTranslators: translatorMap{"-b": dropFlag}},
		{Name: "getAllChildrenNumber", Usage: "path", MinArgs: 1, nativeCommand: "count", Form: "count PATH"},
		{Name: "getEphemerals", Usage: "[path]", ShellOnly: true},
		{Name: "sync", Usage: "path", MinArgs: 1},

		{Name: "getAcl", Usage: "[-s] path", Letters: "s", MinArgs: 1, nativeCommand: "acl get", Form: "acl get PATH"},
		{Name: "setAcl", Usage: "[-s] [-v version] [-R] path acl", Letters: "sv:R", MinArgs: 2, nativeCommand: "acl set", literalPaths: true, Form: "acl set PATH ENTRY…"},
		{Name: "addauth", Usage: "scheme auth", MinArgs: 1, ShellOnly: true, Remark: "`--auth`"},
		{Name: "whoami"},

		{Name: "setquota", Usage: "-n|-b|-N|-B val path", Letters: "n:b:N:B:", MinArgs: 1, nativeCommand: "quota set", Form: "quota set PATH --znodes N --bytes N"},
		{Name: "listquota", Usage: "path", MinArgs: 1, nativeCommand: "quota get", Form: "quota get PATH"},
		{Name: "delquota", Usage: "[-n|-b|-N|-B] path", Letters: "nbNB", MinArgs: 1, nativeCommand: "quota rm", Form: "quota rm PATH"},

		{Name: "addWatch", Usage: "[-m mode] path", Letters: "m:", MinArgs: 1, nativeCommand: "watch -r", Form: "watch -r PATH", persistent: true, flagTranslators: translatorMap{"-m": toRecursiveFlag}, checkFlag: checkWatchMode},
		{Name: "removewatches", Usage: "path [-c|-d|-a] [-l]", Letters: "cdpral", MinArgs: 1, ShellOnly: true},
		{Name: "printwatches", Usage: "[on|off]", ShellOnly: true},

		{Name: "config", Usage: "[-c] [-w] [-s]", Letters: "cws", ShellFlags: "cws"},
		{
			Name:            "reconfig",
			Usage:           "[-s] [-v version] [-add servers] [-remove ids] [-members servers] [-file path]",
			Letters:         "sv:a:r:m:f:",
			Words:           []string{"-add", "-remove", "-members", "-file"},
			ShellFlags:      "svarmf",
			longFlagCommand: "reconfig change",
			Remark:          "`reconfig add`, `reconfig rm`",
		},

		{Name: "connect", Usage: "[host:port]", ShellOnly: true, Remark: "`use`, `--servers`"},
		{Name: "close", ShellOnly: true},
		{Name: "history", ShellOnly: true},
		{Name: "redo", Usage: "cmdno", ShellOnly: true, Remark: "`!N`"},
		{Name: "version"},
		{Name: "quit", ShellOnly: true, Remark: "`exit`"},
		{Name: "exit", ShellOnly: true},

		{Name: "rmr", Old: true, nativeCommand: "rm -r", literalPaths: true, Form: "rm -r PATH"},
		{Name: "ls2", Old: true, nativeCommand: "ls -s", Form: "ls -s PATH"},
	}
})

// lookupZkCli returns the zkCli.sh command with the given name, or the zero value.
func lookupZkCli(name string) ZkCliCommand {
	all := ZkCli()
	if i := slices.IndexFunc(all, func(zk ZkCliCommand) bool { return zk.Name == name }); i >= 0 {
		return all[i]
	}
	return ZkCliCommand{}
}

// SetsPersistentWatch reports whether word is a command that leaves a watch running in the background of a
// shell.
func SetsPersistentWatch(word string) bool { return lookupZkCli(word).persistent }

// dropFlag is the translation for a flag that zooctl does not need, such as deleteall's batch size.
func dropFlag(string) string { return "" }

// toTTLFlag translates a value in milliseconds to --ttl.
func toTTLFlag(value string) string {
	if _, err := strconv.ParseUint(value, 10, 63); err != nil {
		return "--ttl=" + value // either has a unit or is rejected later
	}
	return "--ttl=" + value + "ms"
}

// checkWatchMode rejects an unknown mode of addWatch, which would otherwise watch the whole subtree.
func checkWatchMode(t token.Token) error {
	if mode := strings.ToUpper(t.Value); t.Name != "-m" || !t.HasValue || mode == "PERSISTENT" || mode == "PERSISTENT_RECURSIVE" {
		return nil
	}
	return &unixcompat.UnsupportedError{Reason: "-m must be PERSISTENT or PERSISTENT_RECURSIVE, got " + strconv.Quote(t.Value)}
}

// toRecursiveFlag translates addWatch's mode to --recursive. Only PERSISTENT is non-recursive.
func toRecursiveFlag(value string) string {
	return "--recursive=" + strconv.FormatBool(!strings.EqualFold(value, "PERSISTENT"))
}

// toVersionFlag translates the positional version argument of old zkCli.sh releases to --version.
func toVersionFlag(arg string) (string, bool) { return "--version=" + arg, token.IsNumber(arg) }

// aclListPattern matches a list of ACL entries. It distinguishes create's ACL argument from the second word
// of an unquoted value.
var aclListPattern = lazyregexp.New(`^[a-z0-9]+:[^ ]*:[cdrwa]+$`)

func toACLFlag(arg string) (string, bool) { return "--acl=" + arg, aclListPattern().MatchString(arg) }
