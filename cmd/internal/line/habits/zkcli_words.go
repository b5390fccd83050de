package habits

import (
	"strconv"
	"strings"

	"github.com/zooctl/zooctl/cmd/internal/line/token"
	"github.com/zooctl/zooctl/internal/lazyregexp"
)

// zkCliCommand is a command as it is typed in zkCli.sh, in terms of zooctl.
type zkCliCommand struct {
	ours  string                          // the zooctl command: "rm -r"
	form  string                          // the equivalent shown to the user; empty if the name is the same
	flags map[string]func(string) string  // translates the flags with a value that zooctl lacks; "" drops one
	most  int                             // the maximum number of arguments in zooctl
	extra func(arg string) (string, bool) // translates one further argument
}

// zkCliWords are the commands of zkCli.sh that zooctl has under another name or with other
// flags.
var zkCliWords = map[string]zkCliCommand{
	"deleteall":            {ours: "rm -r", form: "rm -r PATH", flags: map[string]func(string) string{"-b": dropped}},
	"rmr":                  {ours: "rm -r", form: "rm -r PATH"},
	"delete":               {ours: "rm", form: "rm PATH", most: 1, extra: asVersion},
	"ls2":                  {ours: "ls -s", form: "ls -s PATH"},
	"create":               {ours: "create", flags: map[string]func(string) string{"-t": asTTL}, most: 2, extra: asACL},
	"getAcl":               {ours: "acl get", form: "acl get PATH"},
	"setAcl":               {ours: "acl set", form: "acl set PATH ENTRY…"},
	"setquota":             {ours: "quota set", form: "quota set PATH --znodes N --bytes N"},
	"listquota":            {ours: "quota get", form: "quota get PATH"},
	"delquota":             {ours: "quota rm", form: "quota rm PATH"},
	"getAllChildrenNumber": {ours: "count", form: "count PATH"},
	"addWatch":             {ours: "watch -r", form: "watch -r PATH", flags: map[string]func(string) string{"-m": asMode}},
}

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
