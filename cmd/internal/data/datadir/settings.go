package datadir

import (
	"cmp"
	"fmt"
	"path/filepath"
	"slices"
	"strconv"
	"strings"

	"github.com/zooctl/zooctl/cmd/internal/report/failure"
	"github.com/zooctl/zooctl/internal/text/hints"
	"github.com/zooctl/zooctl/internal/text/lazyregexp"
	"github.com/zooctl/zooctl/internal/text/plaintext"
	"github.com/zooctl/zooctl/internal/wire"
)

// settings holds the server settings that affect whether it starts. They are read only if the user specified
// a zoo.cfg. [Dir.AssumeMaxBuffer] also sets maxBuffer.
type settings struct {
	configFile         string
	maxBuffer          int // jute.maxbuffer; 0 is the default
	extraSize          int // jute.maxbuffer.extrasize; 0 means the same as maxBuffer
	trustEmptySnapshot bool
	needsMyID          bool
	memberIDs          []string // IDs from the server.N lines of zoo.cfg; nil if it has none
}

// flagFiles are the files next to zoo.cfg that set JVM flags. Debian uses "environment".
var flagFiles = []string{"zookeeper-env.sh", "java.env", "environment"}

var jvmProperty = lazyregexp.New(`-D([\w.]+)=(\w+)`)

func readSettings(file string, config map[string]string) settings {
	s := settings{configFile: file}
	properties := make(map[string]string)
	for _, name := range flagFiles {
		text, _ := plaintext.ReadFile(filepath.Join(filepath.Dir(file), name), maxConfigBytes) // most do not exist
		for line := range strings.Lines(string(text)) {
			code, _, _ := strings.Cut(line, "#")
			for _, m := range jvmProperty().FindAllStringSubmatch(code, -1) {
				properties[m[1]] = m[2]
			}
		}
	}

	for key, value := range config {
		properties["zookeeper."+key] = value // because of this prefix, zoo.cfg cannot set jute.maxbuffer
		if id, ok := strings.CutPrefix(key, "server."); ok {
			s.memberIDs = append(s.memberIDs, id)
		}
	}
	slices.Sort(s.memberIDs)

	size := func(key string) int {
		n, _ := strconv.ParseInt(properties[key], 0, 32) // like Java, use the default if the value is not a number
		return int(max(n, 0))
	}
	s.maxBuffer, s.extraSize = size("jute.maxbuffer"), size("zookeeper.jute.maxbuffer.extrasize")
	s.trustEmptySnapshot = strings.EqualFold(properties["zookeeper.snapshot.trust.empty"], "true")
	s.needsMyID = len(s.memberIDs) > 1 || (strings.EqualFold(config["standaloneEnabled"], "false") && (len(s.memberIDs) > 0 || config["dynamicConfigFile"] != ""))
	return s
}

// AssumeMaxBuffer sets the jute.maxbuffer value that Check assumes for the server.
func (d *Dir) AssumeMaxBuffer(bytes int) { d.settings.maxBuffer = bytes }

// maxRecordLength returns the length of the longest record or value that the server reads.
func (s *settings) maxRecordLength() int {
	limit := cmp.Or(s.maxBuffer, wire.DefaultMaxFrame)
	return limit + cmp.Or(s.extraSize, limit)
}

// raiseMaxBuffer returns a hint to raise jute.maxbuffer to the next whole MiB above length.
func raiseMaxBuffer(length int) string {
	return raiseBuffer.With((length>>20 + 1) << 20)
}

// checkMyID verifies that an ensemble member has a valid myid file.
func (c *checker) checkMyID() {
	if !c.settings.needsMyID {
		return
	}

	f := Finding{Severity: Fatal, File: filepath.Join(stripVersionDir(c.dataDir), "myid")}
	f.Remedy = fmt.Sprintf("write the number of this host's server.N line of %s into the file", c.settings.configFile)
	if len(c.settings.memberIDs) == 1 {
		f.Command = writeNumber.Line(c.settings.memberIDs[0], hints.File(f.File))
	}

	id, err := readNumber(f.File)
	switch {
	case err != nil:
		f.Problem = "a member of an ensemble needs its id: " + failure.ReasonOf(err)
	case c.settings.memberIDs != nil && !slices.Contains(c.settings.memberIDs, strconv.FormatInt(id, 10)):
		f.Problem = fmt.Sprintf("the id %d is none of the members %s", id, strings.Join(c.settings.memberIDs, ", "))
	default:
		return
	}

	c.add(f)
}
