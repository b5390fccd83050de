package znode

import (
	"context"
	"errors"
	"fmt"
	"iter"
	"math"
	"net/netip"
	"path"
	"regexp"
	"strconv"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"github.com/zooctl/zooctl/cmd/cli"
	"github.com/zooctl/zooctl/ops"
	"github.com/zooctl/zooctl/ops/wire"
)

// filter is the conditions of find. A znode must fulfil all of them.
type filter struct {
	name, regex, size, children, owner, acl string
	older, newer                            cli.Duration
	ephemeral, sequential                   bool
	admin                                   adminPort

	byName, byStat []func(v *ops.Visit) bool
	address        bool           // owner is an address, not a session id
	sessions       map[int64]bool // the sessions that owner selects
	wanted         wire.ACL       // the parsed value of acl
}

func (f *filter) flags(cmd *cobra.Command) {
	flags := cmd.Flags()
	flags.StringVar(&f.name, "name", "", "its name matches `PATTERN`: *, ? and [a-z]")
	flags.StringVar(&f.regex, "regex", "", "the regular expression `RE` matches in its path")
	flags.Var(&f.older, "older", "its data was last changed more than `TIME` ago")
	flags.Var(&f.newer, "newer", "its data was changed within the last `TIME`")
	flags.StringVar(&f.size, "size", "", "its size compares as `EXPR` says: '>=10k'")
	flags.StringVar(&f.children, "children", "", "its number of children compares as `EXPR` says: '>1000', '=0'")
	flags.BoolVar(&f.ephemeral, "ephemeral", false, "it is ephemeral")
	flags.BoolVar(&f.sequential, "sequential", false, "its name ends with a sequence number")
	flags.StringVar(&f.owner, "owner", "", "it is ephemeral and belongs to `SESSION`, or to a client with that address")
	f.admin.flag(cmd)
	flags.StringVar(&f.acl, "acl", "", "its ACL has `ENTRY`: world:anyone:w")
}

var sequenceNumber = regexp.MustCompile(`\d{10}$`)

// check turns the flags into conditions.
func (f *filter) check(cmd *cobra.Command) error {
	changed := cmd.Flags().Changed
	name := func(holds func(v *ops.Visit) bool) { f.byName = append(f.byName, holds) }
	stat := func(holds func(v *ops.Visit) bool) { f.byStat = append(f.byStat, holds) }
	if changed("name") {
		if _, err := path.Match(f.name, ""); err != nil {
			return cli.Misused(cmd, "--name: %q is not a pattern", f.name)
		}
		name(func(v *ops.Visit) bool { ok, _ := path.Match(f.name, ops.Base(v.Path)); return ok })
	}
	if changed("regex") {
		re, err := regexp.Compile(f.regex)
		if err != nil {
			return cli.Misused(cmd, "--regex: %v", err)
		}
		name(func(v *ops.Visit) bool { return re.MatchString(v.Path) })
	}
	if f.sequential {
		name(func(v *ops.Visit) bool { return sequenceNumber.MatchString(v.Path) })
	}
	if changed("older") {
		before := time.Now().Add(-time.Duration(f.older))
		stat(func(v *ops.Visit) bool { return v.Stat.Modified().Before(before) })
	}
	if changed("newer") {
		after := time.Now().Add(-time.Duration(f.newer))
		stat(func(v *ops.Visit) bool { return v.Stat.Modified().After(after) })
	}
	if f.ephemeral {
		stat(func(v *ops.Visit) bool { return v.Stat.EphemeralOwner != 0 })
	}
	for _, c := range []struct {
		flag, text string
		of         func(*ops.Stat) int64
	}{
		{"size", f.size, func(s *ops.Stat) int64 { return int64(s.DataLength) }},
		{"children", f.children, func(s *ops.Stat) int64 { return int64(s.NumChildren) }},
	} {
		if !changed(c.flag) {
			continue
		}
		holds, err := parseComparison(c.text)
		if err != nil {
			return cli.Misused(cmd, "--%s: %v", c.flag, err)
		}
		stat(func(v *ops.Visit) bool { return holds(c.of(&v.Stat)) })
	}
	if changed("owner") {
		session, err := strconv.ParseUint(strings.TrimPrefix(f.owner, "0x"), 16, 64)
		if f.address = err != nil || session == 0; f.address && !isHost(f.owner) {
			return cli.Misused(cmd, "--owner: %q is neither a session id such as 0x1000a2b3c4d0001 nor an address", f.owner)
		}
		f.sessions = map[int64]bool{int64(session): true}
		stat(func(v *ops.Visit) bool { return v.Stat.EphemeralOwner != 0 && f.sessions[v.Stat.EphemeralOwner] })
	}
	if changed("acl") {
		var err error
		if f.wanted, err = ops.ParseACL(f.acl); err != nil {
			return cli.Misused(cmd, "--acl: %v", err)
		}
	}
	return nil
}

