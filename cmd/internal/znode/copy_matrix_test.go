package znode_test

import (
	"flag"
	"fmt"
	"os"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/zooctl/zooctl/internal/testutil/must"
	"github.com/zooctl/zooctl/internal/testutil/testkind"
)

// copyResultsFile has the fixed sample: one line per cell, with its result. The first 300 cells were drawn with seed 1.
const copyResultsFile = "testdata/copy_matrix/results.txt"

// TestCopyMatrix checks how copies treat ACLs and chroots. A cell is one combination of a source, a carrier, a
// destination, a user and a command. The checks compare the whole ensemble before and after the command, and know
// nothing of the code.
//
// The cells of the fixed sample must also have their recorded results, which -update rewrites. COPY_CELLS and COPY_SEED
// draw another sample, as the nightly run does. COPY_CELL runs the cell with that name.
func TestCopyMatrix(t *testing.T) {
	testkind.Slow(t)
	testkind.SlowOnApache(t)
	testkind.SkipIfShort(t)
	testkind.Unix(t, "local clusters")
	t.Parallel()

	m := newCopyMatrix(t)
	switch {
	case os.Getenv("COPY_CELL") != "":
		m.check(t, parseCopyCell(t, os.Getenv("COPY_CELL")))
	case os.Getenv("COPY_CELLS") != "":
		m.checkRandomSample(t)
	default:
		m.checkFixedSample(t)
		if testkind.Nightly() {
			m.checkRandomSample(t)
		}
	}
}

// TestCopyExamples runs one cell of [TestCopyMatrix] for each way in which a copy could publish a value.
func TestCopyExamples(t *testing.T) {
	t.Parallel()

	m := newCopyMatrix(t)
	for _, name := range []string{
		"open,deep,private,dir,-,elsewhere,missing,private,-,admin,apply,-",
		"open,deep,private,yaml,-,elsewhere,missing,private,-,admin,import,-",
		"open,deep,private,dir+yaml,-,same,private,private,-,admin,apply,-",
		"open,deep,private,dir,-,same,private,private,-,admin,apply,-",
		"open,deep,private,dir,-,same,missing,private,-,admin,import,-",
		"open,deep,private,nested-dir,-,elsewhere,missing,private,-,admin,apply,-",
		"entry,top,private,json,-,elsewhere,missing,private,-,admin,import,ignore-acl",
		"open,deep,open,mv,-,elsewhere,missing,private,-,admin,mv,-",
		"private-child,deep,open,yaml+json,added,same,missing,open,-,admin,import,-",
		"private-child,deep,open,mirror,-,same,missing,open,-,admin,go,-",
		"private-child,deep,open,mirror+yaml,-,same,missing,open,-,admin,import,-",
		"private-child,deep,open,mirror+dir,-,same,missing,open,-,admin,cp,-",
		"private-child,deep,open,nested-mirror,-,same,missing,open,-,admin,apply,-",
		"open,chroot,open,mirror,-,no-path,missing,open,-,anonymous,apply,-",
	} {
		m.check(t, parseCopyCell(t, name))
	}
}

func (m *copyMatrix) checkFixedSample(t *testing.T) {
	update := flag.Lookup("update").Value.String() == "true"

	var results strings.Builder
	for line := range strings.Lines(string(must.Get(os.ReadFile(copyResultsFile))(t))) {
		name, want, _ := strings.Cut(strings.TrimSpace(line), " ")
		got := m.check(t, parseCopyCell(t, name))
		if got == "" { // -run has excluded the cell, or the cell could not be set up
			got = want
		}

		fmt.Fprintln(&results, name, got)
		if !update {
			assert.Equal(t, want, got, "result of %s; if the change is intended, add an upgrade step and run 'make update'", name)
		}
	}

	if update {
		require.NoError(t, os.WriteFile(copyResultsFile, []byte(results.String()), 0o644))
	}
}

func (m *copyMatrix) checkRandomSample(t *testing.T) {
	setting := func(name string, fallback int64) int64 {
		if os.Getenv(name) == "" {
			return fallback
		}
		return must.Get(strconv.ParseInt(os.Getenv(name), 10, 64))(t)
	}

	size, seed := setting("COPY_CELLS", 3000), setting("COPY_SEED", time.Now().Unix())
	t.Logf("COPY_CELLS=%d COPY_SEED=%d", size, seed)
	for _, c := range drawCopyCells(int(size), uint64(seed)) {
		m.check(t, c)
	}
}

// check runs a cell as a subtest. It returns the exit code, the ACLs of the copy and the violated invariants.
func (m *copyMatrix) check(t *testing.T, c copyCell) (result string) {
	t.Run(c.String(), func(t *testing.T) {
		o := m.try(t, c)
		violated := o.violations()
		result = strings.Join(slices.Concat([]string{strconv.Itoa(o.code), o.acls()}, violated), " ")
		t.Log("result:", c, result)

		for _, name := range violated {
			if !o.isAccepted(name) {
				t.Errorf("%s: %s\nstderr: %s\nto repeat: COPY_CELL=%s make test pkg=./cmd/internal/znode run=TestCopyMatrix", name, copyInvariants[name].fault, o.stderr, c)
			}
		}
	})
	return result
}
