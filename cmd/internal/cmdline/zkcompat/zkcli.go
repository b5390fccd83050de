package zkcompat

import (
	"slices"
	"strconv"
	"strings"
	"sync"

	"github.com/zooctl/zooctl/cmd/internal/cmdline/token"
	"github.com/zooctl/zooctl/internal/text/lazyregexp"
)

// ZkCliCommand is a command of zkCli.sh 3.9: its grammar, and what it stands for in zooctl.
type ZkCliCommand struct {
	Name    string
	Usage   string   // what follows the name
	Letters string   // of its flags; one before a colon takes a value
	Words   []string // its flags that are a word behind one dash; each has its first letter in Letters
	MinArgs int
	Old     bool // 3.9 no longer has it

	Form        string                          // how zooctl says it, if the name differs
	Remark      string                          // for the manual
	ShellOnly   bool                            // it works on the session of a shell
	ShellFlags  string                          // the letters that only a shell takes
	ours        string                          // the command of zooctl, if the name differs: "rm -r"
	withWords   string                          // the same for a line with one of Words
	lasts       bool                            // it leaves a watch in the background
	replacement map[string]func(string) string  // translates the flags with a value that zooctl lacks; "" drops one
	most        int                             // the maximum number of arguments in zooctl
	extra       func(arg string) (string, bool) // translates one further argument
}

type replacements = map[string]func(string) string

// ZkCli lists the commands of zkCli.sh. The shell translates its lines by this table, the stand-in parses them by
// it, and docs/zkcli.md is made from it.
//
// Not advice: the remarks are cells of that table.
var ZkCli = sync.OnceValue(func() []ZkCliCommand {
	return []ZkCliCommand{
		{Name: "ls", Usage: "[-s] [-w] [-R] path", Letters: "swR", MinArgs: 1, ShellFlags: "w"},
		{Name: "get", Usage: "[-s] [-w] [-b] [-x] path", Letters: "swbx", MinArgs: 1, ShellFlags: "wbx"},
		{Name: "stat", Usage: "[-w] path", Letters: "w", MinArgs: 1, ShellFlags: "w"},
		{
			Name: "create", Usage: "[-s] [-e] [-c] [-t ttl] path [data] [acl]", Letters: "sect:", MinArgs: 1, Remark: "`--ttl`, `--acl`",
			replacement: replacements{"-t": asTTL}, most: 2, extra: asACL,
		},
		{Name: "set", Usage: "[-s] [-v version] [-b] path data", Letters: "sv:b", MinArgs: 2, ShellFlags: "b"},
		{Name: "delete", Usage: "[-v version] path", Letters: "v:", MinArgs: 1, ours: "rm", Form: "rm PATH", most: 1, extra: asVersion},
		{Name: "deleteall", Usage: "path [-b batch size]", Letters: "b:", MinArgs: 1, ours: "rm -r", Form: "rm -r PATH", replacement: replacements{"-b": dropped}},
		{Name: "getAllChildrenNumber", Usage: "path", MinArgs: 1, ours: "count", Form: "count PATH"},
		{Name: "getEphemerals", Usage: "[path]", ShellOnly: true},
		{Name: "sync", Usage: "path", MinArgs: 1},

		{Name: "getAcl", Usage: "[-s] path", Letters: "s", MinArgs: 1, ours: "acl get", Form: "acl get PATH"},
		{Name: "setAcl", Usage: "[-s] [-v version] [-R] path acl", Letters: "sv:R", MinArgs: 2, ours: "acl set", Form: "acl set PATH ENTRY…"},
		{Name: "addauth", Usage: "scheme auth", MinArgs: 1, ShellOnly: true, Remark: "`--auth`"},
		{Name: "whoami"},

		{Name: "setquota", Usage: "-n|-b|-N|-B val path", Letters: "n:b:N:B:", MinArgs: 1, ours: "quota set", Form: "quota set PATH --znodes N --bytes N"},
		{Name: "listquota", Usage: "path", MinArgs: 1, ours: "quota get", Form: "quota get PATH"},
		{Name: "delquota", Usage: "[-n|-b|-N|-B] path", Letters: "nbNB", MinArgs: 1, ours: "quota rm", Form: "quota rm PATH"},

		{Name: "addWatch", Usage: "[-m mode] path", Letters: "m:", MinArgs: 1, ours: "watch -r", Form: "watch -r PATH", lasts: true, replacement: replacements{"-m": asMode}},
		{Name: "removewatches", Usage: "path [-c|-d|-a] [-l]", Letters: "cdpral", MinArgs: 1, ShellOnly: true},
		{Name: "printwatches", Usage: "[on|off]", ShellOnly: true},

		{Name: "config", Usage: "[-c] [-w] [-s]", Letters: "cws", ShellFlags: "cws"},
		{
			Name: "reconfig", Usage: "[-s] [-v version] [-add servers] [-remove ids] [-members servers] [-file path]",
			Letters: "sv:a:r:m:f:", Words: []string{"-add", "-remove", "-members", "-file"}, ShellFlags: "svarmf", withWords: "reconfig change",
			Remark: "`reconfig add`, `reconfig rm`",
		},

		{Name: "connect", Usage: "[host:port]", ShellOnly: true, Remark: "`use`, `--servers`"},
		{Name: "close", ShellOnly: true},
		{Name: "history", ShellOnly: true},
		{Name: "redo", Usage: "cmdno", ShellOnly: true, Remark: "`!N`"},
		{Name: "version"},
		{Name: "quit", ShellOnly: true, Remark: "`exit`"},

		{Name: "rmr", Old: true, ours: "rm -r", Form: "rm -r PATH"},
		{Name: "ls2", Old: true, ours: "ls -s", Form: "ls -s PATH"},
	}
})

// zkCliNamed returns the command with a name, or the zero value.
func zkCliNamed(name string) ZkCliCommand {
	all := ZkCli()
	if i := slices.IndexFunc(all, func(zk ZkCliCommand) bool { return zk.Name == name }); i >= 0 {
		return all[i]
	}
	return ZkCliCommand{}
}

// MayLast reports whether a word names a command that leaves a watch in the background of a shell.
func MayLast(word string) bool { return zkCliNamed(word).lasts }

// dropped removes a flag whose value zooctl chooses itself.
func dropped(string) string { return "" }

// asTTL writes milliseconds as a TTL.
func asTTL(value string) string {
	if _, err := strconv.ParseUint(value, 10, 63); err != nil {
		return "--ttl=" + value // which is refused, or has a unit
	}
	return "--ttl=" + value + "ms"
}

// asMode is the mode of a watch, which is recursive unless this says otherwise.
func asMode(value string) string {
	return "--recursive=" + strconv.FormatBool(!strings.EqualFold(value, "PERSISTENT"))
}

// asVersion is the version of a znode, as old versions of zkCli.sh take it.
func asVersion(arg string) (string, bool) { return "--version=" + arg, token.IsNumber(arg) }

// aclList matches a list of ACL entries, but not a word of an unquoted value.
var aclList = lazyregexp.New(`^[a-z0-9]+:[^ ]*:[cdrwa]+$`)

func asACL(arg string) (string, bool) { return "--acl=" + arg, aclList().MatchString(arg) }
