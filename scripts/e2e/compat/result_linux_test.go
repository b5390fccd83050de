package compat

import (
	"bytes"
	"compress/gzip"
	"context"
	"fmt"
	"hash/crc32"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"sync"

	"github.com/klauspost/compress/zstd"
	"github.com/stretchr/testify/require"

	"github.com/zooctl/zooctl/ops"
)

// result holds the observable effects of one test case, such as its commands' output and the final znodes.
type result struct {
	observations []observation
	commands     int
	raced        bool // processes ran concurrently, so the final znodes and files depend on timing
	statusOnly   bool // the command was interrupted, so its output and the final state are arbitrary
}

type observation struct {
	subject
	text string
}

// subject identifies one result of a test script, such as the stdout of its third command. Results with the same
// subject are compared between the old and the new zooctl build.
type subject struct {
	n       int // the command's number, counting from 1; 0 means the final state
	command string
	what    string // status, stdout, stderr, requests, "znode PATH" or "file NAME"
}

// outcome holds the exit status, output and request count of one command.
type outcome struct {
	status, stdout, stderr string
	requests               int64
	racy                   bool // stderr and the request count depend on timing
}

func (res *result) addCommand(command string, o outcome) {
	res.commands++
	o.racy = o.racy || isRacy(command)
	command = masked(command)
	switch {
	case unstableOutput.MatchString(command):
		o.stdout = ""
	case printsMetrics.MatchString(command):
		o.stdout = maskMetrics(o.stdout)
	}

	add := func(what, text string) {
		res.observations = append(res.observations, observation{subject{res.commands, command, what}, text})
	}
	add("status", o.status)
	add("stdout", masked(o.stdout))
	if o.racy || o.status == waiting {
		return
	}
	add("requests", strconv.FormatInt(o.requests, 10))
	if o.status == "0" {
		add("stderr", applyMasks(o.stderr))
	}
}

// isRacy reports whether timing can affect the stderr output of the given shell code or the number of ZooKeeper
// requests that the code sends.
func isRacy(code string) bool {
	return timingDependent.MatchString(code) || background.MatchString(code) || polls.MatchString(code)
}

var (
	polls = regexp.MustCompile(`(^|[^-])\buntil |\bwhile (! )?zooctl|\beventually `)
	// unstableOutput matches command lines whose output is allowed to change between releases, such as "zooctl help",
	// "zooctl version" and commands that print logs or error messages.
	unstableOutput = regexp.MustCompile(`2>&1|\bhelp\b| -h\b|zooctl( -\S+)*$|\b(__complete\w*|bench|completion|proxy|cluster logs|events\.jsonl|zooctl-logs)\b|zooctl (--)?version`)
	// printsMetrics matches command lines, such as "zooctl health", that print server metrics or say which server is
	// the leader. That output varies between runs.
	printsMetrics = regexp.MustCompile(`\b(admin|cluster|demo|doctor|health|sessions|server|top)\b`)

	metricValue = regexp.MustCompile(`[0-9][0-9a-fx.]*( ?[kKMG]i?B?\b| B\b)?|\b(leader|follower)\b`)
	spaces      = regexp.MustCompile(` +`)
)

func maskMetrics(text string) string {
	return spaces.ReplaceAllString(metricValue.ReplaceAllString(masked(text), "#"), " ")
}

// masks lists the regexp replacements that hide values that vary between runs, such as times, random IDs and zxids.
var masks = []struct {
	text *regexp.Regexp
	with string
}{
	{regexp.MustCompile(`/tmp/programs/(old|new)/`), "/tmp/bin/"},
	{regexp.MustCompile(`(\d{4}-\d\d-\d\d[T ])?\d\d:\d\d:\d\d(\.\d+)?(Z|[+-]\d\d:\d\d)?`), "<time>"},
	{regexp.MustCompile(`\b(\d+(\.\d+)?(ns|µs|ms|s|m|h))*\d+(\.\d+)?(ns|µs|ms)\b|\b(\d+[hm])*\d+\.\d+s\b`), "<duration>"},
	{regexp.MustCompile(`("\w*(seconds|_ns|_ms|pid|ready_in|took)\\?": ?|_seconds\{.*\} )[\d.e-]+`), "${1}0"},
	{regexp.MustCompile(`\b0x[0-9a-f]{9,}\b|[0-9a-f]{8}(-?[0-9a-f]{4}){4}[0-9a-f]{8}|\b[A-Z2-7]{26}\b|\b[a-z2-7]{26}\b`), "<id>"},
	// Hide the random IDs that zooctl puts in the names of znodes, files and temporary clusters.
	{regexp.MustCompile(`\b[a-z0-9]{15}(-\d{5})\b`), "<id>$1"},
	{regexp.MustCompile(`((?:"worker":"|/given/|/workers/)[^"/\s]*\.)[a-z2-7]{8}\b|(\d{10}-|imported-secrets/\S*\.)[A-Z2-7]{8}\b|\b(run-)[a-z2-7]{10}\b|\b(zooctl-(?:[a-z]+-)?)\d+`), "$1$2$3$4<id>"},
	{regexp.MustCompile(`\b[1-9]\d{9,}\b`), "9999999999"}, // zxids, fencing tokens, session IDs and timestamps; a number keeps JSON valid
	{regexp.MustCompile(hostName + `([:-])\d+`), hostName + "${1}<pid>"},
	{regexp.MustCompile(`(127\.0\.0\.1|localhost):\d{5}\b`), "$1:<port>"},
}

