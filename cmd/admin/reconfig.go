package admin

import (
	"context"
	"errors"
	"fmt"
	"math"
	"slices"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"github.com/zooctl/zooctl/cmd/cli"
	"github.com/zooctl/zooctl/localcluster"
	"github.com/zooctl/zooctl/ops"
	"github.com/zooctl/zooctl/ops/health"
	"github.com/zooctl/zooctl/recipes"
)

// errNoMajority means that a change would leave an ensemble that cannot work.
var errNoMajority = errors.New("refused: too few of the servers that would vote serve now")

func newReconfig(a *cli.App) *cobra.Command {
	return cli.CommandGroup(&cobra.Command{
		Use:   "reconfig",
		Short: "Add servers to the ensemble, or remove them",
		Long: `Reconfig changes the members of a running ensemble, after it has checked that more than half of
the servers that would vote serve now. Apache ZooKeeper allows it with reconfigEnabled=true, to
identities that may write /zookeeper/config: the superuser, unless its ACL names others.`,
		Example: `  zooctl reconfig add server.4=zk4:2888:3888;2181
  zooctl reconfig rm 4`,
		GroupID: cli.GroupMore,
	}, newReconfigAdd(a), newReconfigRm(a))
}

// memberChange is a requested reconfiguration.
type memberChange struct {
	joining []health.Member
	leaving []int64
	force   bool
}

const forceUsage = "change the members without asking whether enough of them serve"

// reconfigure checks a change and makes it. Only the members that were checked are changed.
func reconfigure(a *cli.App, cmd *cobra.Command, c memberChange, joining, leaving string) error {
	return onServers(a, cmd, func(ctx context.Context, conn *ops.Conn) error {
		text, _, err := conn.Get(ctx, configPath)
		if err != nil {
			return err
		}
		now := health.ParseMembers(string(text))
		if now == nil {
			return noMembers(cmd)
		}
		for _, id := range c.leaving {
			if !slices.ContainsFunc(now.Servers, func(m health.Member) bool { return m.ID == id }) {
				return &cli.Failure{Op: cli.CommandName(cmd), Path: fmt.Sprint(id), Err: localcluster.ErrNoNode, Hint: "'zooctl config' lists the servers"}
			}
		}
		if !c.force {
			if err := checkMajority(ctx, a, cmd, c.of(now)); err != nil {
				return err
			}
		}
		changed, err := conn.Reconfig(ctx, joining, leaving, now.Version)
		if errors.Is(err, ops.ErrOutcomeUnknown) { // as when the leader itself leaves
			changed, err = c.settled(ctx, a, conn, err)
		}
		if errors.Is(err, ops.ErrOutcomeUnknown) {
			return &cli.Failure{Op: cli.CommandName(cmd), Err: err, Hint: "'zooctl config' shows whether the change was made"}
		}
		if err != nil {
			return err
		}
		return a.Print(members(health.ParseMembers(changed)))
	})
}

// settleTime bounds the wait for a change that is under way when the connection is lost.
const settleTime = time.Minute

// settled waits until no reconfiguration is in progress. It returns the members if the change was made.
// Otherwise the error says that they are unchanged, or that the outcome is still unknown.
func (c *memberChange) settled(ctx context.Context, a *cli.App, conn *ops.Conn, unknown error) (string, error) {
	ctx, cancel := context.WithTimeout(ctx, settleTime)
	defer cancel()
	if conn.Err() != nil {
		cfg, err := a.DialConfig(ctx, 0)
		if err != nil {
			return "", err
		}
		cfg.Chroot = ""
		if conn, err = ops.Dial(ctx, cfg); err != nil {
			return "", unknown
		}
		defer func() { _ = conn.Close() }() // it holds nothing
	}
	// No configuration has this version. The servers refuse the request, and say whether another is under way.
	const never = math.MaxInt64
	for told := false; ; told = true {
		_, err := conn.Reconfig(ctx, "", "0", never)
		if errors.Is(err, ops.ErrBadVersion) {
			break
		}
		if !told {
			a.Notice("the connection was lost with the change under way; waiting for its end")
		}
		if conn.Err() != nil || !ops.Pause(ctx, 10*ops.RetryPause) {
			return "", unknown
		}
	}
	text, _, err := conn.Get(ctx, configPath)
	now := health.ParseMembers(string(text))
	switch {
	case err != nil || now == nil:
		return "", unknown
	case !c.isMade(now):
		return "", &ops.Error{Op: "reconfig", Err: recipes.WithText(ops.ErrConnLost, "the connection was lost, and the members are unchanged")}
	}
	return string(text), nil
}

// isMade reports whether the configuration includes the change.
func (c *memberChange) isMade(now *health.Members) bool {
	has := func(same func(health.Member) bool) bool { return slices.ContainsFunc(now.Servers, same) }
	return !slices.ContainsFunc(c.leaving, func(id int64) bool {
		return has(func(m health.Member) bool { return m.ID == id })
	}) && !slices.ContainsFunc(c.joining, func(j health.Member) bool {
		return !has(func(m health.Member) bool { return m.ID == j.ID && m.Peer == j.Peer && m.Observer == j.Observer })
	})
}

// of returns the servers that vote after the change.
func (c *memberChange) of(now *health.Members) []health.Member {
	voters := slices.DeleteFunc(slices.Clone(now.Servers), func(m health.Member) bool {
		return slices.Contains(c.leaving, m.ID) || slices.ContainsFunc(c.joining, func(j health.Member) bool { return j.ID == m.ID })
	})
	voters = append(voters, c.joining...)
	return slices.DeleteFunc(voters, func(m health.Member) bool { return m.Observer })
}

// checkMajority asks the servers of the line, and returns an error unless most of the voters serve.
func checkMajority(ctx context.Context, a *cli.App, cmd *cobra.Command, voters []health.Member) error {
	m, err := monitor(ctx, a, ports{})
	if err != nil {
		return err
	}
	defer m.Close()
	serving := make(map[int64]bool)
	for _, s := range m.Sample(ctx, health.Detail{}).Servers {
		if s.Err == nil {
			serving[s.ID] = true
		}
	}
	var silent []string
	for _, v := range voters {
		if !serving[v.ID] {
			silent = append(silent, fmt.Sprint(v.ID))
		}
	}
	if 2*(len(voters)-len(silent)) > len(voters) {
		if len(voters)%2 == 0 {
			a.Notice(fmt.Sprintf("an even number of servers would vote: %d can lose no more of them than %d", len(voters), len(voters)-1))
		}
		return nil
	}
	return &cli.Failure{
		Op: cli.CommandName(cmd), Err: &busy{fmt.Errorf("%w: %d of %d, without %s", errNoMajority, len(voters)-len(silent), len(voters), strings.Join(silent, ", "))},
		Hint: "start them, or name them in --servers if they run; --force skips the check",
	}
}

// busy is a temporary failure.
type busy struct{ error }

// Is gives the error the exit code 75.
func (*busy) Is(target error) bool { return target == context.DeadlineExceeded }
