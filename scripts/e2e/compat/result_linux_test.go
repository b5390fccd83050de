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

	"github.com/zooctl/zooctl/ops"
)

// result is what a script could see of a run.
type result struct {
	facts      []fact
	commands   int
	raced      bool // processes have run side by side, so the znodes and files may show who was first
	statusOnly bool // the command was interrupted, so its output and the final state are arbitrary
}

type fact struct {
	subject
	text string
}

// subject is what a fact is about.
type subject struct {
	n       int // of the command, from 1; 0 is the end of the input
	command string
	what    string // status, stdout, stderr, requests, "znode PATH" or "file NAME"
}

// outcome is what one command did.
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
	case notPromised.MatchString(command):
		o.stdout = ""
	case measures.MatchString(command):
		o.stdout = withoutFigures(o.stdout)
	}
	add := func(what, text string) {
		res.facts = append(res.facts, fact{subject{res.commands, command, what}, text})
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

// isRacy reports whether the messages and the request count of shell code depend on timing.
func isRacy(code string) bool {
	return unsteady.MatchString(code) || background.MatchString(code) || polls.MatchString(code)
}

var (
	polls = regexp.MustCompile(`(^|[^-])\buntil |\bwhile (! )?zooctl`)
	// notPromised finds the commands that print help, messages, logs, the version, or the requests of a client.
	notPromised = regexp.MustCompile(`2>&1|\bhelp\b| -h\b|zooctl( -\S+)*$|\b(__complete\w*|bench|completion|proxy|cluster logs|events\.jsonl|zooctl-logs)\b|zooctl (--)?version`)
	// measures finds the commands that print figures and roles of servers. Those depend on elections, and on the number of
	// requests so far.
	measures = regexp.MustCompile(`\b(admin|cluster|demo|doctor|health|sessions|server|top)\b`)

	figure = regexp.MustCompile(`[0-9][0-9a-fx.]*( ?[kKMG]i?B?\b| B\b)?|\b(leader|follower)\b`)
	spaces = regexp.MustCompile(` +`)
)

func withoutFigures(text string) string {
	return spaces.ReplaceAllString(figure.ReplaceAllString(masked(text), "#"), " ")
}

// masks replace what a clock, a random number or the number of transactions so far decides.
var masks = []struct {
	text *regexp.Regexp
	with string
}{
	{regexp.MustCompile(`/tmp/programs/(old|new)/`), "/tmp/bin/"},
	{regexp.MustCompile(`(\d{4}-\d\d-\d\d[T ])?\d\d:\d\d:\d\d(\.\d+)?(Z|[+-]\d\d:\d\d)?`), "<time>"},
	{regexp.MustCompile(`\b(\d+(\.\d+)?(ns|µs|ms|s|m|h))*\d+(\.\d+)?(ns|µs|ms)\b|\b(\d+[hm])*\d+\.\d+s\b`), "<duration>"},
	{regexp.MustCompile(`("\w*(seconds|_ns|_ms|pid|ready_in|took)\\?": ?|_seconds\{.*\} )[\d.e-]+`), "${1}0"},
	{regexp.MustCompile(`\b0x[0-9a-f]{9,}\b|[0-9a-f]{8}(-?[0-9a-f]{4}){4}[0-9a-f]{8}|\b[A-Z2-7]{26}\b|\b[a-z2-7]{26}\b`), "<id>"},
	// The random parts of the names of tasks, workers, delayed items, secrets, temporary clusters and temporary files.
	{regexp.MustCompile(`\b[a-z0-9]{15}(-\d{5})\b`), "<id>$1"},
	{regexp.MustCompile(`((?:"worker":"|/given/|/workers/)[^"/\s]*\.)[a-z2-7]{8}\b|(\d{10}-|imported-secrets/\S*\.)[A-Z2-7]{8}\b|\b(run-)[a-z2-7]{10}\b|\b(zooctl-(?:[a-z]+-)?)\d+`), "$1$2$3$4<id>"},
	{regexp.MustCompile(`\b[1-9]\d{9,}\b`), "9999999999"}, // zxids, fences, sessions and milliseconds; JSON stays valid
	{regexp.MustCompile(hostName + `([:-])\d+`), hostName + "${1}<pid>"},
	{regexp.MustCompile(`(127\.0\.0\.1|localhost):\d{5}\b`), "$1:<port>"},
}

// message matches a line of stderr, wherever it has been redirected.
var message = regexp.MustCompile(`(?m)^(zooctl|hint): .*\n`)

func applyMasks(text string) string {
	for _, m := range masks {
		text = m.text.ReplaceAllString(text, m.with)
	}
	return text
}

// maskedTexts has the results of masked so far: most texts are the same in each variant, and the expressions are slow.
var maskedTexts sync.Map

func masked(text string) string {
	if known, ok := maskedTexts.Load(text); ok {
		return known.(string)
	}
	result := applyMasks(message.ReplaceAllString(text, ""))
	maskedTexts.Store(text, result)
	return result
}

// addState adds the znodes and the files. Ephemeral znodes are left out: a program need not wait until the servers
// have closed its session.
func (r *trial) addState(res *result, s *servers) {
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
	must(r.t, filepath.WalkDir(stateDir, func(path string, entry fs.DirEntry, err error) error {
		name := strings.TrimPrefix(path, stateDir+"/")
		if err != nil || !strings.Contains(name, "/") || slices.Contains(r.messages, entry.Name()) {
			return nil // a process in the background may have removed it
		}
		if private.MatchString(name) {
			return nil
		}
		info, err := entry.Info()
		if err != nil {
			return nil // likewise
		}
		target, _ := os.Readlink(path)
		data := []byte(target)
		if info.Mode().IsRegular() {
			data, _ = os.ReadFile(path) // likewise
		}
		res.addEntry("file "+name, info.Mode().String(), decompressed(data))
		return nil
	}))
}

// private finds the files that only zooctl reads, which are for TestData, and the data of servers.
var private = regexp.MustCompile(`^servers/|/\.local(/|$)|/\.cache(/|$)|/\.zooctl-|/zooctl-(hold|logs)-|/(wal|snap|version-2)/`)

func (res *result) addEntry(what, head string, data []byte) {
	text := string(data)
	if len(data) > 1<<16 {
		text = fmt.Sprintf("%d bytes with the checksum %x", len(data), crc32.ChecksumIEEE(data))
	}
	res.facts = append(res.facts, fact{subject{what: masked(what)}, head + "\n" + masked(text)})
}

// decompressed returns the content of gzip or zstd, as far as it can be read, and other data as it is.
func decompressed(data []byte) []byte {
	if plain, err := gzip.NewReader(bytes.NewReader(data)); err == nil {
		data, _ = io.ReadAll(plain)
	} else if bytes.HasPrefix(data, []byte("\x28\xb5\x2f\xfd")) {
		plain, _ := zstd.NewReader(nil) // fails for bad options only
		defer plain.Close()
		data, _ = plain.DecodeAll(data, nil)
	}
	return data
}
