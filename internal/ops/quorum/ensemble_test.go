package quorum

import (
	"math/bits"
	"math/rand/v2"
	"net/netip"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
)

func set(ids ...int64) Set {
	all := make(Set)
	for _, id := range ids {
		all[id] = true
	}
	return all
}

func quorum(groups string, voters ...int64) Quorum {
	q := ParseGroups(groups)
	q.Voters = voters
	return q
}

func TestQuorumRequiresAMajorityOfVotersOrOfWeightedGroups(t *testing.T) {
	nine := quorum("group.1=1:2:3\ngroup.2=4:5:6\ngroup.3=7:8:9", 1, 2, 3, 4, 5, 6, 7, 8, 9)
	heavy := quorum("group.1=1:2:3\nweight.1=3", 1, 2, 3)

	for name, c := range map[string]struct {
		q    Quorum
		up   Set
		want bool
	}{
		"two of three":               {quorum("", 1, 2, 3), set(1, 3), true},
		"half":                       {quorum("", 1, 2, 3, 4), set(1, 3), false},
		"a voter and an observer":    {quorum("", 1, 2, 3), set(1, 4), false},
		"no voters":                  {quorum(""), set(1), false},
		"four of nine in two groups": {nine, set(1, 2, 4, 5), true},
		"five of nine in one group":  {nine, set(1, 2, 3, 4, 7), false},
		"the heavy server alone":     {heavy, set(1), true},
		"all but the heavy server":   {heavy, set(2, 3), false},
		"a group of weight 0":        {quorum("group.1=1\ngroup.2=2\nweight.2=0", 1, 2), set(1), true},
	} {
		assert.Equal(t, c.want, c.q.Holds(c.up), "Holds, %s", name)
	}
}

// The expected number of tolerable failures is computed by trying every set of failed servers.
func TestNumberOfTolerableServerFailuresMatchesBruteForceSearch(t *testing.T) {
	random := rand.New(rand.NewPCG(1, 2)) //nolint:gosec // the same cases each time
	for range 200 {
		q := quorum("", 0, 1, 2, 3, 4, 5, 6)
		for _, id := range q.Voters {
			group := random.Int64N(3)
			q.Groups[group] = append(q.Groups[group], id)
			q.Weights[id] = random.Int64N(4)
		}

		fewest := len(q.Voters)
		for lost := range uint(1 << len(q.Voters)) {
			up := make(Set)
			for _, id := range q.Voters {
				up[id] = lost>>id&1 == 0
			}
			if !q.Holds(up) {
				fewest = min(fewest, bits.OnesCount(lost))
			}
		}

		require.Equal(t, fewest-1, q.Spare(set(q.Voters...)), "Spare, %+v", q)
	}
}

// The prediction must be CannotTell if too little is known about the state of the servers.
func TestPredictsWhetherQuorumSurvivesLossOfServer(t *testing.T) {
	three, five := quorum("", 1, 2, 3), quorum("", 1, 2, 3, 4, 5)
	heavy := quorum("group.1=1:2:3\nweight.1=3", 1, 2, 3)
	many := quorum("", 1, 2, 3, 4, 5, 6, 7, 8, 9, 10, 11, 12, 13, 14, 15)

	for name, c := range map[string]struct {
		census Census
		lost   Set // the servers assumed to fail; nil means the leader
		want   Answer
	}{
		"all are up":                      {Census{Quorum: three, Up: set(1, 2, 3)}, nil, Yes},
		"one is down":                     {Census{Quorum: three, Up: set(1, 2), Down: set(3)}, nil, No},
		"one was not asked":               {Census{Quorum: three, Up: set(1, 2)}, nil, CannotTell},
		"the one not asked is lost":       {Census{Quorum: three, Up: set(1, 2)}, set(3), Yes},
		"an address has failed":           {Census{Quorum: three, Up: set(1, 2), Unplaced: 1}, nil, No},
		"the leader counts all":           {Census{Quorum: three, Up: set(1), Synced: &Range{3, 3}}, nil, Yes},
		"the failed address is no member": {Census{Quorum: three, Up: set(1), Unplaced: 1, Synced: &Range{3, 3}}, nil, Yes},
		"the leader misses one":           {Census{Quorum: three, Up: set(1), Synced: &Range{2, 2}}, nil, No},
		"it is unknown which one":         {Census{Quorum: three, Up: set(1), Synced: &Range{2, 2}}, set(2), CannotTell},
		"four of five are enough":         {Census{Quorum: five, Up: set(1, 2, 3, 4)}, nil, Yes},
		"the others cannot all be down":   {Census{Quorum: three, Up: set(1), Down: set(2, 3)}, nil, CannotTell},
		"weights, and an unknown leader":  {Census{Quorum: heavy, Up: set(1, 2, 3)}, nil, CannotTell},
		"weights, and a light leader":     {Census{Quorum: heavy, Up: set(2), Leaders: set(2)}, nil, Yes},
		"too many to try":                 {Census{Quorum: many, Up: set(1)}, nil, CannotTell},
	} {
		c.census.Members = c.census.Voters
		assert.Equal(t, c.want, c.census.Lose(c.lost, c.lost == nil).Commits, "Lose, %s: Commits", name)
	}
}