// message matches zooctl's diagnostics, which a script may have redirected to stdout or a file.
var message = regexp.MustCompile(`(?m)^(zooctl|hint): .*\n`)

func applyMasks(text string) string {
	for _, m := range masks {
		text = m.text.ReplaceAllString(text, m.with)
	}
	return text
}

// maskedTexts caches the results of the function masked, whose regular expressions are slow.
var maskedTexts sync.Map

func masked(text string) string {
	if known, ok := maskedTexts.Load(text); ok {
		return known.(string)
	}
	result := applyMasks(message.ReplaceAllString(text, ""))
	maskedTexts.Store(text, result)
	return result
}

// addState adds to res the znodes and files that exist at the end of a test case. It skips ephemeral znodes, because
// they may or may not have been deleted yet when their client exits.
func (r *jobRunner) addState(res *result, s *servers) {
	if res.raced {
		return
	}

	s.asSuper("", func(ctx context.Context, c *ops.Conn) error {
		for v, err := range c.Scan(ctx, "/", ops.ScanOptions{Data: true, ACL: true}) {
			if err != nil {
				return err
			}
			if v.Err == nil && v.Stat.EphemeralOwner == 0 {
				res.addEntry("znode "+v.Path, fmt.Sprint("ACL ", v.ACL), v.Data)
			}
		}
		return nil
	})

	require.NoError(r.t, filepath.WalkDir(stateDir, func(path string, entry fs.DirEntry, err error) error {
		name := strings.TrimPrefix(path, stateDir+"/")
		if err != nil || !strings.Contains(name, "/") || slices.Contains(r.stderrFiles, entry.Name()) {
			return nil // a background process may have removed the file
		}
		if internalFile.MatchString(name) {
			return nil
		}

		info, err := entry.Info()
		if err != nil {
			return nil // the file may have been removed
		}
		target, _ := os.Readlink(path)
		data := []byte(target)
		if info.Mode().IsRegular() {
			data, _ = os.ReadFile(path) // the file may have been removed
		}
		res.addEntry("file "+name, info.Mode().String(), decompressed(data))
		return nil
	}))
}

// internalFile matches the paths of the servers' data files and of zooctl's private files. The formats of these files
// are tested separately, in TestCurrentBuildReadsDataWrittenByEarlierReleases.
var internalFile = regexp.MustCompile(`^servers/|/\.local(/|$)|/\.cache(/|$)|/\.zooctl-|/zooctl/(clusters/[^/]+/)?overrides$|/zooctl-(hold|logs)-|/(wal|snap|version-2)/`)

func (res *result) addEntry(what, head string, data []byte) {
	text := string(data)
	if len(data) > 1<<16 {
		text = fmt.Sprintf("%d bytes with the checksum %x", len(data), crc32.ChecksumIEEE(data))
	}
	res.observations = append(res.observations, observation{subject{what: masked(what)}, head + "\n" + masked(text)})
}

// decompressed decompresses as much of gzip or zstd data as it can. It returns other data unchanged.
func decompressed(data []byte) []byte {
	if plain, err := gzip.NewReader(bytes.NewReader(data)); err == nil {
		data, _ = io.ReadAll(plain)
	} else if bytes.HasPrefix(data, []byte("\x28\xb5\x2f\xfd")) {
		plain, _ := zstd.NewReader(nil) // only invalid options cause an error
		defer plain.Close()
		data, _ = plain.DecodeAll(data, nil)
	}
	return data
}
