package znode

import (
	"fmt"
	"time"

	"github.com/spf13/cobra"

	"github.com/zooctl/zooctl/cmd/cli"
	"github.com/zooctl/zooctl/ops/find"
)

// conditions are the flags of find that take a value. Each may be repeated.
var conditions = []struct {
	flag, usage string
	add         func(*find.Filter, string) error
}{
	{"name", "its name matches `PATTERN`: *, ?, [a-z] and [!a-z]", (*find.Filter).Name},
	{"regex", "the regular expression `RE` matches in its path", (*find.Filter).Regex},
	{"older", "its data was last changed more than `TIME` ago", byAge((*find.Filter).ModifiedBefore)},
	{"newer", "its data was changed within the last `TIME`", byAge((*find.Filter).ModifiedAfter)},
	{"size", "its size compares as `EXPR` says: '>=10k'", (*find.Filter).Size},
	{"children", "its number of children compares as `EXPR` says: '>1000', '=0'", (*find.Filter).Children},
	{"owner", "it is ephemeral and belongs to `SESSION`, or to a client with that address", (*find.Filter).Owner},
	{"acl", "its ACL has `ENTRY`: world:anyone:w", (*find.Filter).ACL},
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

// filterFlags are the conditions of find as they were typed.
type filterFlags struct {
	values                map[string]*[]string // by flag
	ephemeral, sequential bool
	admin                 adminPort
}

func (f *filterFlags) add(cmd *cobra.Command) {
	f.values = make(map[string]*[]string)
	for _, c := range conditions {
		f.values[c.flag] = cmd.Flags().StringArray(c.flag, nil, c.usage)
	}
	cmd.Flags().BoolVar(&f.ephemeral, "ephemeral", false, "it is ephemeral")
	cmd.Flags().BoolVar(&f.sequential, "sequential", false, "its name ends with a sequence number")
	f.admin.flag(cmd)
}

func (f *filterFlags) parse(cmd *cobra.Command) (*find.Filter, error) {
	filter := &find.Filter{AdminPort: int(f.admin)}
	for _, c := range conditions {
		for _, text := range *f.values[c.flag] {
			if err := c.add(filter, text); err != nil {
				return nil, cli.UsageErrorf(cmd, "--%s: %v", c.flag, err)
			}
		}
	}
	if f.ephemeral {
		filter.Ephemeral()
	}
	if f.sequential {
		filter.Sequential()
	}
	return filter, nil
}
