package datadir

import (
	"context"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"slices"

	"github.com/zooctl/zooctl/cmd/internal/report/failure"
	"github.com/zooctl/zooctl/internal/text/hints"
)

// checkIgnored reports data files in directories that the server does not read.
func (c *checker) checkIgnored(ctx context.Context) error {
	for _, dirPath := range slices.Compact([]string{c.dataDir, c.logDir}) {
		switch {
		case c.dirServerReads != "":
			problem := fmt.Sprintf("a server reads only %s, which has no data, so it starts without znodes", c.dirServerReads)
			c.addFileFinding(Loss, dirPath, problem, moveDataRemedy(dirPath, c.dirServerReads))
		case filepath.Base(dirPath) == versionDir:
			if err := c.checkNeighbours(ctx, dirPath); err != nil {
				return err
			}
		case c.settings.configFile != "":
			expected := filepath.Join(dirPath, versionDir)
			c.addFileFinding(Loss, dirPath, "the server ignores these files: it reads only "+expected, moveDataRemedy(dirPath, expected))
		}
	}
	return nil
}

// moveDataRemedy returns a remedy that moves all snapshots, logs and epoch files between two directories. The
// destination is expected to contain no data files.
func moveDataRemedy(from, to string) remedy {
	var words []string
	for _, name := range []string{"snapshot.*", "log.*", "*Epoch"} {
		if found, _ := fs.Glob(os.DirFS(from), name); len(found) > 0 { // the pattern is well-formed
			words = append(words, shellPath(from)+"/"+name)
		}
	}
	return remedy{"move the files to " + to, moveCommand(to, words...)}
}

// checkNeighbours looks for more data files next to and inside a version-2 directory, such as a backup
// unpacked there.
func (c *checker) checkNeighbours(ctx context.Context, dirPath string) error {
	candidates := []string{filepath.Dir(dirPath)}
	for _, path := range entryPaths(filepath.Dir(dirPath), dirPath) {
		candidates = append(candidates, path, filepath.Join(path, versionDir))
	}

	for _, path := range candidates {
		if sameFile(path, c.dataDir) || sameFile(path, c.logDir) || slices.ContainsFunc(c.Findings, func(f Finding) bool { return f.File == path }) {
			continue
		}

		other, err := listFiles(path)
		if err != nil || other.empty() {
			continue
		}
		if err := c.checkNeighbour(ctx, dirPath, other); err != nil {
			return err
		}
	}
	return nil
}

// checkNeighbour adds a finding for other, a nearby directory that the server ignores. It classifies the
// files there as misplaced files that the server needs, an older copy, or different data.
func (c *checker) checkNeighbour(ctx context.Context, dirPath string, other *Dir) error {
	path := other.dataDir
	span, err := other.Span(ctx) // read the logs, since a file name gives only the first zxid
	if ctx.Err() != nil {
		return context.Cause(ctx)
	}
	if err != nil {
		c.addFileFinding(Warning, path, "the server ignores these files, and they cannot be read to see whether it needs them: "+failure.ReasonOf(err), textRemedy("check as a user who may read them"))
		return nil
	}

	last := max(span.Last.Zxid, slices.MaxFunc(slices.Concat(other.snapshots, other.logs), byZxid).Zxid)
	newer := last > c.At.Zxid || c.Znodes <= systemZnodeCount
	if newer || c.lacksData {
		if needed, err := c.checkMisplaced(ctx, other); needed || err != nil {
			return err
		}
	}
	if !newer {
		c.addFileFinding(Info, path, fmt.Sprintf("the server ignores these older files, which go up to %#x", last), textRemedy("none"))
		return nil
	}

	problem := fmt.Sprintf("the server ignores these files, although they go up to %#x, and its own tree of %d znodes is at %#x", last, c.Znodes, c.At.Zxid)
	switch {
	case len(other.snapshots) == 0:
		c.addFileFinding(Warning, path, problem, remedy{text: listIgnored.With(hints.File(other.logs[len(other.logs)-1].Path))})
	case path == filepath.Dir(dirPath): // disk:PATH would resolve to version-2, so the files must move before a diff
		apart := moveDataRemedy(path, filepath.Join(path, "ignored"))
		apart.text += " and check again, to compare them with the server's"
		c.addFileFinding(Warning, path, problem, apart)
	default:
		c.addFileFinding(Warning, path, problem, remedy{text: compareIgnored.With(dirPath, path)})
	}
	return nil
}

// checkMisplaced replays the server's files together with those in other. If that recovers more data and
// nothing is missing afterwards, it adds a finding and returns true.
func (c *checker) checkMisplaced(ctx context.Context, other *Dir) (needed bool, err error) {
	whole := *c.Dir
	kind, files, to := Log, other.logs, c.logDir
	own := &whole.logs
	if len(c.snapshots) == 0 && len(other.logs) == 0 {
		kind, files, to = Snapshot, other.snapshots, c.dataDir
		own = &whole.snapshots
	}

	// A duplicate file name means that other is a copy, not a missing part.
	if len(files) == 0 || shareAZxid(c.logs, other.logs) || shareAZxid(c.snapshots, other.snapshots) {
		return false, nil
	}

	*own = sortByZxid(slices.Concat(*own, files))
	trial, err := whole.checkContent(ctx)
	if err != nil {
		return false, context.Cause(ctx) // unreadable files cannot help, so report only cancellation
	}

	gains := trial.At.Zxid > c.At.Zxid || c.lacksData
	mayBeForeign := kind == Log && len(other.snapshots) > 0 && trial.Digests <= c.Digests
	if !gains || mayBeForeign || trial.lacksData {
		return false, nil
	}

	problem := fmt.Sprintf("the server ignores the %ss in this folder; with them it has %d znodes at %#x", kind, trial.Znodes, trial.At.Zxid)
	move := moveCommand(to, shellPath(other.dataDir)+"/"+string(kind)+".*")
	c.addFileFinding(Loss, other.dataDir, problem, remedy{"before the server starts, move them to " + to, move})
	return true, nil
}

func shareAZxid(a, b []File) bool {
	return slices.ContainsFunc(a, func(f File) bool {
		_, found := slices.BinarySearchFunc(b, f, byZxid)
		return found
	})
}

// systemZnodeCount is the number of znodes of a new server.
const systemZnodeCount = 4