func TestDifferentSpellingsOfAPeerAddressCompareAsEqual(t *testing.T) {
	ip := func(text string) []netip.Addr { return []netip.Addr{netip.MustParseAddr(text)} }
	hosts := Hosts{"a": ip("192.0.2.1"), "a.other": ip("192.0.2.2")}
	for pair, want := range map[[2]string]Match{
		{"a:1:2", "192.0.2.1:1:2"}:               Equal,
		{"a:1:2", "a.other:1:2"}:                 Different,
		{"b:1:2", "B.example.:1:2"}:              Equal,
		{"b:1:2", "bb:1:2"}:                      Different,
		{"b:1:2", "b:1:3"}:                       Different,
		{"b:1:2", "0.0.0.0:1:2"}:                 Possible,
		{"[::1]:1:2", "[0:0:0:0:0:0:0:1]:1:2"}:   Equal,
		{"localhost:1:2", "127.0.0.1:1:2"}:       Equal,
		{"b:1:2|c:1:2", "c:1:2|b:1:2"}:           Equal,
		{"192.0.2.1:1:2", "192.0.2.1.other:1:3"}: Different,
	} {
		assert.Equal(t, want, hosts.ComparePeers(pair[0], pair[1]), "ComparePeers, %v", pair)
	}
}

func TestClientAddressIsDerivedFromServerConfigLine(t *testing.T) {
	for _, c := range []struct {
		peer, client string
		secure       bool
		want         string
	}{
		{"a:1:2", "0.0.0.0:3", false, "a:3"},
		{"a:1:2", "3", false, "a:3"},
		{"[::1]:1:2", "[::]:3", false, "[::1]:3"},
		{"a:1:2", "b:3;b:4", true, "b:4"},
		{"a:1:2", "b:3", true, ""},
		{"a:1:2", "", false, ""},
		{"0.0.0.0:1:2", "3", false, ""},
	} {
		assert.Equal(t, c.want, ClientAddress(c.peer, c.client, c.secure), "ClientAddress, %+v", c)
	}
}

func FuzzConfiguration(f *testing.F) {
	f.Add("group.1=1:2:3\nweight.1=3\nweight.2=0", "[::1]:1:2|a:1:2")
	f.Add("group.1=1:1:9\ngroup.x=\nweight.1=-9223372036854775808\nweight.2=9223372036854775807", "[;:")
	f.Fuzz(func(t *testing.T, config, address string) {
		c := Census{Quorum: quorum(config, 1, 2, 3), Members: []int64{1, 2, 3}, Up: set(1)}
		o := c.Lose(nil, true)
		assert.LessOrEqual(t, o.Left.Min, o.Left.Max, "Lose: Min")
		assert.LessOrEqual(t, o.Left.Max, 3, "Lose: Max")
		assert.NotEqual(t, Different, (Hosts{}).ComparePeers(address, address), "ComparePeers of %q with itself", address)
		_ = ClientAddress(config, address, false) // only check that ClientAddress does not panic
	})
}
