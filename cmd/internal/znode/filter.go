package znode

import (
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"github.com/zooctl/zooctl/cmd/internal/cli"
	"github.com/zooctl/zooctl/cmd/internal/cmdline/spec"
	"github.com/zooctl/zooctl/cmd/internal/cmdline/unixcompat"
	"github.com/zooctl/zooctl/cmd/internal/data/aclparse"
	"github.com/zooctl/zooctl/internal/ops/find"
	"github.com/zooctl/zooctl/internal/zk/digest"
	"github.com/zooctl/zooctl/ops"
)

// findCondition is a find flag that selects znodes. Conditions that take a value may be repeated.
type findCondition struct {
	flag, usage string // an empty usage hides the flag from help
	applyValue  func(*find.Filter, string) error
	applySwitch func(*find.Filter) // used instead of applyValue if the flag takes no value
}

var findConditions = []findCondition{
	{flag: "name", usage: "select znodes whose name matches the glob `PATTERN`", applyValue: (*find.Filter).Name},
	{flag: "iname", usage: "select znodes whose name matches `PATTERN`, ignoring case", applyValue: (*find.Filter).NameInAnyCase},
	{flag: "path", usage: "select znodes whose full path matches `PATTERN`, where * also matches /", applyValue: (*find.Filter).Path},
	{flag: "regex", usage: "select paths that match the regular expression `RE`", applyValue: (*find.Filter).Regex},
	{flag: "older", usage: "select znodes whose value is more than `TIME` old", applyValue: ageCondition((*find.Filter).ModifiedBefore)},
	{flag: "newer", usage: "select znodes whose value is less than `TIME` old", applyValue: ageCondition((*find.Filter).ModifiedAfter)},
	{flag: "idle", usage: "select subtrees with no owner and no write for `TIME`", applyValue: ageCondition((*find.Filter).Idle)},
	{flag: "size", usage: "`EXPR`: select by data size, such as '>=10k' (units: k, M, G)", applyValue: (*find.Filter).Size},
	{flag: "children", usage: "`EXPR`: select by number of children, such as '>1000'", applyValue: (*find.Filter).Children},
	{flag: "owner", usage: "`SESSION`: select znodes owned by this session or client address", applyValue: (*find.Filter).Owner},
	{flag: "acl", usage: "select znodes whose ACL grants at least `ENTRY`, such as world:anyone:w", applyValue: (*find.Filter).ACL},
	{flag: "type", usage: "`TYPE`: select znodes with children (d) or without (f)", applyValue: unixcompat.FilterByType},
	{flag: "mtime", applyValue: unixcompat.FilterByMtime},
	{flag: "mmin", applyValue: unixcompat.FilterByMmin},
	{flag: "rounded-size", applyValue: unixcompat.FilterBySize},
	{flag: "empty", usage: "select znodes with no data and no children", applySwitch: (*find.Filter).Empty},
	{flag: "ephemeral", usage: "select ephemeral znodes", applySwitch: (*find.Filter).Ephemeral},
	{flag: "sequential", usage: "select znodes whose name ends in a sequence number", applySwitch: (*find.Filter).Sequential},
}

func ageCondition(add func(*find.Filter, time.Time)) func(*find.Filter, string) error {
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
func (c findCondition) addTo(filter *find.Filter, value string) error {
	switch {
	case c.applyValue != nil:
		return c.applyValue(filter, value)
	case value != "":
		return fmt.Errorf("this condition takes no value, got %q", value)
	}
	c.applySwitch(filter)
	return nil
}

// filterFlags holds the unparsed conditions of find.
type filterFlags struct {
	values          map[string]*[]string // keyed by flag name
	switches        map[string]*bool
	negated         []string // FLAG=VALUE of each condition after a "!"
	minDepth, depth int
	adminPort       adminPort
}

func (f *filterFlags) register(cmd *cobra.Command) {
	flags := cmd.Flags()
	f.values, f.switches = make(map[string]*[]string), make(map[string]*bool)
	for _, c := range findConditions {
		if c.applyValue == nil {
			f.switches[c.flag] = flags.Bool(c.flag, false, c.usage)
		} else {
			f.values[c.flag] = flags.StringArray(c.flag, nil, c.usage)
		}
		flags.Lookup(c.flag).Hidden = c.usage == ""
	}

	spec.Choices(flags, "type", "d", "f")
	flags.StringArrayVar(&f.negated, "not", nil, "")
	flags.Lookup("not").Hidden = true

	flags.IntVar(&f.depth, "depth", 0, "search at most `N` levels below PATH")
	flags.IntVar(&f.minDepth, "min-depth", 0, "select znodes at least `N` levels below PATH")
	f.adminPort.register(cmd)
}

// resolveACLEntries replaces password references in --acl with hashes, and warns about entries that can never
// match.
func (f *filterFlags) resolveACLEntries(a *cli.App, cmd *cobra.Command) {
	read := func(text string) string {
		e, err := aclparse.Parse(text)
		_, secret, _ := strings.Cut(e.ID, ":")
		if err == nil && aclparse.IsSecretReference(secret) {
			if e, err = aclparse.HashPassword(e, passwordReader(cmd.Context(), a)); err == nil {
				return ops.FormatACL(e)
			}
		}

		_, typed := errors.AsType[*aclparse.PasswordError](err)
		_, unread := errors.AsType[passwordReadError](err)
		if unread || errors.Is(err, aclparse.ErrInvalidEntry) || (typed && secret != "x" && !digest.MayBeHash(secret)) {
			a.IO.Notice("--acl matches nothing: " + err.Error())
		} else if e.Scheme == "auth" {
			a.IO.Notice("--acl matches nothing: servers normally store the user's identities in place of auth; specify an identity, as in digest:USER:cdrwa")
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
	filter := &find.Filter{AdminPort: int(f.adminPort)}
	if f.depth < 0 || f.minDepth < 0 {
		return nil, cli.UsageErrorf(cmd, "a depth must not be negative")
	}
	filter.MinDepth(f.minDepth)
	if cmd.Flags().Changed("depth") {
		filter.MaxDepth(f.depth)
	}

	for _, c := range findConditions {
		if c.applyValue == nil {
			if *f.switches[c.flag] {
				c.applySwitch(filter)
			}
			continue
		}
		for _, text := range *f.values[c.flag] {
			if err := c.applyValue(filter, text); err != nil {
				return nil, cli.UsageErrorf(cmd, "--%s: %v", strings.TrimPrefix(c.flag, "rounded-"), err)
			}
		}
	}

	isOneLevel := cmd.Flags().Changed("depth") && (!cmd.Flags().Changed("min-depth") || f.minDepth == f.depth)
	if filter.SelectsSubtrees() && !isOneLevel {
		return nil, cli.UsageErrorf(cmd, "--idle selects whole subtrees on one level: pass --depth 1 for the children of PATH, or --depth 0 for PATH itself, and no other --min-depth")
	}

	for _, text := range f.negated {
		flag, value, _ := strings.Cut(text, "=")
		i := slices.IndexFunc(findConditions, func(c findCondition) bool { return c.flag == flag })
		if i < 0 {
			return nil, cli.UsageErrorf(cmd, "to negate a condition, put ! before it: ! --name keep")
		}
		if flag == "idle" {
			return nil, cli.UsageErrorf(cmd, "--idle cannot be negated")
		}

		var excluded find.Filter
		if err := findConditions[i].addTo(&excluded, value); err != nil {
			return nil, cli.UsageErrorf(cmd, "! --%s: %v", flag, err)
		}
		filter.Not(&excluded)
	}

	return filter, nil
}
