package znode

import (
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"github.com/zooctl/zooctl/cmd/cli"
	"github.com/zooctl/zooctl/cmd/internal/cmdline/spec"
	"github.com/zooctl/zooctl/cmd/internal/cmdline/unixcompat"
	"github.com/zooctl/zooctl/cmd/internal/data/aclparse"
	"github.com/zooctl/zooctl/ops"
	"github.com/zooctl/zooctl/ops/find"
)

// condition is a find flag that selects znodes. Conditions that take a value may be repeated.
type condition struct {
	flag, usage string // an empty usage hides the flag from help
	add         func(*find.Filter, string) error
	set         func(*find.Filter) // used instead of applyValue if the flag takes no value
}

var conditions = []condition{
	{flag: "name", usage: "its name matches `PATTERN`", add: (*find.Filter).Name},
	{flag: "iname", usage: "its name matches `PATTERN`, ignoring case", add: (*find.Filter).NameInAnyCase},
	{flag: "path", usage: "its whole path matches `PATTERN`, in which * also matches /", add: (*find.Filter).Path},
	{flag: "regex", usage: "its path matches the regular expression `RE`", add: (*find.Filter).Regex},
	{flag: "older", usage: "its data last changed more than `TIME` ago", add: byAge((*find.Filter).ModifiedBefore)},
	{flag: "newer", usage: "its data changed within the last `TIME`", add: byAge((*find.Filter).ModifiedAfter)},
	{flag: "size", usage: "`EXPR`: its size is, for example, '>=10k'; k, M and G work", add: (*find.Filter).Size},
	{flag: "children", usage: "`EXPR`: its number of children is, for example, '>1000'", add: (*find.Filter).Children},
	{flag: "owner", usage: "`SESSION`: it belongs to this session, or to a client with this address", add: (*find.Filter).Owner},
	{flag: "acl", usage: "its ACL grants at least `ENTRY`, such as world:anyone:w", add: (*find.Filter).ACL},
	{flag: "type", usage: "`TYPE`: d has children, f has none", add: unixcompat.Type},
	{flag: "mtime", add: unixcompat.Mtime},
	{flag: "mmin", add: unixcompat.Mmin},
	{flag: "rounded-size", add: unixcompat.Size},
	{flag: "empty", usage: "it has neither data nor children", set: unixcompat.Empty},
	{flag: "ephemeral", usage: "it is ephemeral", set: (*find.Filter).Ephemeral},
	{flag: "sequential", usage: "its name ends with a sequence number", set: (*find.Filter).Sequential},
}

func byAge(add func(*find.Filter, time.Time)) func(*find.Filter, string) error {
	return func(f *find.Filter, text string) error {
		var age cli.Duration
		if err := age.Set(text); err != nil {
			return fmt.Errorf("%q is %w", text, err)
		}
		add(f, time.Now().Add(-time.Duration(age)))
		return nil
	}
}

// addTo adds the condition, with the value of its flag, to a filter.
func (c condition) addTo(filter *find.Filter, value string) error {
	switch {
	case c.add != nil:
		return c.add(filter, value)
	case value != "":
		return fmt.Errorf("a negated switch takes no value, got %q", value)
	}
	c.set(filter)
	return nil
}

// filterFlags holds the unparsed conditions of find.
type filterFlags struct {
	values          map[string]*[]string // keyed by flag name
	switches        map[string]*bool
	negated         []string // FLAG=VALUE of each condition after a "!"
	minDepth, depth int
	admin           adminPort
}

func (f *filterFlags) add(cmd *cobra.Command) {
	flags := cmd.Flags()
	f.values, f.switches = make(map[string]*[]string), make(map[string]*bool)
	for _, c := range conditions {
		if c.add == nil {
			f.switches[c.flag] = flags.Bool(c.flag, false, c.usage)
		} else {
			f.values[c.flag] = flags.StringArray(c.flag, nil, c.usage)
		}
		flags.Lookup(c.flag).Hidden = c.usage == ""
	}
	spec.Choices(flags, "type", "d", "f")
	flags.StringArrayVar(&f.negated, "not", nil, "")
	flags.Lookup("not").Hidden = true
	flags.IntVar(&f.depth, "depth", 0, "it is at most `N` levels below PATH")
	flags.IntVar(&f.minDepth, "min-depth", 0, "it is at least `N` levels below PATH")
	f.admin.flag(cmd)
}

// resolveACLEntries replaces password references in --acl with hashes, and warns about entries that can never
// match.
func (f *filterFlags) resolveACLEntries(a *cli.App, cmd *cobra.Command) {
	read := func(text string) string {
		e, err := aclparse.Parse(text)
		_, secret, _ := strings.Cut(e.ID, ":")
		if err == nil && aclparse.IsReference(secret) {
			if e, err = aclparse.WithHash(e, passwordsOf(cmd.Context(), a)); err == nil {
				return ops.FormatACL(e)
			}
		}
		_, typed := errors.AsType[*aclparse.PasswordError](err)
		_, unread := errors.AsType[passwordReadError](err)
		if unread || errors.Is(err, aclparse.ErrRefused) || (typed && secret != "x" && !aclparse.MayBeHash(secret)) {
			a.Notice("--acl matches nothing: " + err.Error())
		}
		return text
	}
	for i, text := range *f.values["acl"] {
		(*f.values["acl"])[i] = read(text)
	}
	for i, condition := range f.negated {
		if text, isACL := strings.CutPrefix(condition, "acl="); isACL {
			f.negated[i] = "acl=" + read(text)
		}
	}
}

func (f *filterFlags) parse(cmd *cobra.Command) (*find.Filter, error) {
	filter := &find.Filter{AdminPort: int(f.admin)}
	if f.depth < 0 || f.minDepth < 0 {
		return nil, cli.UsageErrorf(cmd, "a depth must not be negative")
	}
	filter.MinDepth(f.minDepth)
	if cmd.Flags().Changed("depth") {
		filter.MaxDepth(f.depth)
	}
	for _, c := range conditions {
		if c.add == nil {
			if *f.switches[c.flag] {
				c.set(filter)
			}
			continue
		}
		for _, text := range *f.values[c.flag] {
			if err := c.add(filter, text); err != nil {
				return nil, cli.UsageErrorf(cmd, "--%s: %v", strings.TrimPrefix(c.flag, "rounded-"), err)
			}
		}
	}
	for _, text := range f.negated {
		flag, value, _ := strings.Cut(text, "=")
		i := slices.IndexFunc(conditions, func(c condition) bool { return c.flag == flag })
		if i < 0 {
			return nil, cli.UsageErrorf(cmd, "to negate a condition, put ! before it: ! --name keep")
		}
		var excluded find.Filter
		if err := conditions[i].addTo(&excluded, value); err != nil {
			return nil, cli.UsageErrorf(cmd, "! --%s: %v", flag, err)
		}
		filter.Not(&excluded)
	}
	return filter, nil
}
