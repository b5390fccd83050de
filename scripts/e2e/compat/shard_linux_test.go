package compat

import (
	"fmt"
	"hash/crc32"
	"regexp"
	"slices"
	"strconv"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
)

// A shard is a part of the inputs of TestBehaviour. Shards are numbered from 1, and can run on different machines.
//
// No shard sees the results of the others, yet an unused entry of changes.txt must be found. The first shard
// therefore gets the inputs that are meant to show the listed changes, and only that shard reports unused entries.
type shard int

const (
	shardVariable = "COMPAT_SHARD"
	shardCount    = 3

	unsharded  shard = 0 // contains all inputs
	firstShard shard = 1
)

// parseShard parses the value of shardVariable. An empty value selects all inputs.
func parseShard(text string) (shard, error) {
	if text == "" {
		return unsharded, nil
	}

	n, err := strconv.Atoi(text)
	if err != nil || n < 1 || n > shardCount {
		return 0, fmt.Errorf("%s must be a number from 1 to %d, got %q", shardVariable, shardCount, text)
	}
	return shard(n), nil
}

// shardOf returns the shard of an input. It hashes the name, so that adding an input does not move the others.
func shardOf(in input, changes []*change) shard {
	namesInput := func(c *change) bool { return c.input != nil && c.input.MatchString(in.Name) }
	if isAlwaysCompared(in) || slices.ContainsFunc(changes, namesInput) {
		return firstShard
	}
	return firstShard + shard(crc32.ChecksumIEEE([]byte(in.Name))%shardCount)
}

func (s shard) contains(in input, changes []*change) bool {
	return s == unsharded || s == shardOf(in, changes)
}

func (s shard) findsUnusedEntries() bool { return s == unsharded || s == firstShard }

// shardsIn returns the shards whose make targets a file names.
func shardsIn(t *testing.T, file string) (all []shard) {
	t.Helper()
	for _, found := range regexp.MustCompile(`compat-all-(\d+)`).FindAllStringSubmatch(readFile(t, root+"/"+file), -1) {
		s, err := parseShard(found[1])
		require.NoError(t, err, "shard of %s in %s", found[0], file)
		all = append(all, s)
	}
	return all
}

func TestShardsCoverEveryInputExactlyOnce(t *testing.T) {
	changes, err := parseChanges("Named.\n    input: scripts/rm\n    status:\n    - 0\n")
	require.NoError(t, err)

	inputs := append(idioms(t), input{Name: "new/refusal", Unreleased: true})
	for name := range scriptsIn(t, root+"/cmd") {
		inputs = append(inputs, input{Name: "scripts/" + name}, input{Name: "help/" + name}, input{Name: "manual/" + name})
	}

	for _, file := range []string{"scripts/ci/ci.mk", "scripts/ci/schedule.sh"} {
		shards := shardsIn(t, file)
		sizes := map[shard]int{}
		for _, in := range inputs {
			owners := slices.DeleteFunc(slices.Clone(shards), func(s shard) bool { return !s.contains(in, changes) })
			require.Len(t, owners, 1, "shards in %s that contain %s", file, in.Name)
			require.True(t, unsharded.contains(in, changes), "whether a run without shards contains %s", in.Name)
			sizes[owners[0]]++
		}

		for s, size := range sizes {
			assert.Less(t, size, len(inputs)/2, "number of inputs in shard %d", s)
		}
	}
}

func TestShardThatFindsUnusedEntriesHasTheInputsThatShowChanges(t *testing.T) {
	changes, err := parseChanges("Named.\n    input: scripts/named\n    status:\n    - 0\n")
	require.NoError(t, err)

	for i := range 20 {
		n := strconv.Itoa(i)
		for _, in := range []input{{Name: "idioms/" + n}, {Name: "new/" + n, Unreleased: true}, {Name: "scripts/named" + n}} {
			assert.True(t, shardOf(in, changes).findsUnusedEntries(), "whether the shard of %s finds unused entries", in.Name)
		}
	}
}

func TestParseShardRejectsShardsThatDoNotExist(t *testing.T) {
	for _, text := range []string{"0", "-1", strconv.Itoa(shardCount + 1), "one"} {
		_, err := parseShard(text)
		assert.Error(t, err, "parseShard(%q)", text)
	}
}