// isHost reports whether s is an IP address, perhaps with a port.
func isHost(s string) bool {
	_, err := netip.ParseAddr(s)
	if err != nil {
		_, err = netip.ParseAddrPort(s)
	}
	return err == nil
}

// findOwner finds the sessions of clients with the address that --owner gives.
func (f *filter) findOwner(ctx context.Context, conn *ops.Conn) error {
	if !f.address {
		return nil
	}
	clients, err := conn.Clients(ctx, int(f.admin))
	for session, address := range clients {
		f.sessions[session] = address == f.owner || hostOf(address) == hostOf(f.owner+":")
	}
	return err
}

// hostOf returns the IP address of a client. Java writes that of IPv6 without brackets, too.
func hostOf(client string) netip.Addr {
	host, _ := netip.ParseAddr(strings.Trim(client[:max(0, strings.LastIndexByte(client, ':'))], "[]"))
	return host
}

func (f *filter) needsStat() bool { return len(f.byStat) > 0 }

// apply passes on the znodes that fulfil all conditions.
func (f *filter) apply(ctx context.Context, conn *ops.Conn, visits iter.Seq2[ops.Visit, error], failures *ops.Failures) iter.Seq2[ops.Visit, error] {
	found := func(yield func(ops.Visit, error) bool) {
		for v, err := range visits {
			if err == nil && !f.holds(&v) {
				continue
			}
			if !yield(v, err) {
				return
			}
		}
	}
	if f.acl == "" {
		return found
	}
	return f.byACL(ctx, conn, found, failures)
}

// holds checks all conditions but the ACL. An unreadable znode has no Stat to check.
func (f *filter) holds(v *ops.Visit) bool {
	for _, holds := range f.byName {
		if !holds(v) {
			return false
		}
	}
	for _, holds := range f.byStat {
		if v.Err != nil || !holds(v) {
			return false
		}
	}
	return true
}

// aclBatch is how many znodes have their ACLs read together.
const aclBatch = 1000

// byACL passes on the znodes whose ACL has the wanted entry.
func (f *filter) byACL(ctx context.Context, conn *ops.Conn, visits iter.Seq2[ops.Visit, error], failures *ops.Failures) iter.Seq2[ops.Visit, error] {
	return func(yield func(ops.Visit, error) bool) {
		var batch []ops.Visit
		flush := func() bool {
			paths := make([]string, len(batch))
			for i, v := range batch {
				paths[i] = v.Path
			}
			acls, err := conn.ACLs(ctx, paths)
			if err != nil {
				yield(ops.Visit{}, err)
				return false
			}
			for i, a := range acls {
				if a.Err != nil && !errors.Is(a.Err, ops.ErrNoNode) {
					*failures = append(*failures, &ops.Error{Op: "acl get", Path: paths[i], Err: a.Err})
				}
				if grants(a.ACL, f.wanted) && !yield(batch[i], nil) {
					return false
				}
			}
			batch = batch[:0]
			return true
		}
		for v, err := range visits {
			if err != nil {
				yield(v, err)
				return
			}
			if batch = append(batch, v); len(batch) == aclBatch && !flush() {
				return
			}
		}
		flush()
	}
}

// grants reports whether an ACL gives an identity all the permissions of wanted.
func grants(acl []wire.ACL, wanted wire.ACL) bool {
	var perms wire.Perm
	for _, e := range acl {
		if e.Scheme == wanted.Scheme && e.ID == wanted.ID {
			perms |= e.Perms
		}
	}
	return perms&wanted.Perms == wanted.Perms
}

// parseComparison reads what a number is compared with: ">=10", "=0", "<1.5M".
func parseComparison(text string) (func(int64) bool, error) {
	operand := strings.TrimLeft(text, "<>=!")
	scale := 1.0
	number := strings.TrimSpace(operand)
	if number != "" {
		if i := strings.IndexByte("kMG", number[len(number)-1]); i >= 0 {
			scale, number = math.Pow(1000, float64(i+1)), number[:len(number)-1]
		}
	}
	n, err := strconv.ParseFloat(number, 64)
	if err != nil || math.IsNaN(n) {
		return nil, fmt.Errorf("%q is not a comparison such as '>=3', '=0' or '<10k'", text)
	}
	n *= scale
	switch text[:len(text)-len(operand)] {
	case "=":
		return func(v int64) bool { return float64(v) == n }, nil
	case "!=":
		return func(v int64) bool { return float64(v) != n }, nil
	case "<":
		return func(v int64) bool { return float64(v) < n }, nil
	case "<=":
		return func(v int64) bool { return float64(v) <= n }, nil
	case ">":
		return func(v int64) bool { return float64(v) > n }, nil
	case ">=":
		return func(v int64) bool { return float64(v) >= n }, nil
	}
	return nil, fmt.Errorf("%q is not a comparison such as '>=3', '=0' or '<10k'", text)
}
