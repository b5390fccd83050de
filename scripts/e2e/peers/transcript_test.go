package peers_test

import (
	"fmt"
	"os"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"testing"

	"github.com/rogpeppe/go-internal/diff"
	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
)

var (
	zxid  = regexp.MustCompile(`(?i)xid ?= ?0x([0-9a-f]+)`)
	owner = regexp.MustCompile(`ephemeralOwner = 0x([0-9a-f]+)`)
	// noise matches the client output that comparisons ignore: ctime and mtime lines, and the zxid of a watch event.
	// Servers before ZooKeeper 3.9 do not send that zxid.
	noise = regexp.MustCompile(`(?m)^[cm]time = .*\n| zxid: -?[0-9]+$`)
)

// normalize removes the differences between runs from a client's output. It deletes timestamps, and renumbers nonzero
// zxids and session IDs consecutively in ascending order.
func normalize(transcript string) string {
	transcript = noise.ReplaceAllString(transcript, "")
	transcript = replaceWithRank(transcript, zxid, "z")
	return replaceWithRank(transcript, owner, "session ")
}

func replaceWithRank(text string, number *regexp.Regexp, name string) string {
	var all []uint64
	value := func(digits string) uint64 {
		n, err := strconv.ParseUint(digits, 16, 64)
		if err != nil {
			return ^uint64(0) // the number does not fit in 64 bits
		}
		return n
	}

	for _, m := range number.FindAllStringSubmatch(text, -1) {
		if n := value(m[1]); n != 0 {
			all = append(all, n)
		}
	}
	slices.Sort(all)
	all = slices.Compact(all)

	return number.ReplaceAllStringFunc(text, func(s string) string {
		digits := number.FindStringSubmatch(s)[1]
		n := value(digits)
		if n == 0 {
			return s
		}
		i, _ := slices.BinarySearch(all, n)
		return strings.TrimSuffix(s, "0x"+digits) + fmt.Sprint(name, i+1)
	})
}

func TestNormalizeRenumbersZxidsAndSessionIDsInAscendingOrder(t *testing.T) {
	got := normalize("cZxid = 0x20\nctime = now\nmZxid = 0x100\npZxid = 0x0\nephemeralOwner = 0xab\n{czxid=0x3 mzxid=0x20}\nstate:x zxid: -1\nstate:y zxid: 17\n")
	want := "cZxid = z2\nmZxid = z3\npZxid = 0x0\nephemeralOwner = session 1\n{czxid=z1 mzxid=z2}\nstate:x\nstate:y\n"
	assert.Equal(t, want, got, "normalized transcript")
}

// checkTranscript checks that a client's output (transcript) equals the content of the given golden file. The output
// must have at least the given number of lines, so that the test fails if both are empty.
func checkTranscript(t *testing.T, file, engine, transcript string, lines int) {
	t.Helper()
	if n := strings.Count(transcript, "\n"); n < lines {
		t.Errorf("%s on %s: got %d lines, want at least %d:\n%s", file, engine, n, lines, transcript)
		return
	}
	want, err := os.ReadFile(file)
	require.NoError(t, err)
	if d := diff.Diff(file, want, engine, []byte(transcript)); d != nil {
		t.Errorf("the transcript differs from the recording:\n%s", d)
	}
}
