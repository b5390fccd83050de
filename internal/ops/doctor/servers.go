package doctor

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"strconv"
	"strings"
	"sync"
	"time"

	"github.com/zooctl/zooctl/ops"
	"github.com/zooctl/zooctl/ops/health"
)

// Servers holds the data that [Ask] collected from an ensemble's servers.
type Servers struct {
	Sample   *health.Sample
	Verdict  health.Verdict
	TimedOut bool // the context was done before the first round of queries had finished

	ensemble ops.Config      // the settings passed to Ask
	discover bool            // whether Ask was told to discover the other members
	deadline time.Time       // the deadline of Ask's context, or zero
	judged   []health.Server // the servers as Verdict saw them; Sample may be newer

	cachedPicture     *health.Picture             // result of Sample.Picture
	listedWatchCounts map[string]int              // how many watches each server has listed
	sampleStart       time.Time                   // time just before the sample's sessions were opened
	watches           map[string]map[int64]bool   // the sessions that watch each path
	digests           map[string]map[int64]string // tree digests by server and zxid
	unanswered        map[string][]health.Unseen

	certificates []certificate
}

// Ask collects each server's health, clients, watches and tree digests. Servers with very many watches are
// asked to list them only if deep is true.
func Ask(ctx context.Context, cfg health.Config, deep bool) *Servers {
	m := health.NewMonitor(cfg)
	defer m.Close()

	sample, verdict := m.Examine(ctx)
	began, timedOut := sample.Time, ctx.Err() != nil
	judged := sample.Picture().Servers

	if verdict.Level != health.Down && len(sample.Picture().Serving()) > 0 { // otherwise there are no clients to list
		// A hung server can use up the time limit. A sample that was cut short may show healthy servers as
		// failed, so it must not replace the first one.
		detailed := m.Sample(ctx, health.Detail{Clients: true})
		if ctx.Err() == nil || len(detailed.Picture().Serving()) >= len(sample.Picture().Serving()) {
			sample = detailed
		}
	}

	s := newServers(sample, verdict)
	s.TimedOut = timedOut
	s.ensemble = cfg.Ensemble
	s.discover = cfg.Discover
	s.deadline, _ = ctx.Deadline()
	s.judged = judged
	s.sampleStart, s.certificates = began, clientCertificates(cfg.Ensemble.TLS)

	var wg sync.WaitGroup
	var mu sync.Mutex
	for _, x := range s.picture().Servers {
		if x.Err != nil {
			continue // already reported in the verdict
		}

		if cfg.Ensemble.TLS != nil {
			wg.Go(func() {
				shown := serverCertificates(ctx, &cfg.Ensemble, x.Address)
				mu.Lock()
				defer mu.Unlock()
				s.certificates = append(s.certificates, shown...)
			})
		}

		for _, q := range serverQueries {
			wg.Go(func() {
				text, err := q.ask(ctx, &cfg, &x, deep)
				mu.Lock()
				defer mu.Unlock()
				if err == nil {
					err = q.parse(s, x.Address, text)
				}
				if err != nil {
					s.unanswered[x.Address] = append(s.unanswered[x.Address], health.Unseen{What: q.word, Why: err.Error()})
				}
			})
		}
	}

	wg.Wait()
	return s
}

func newServers(sample *health.Sample, verdict health.Verdict) *Servers {
	return &Servers{
		Sample:            sample,
		cachedPicture:     sample.Picture(),
		Verdict:           verdict,
		sampleStart:       sample.Time,
		listedWatchCounts: make(map[string]int),
		watches:           make(map[string]map[int64]bool),
		digests:           make(map[string]map[int64]string),
		unanswered:        make(map[string][]health.Unseen),
	}
}

// picture returns the analysed sample, in which addresses of the same server are merged.
func (s *Servers) picture() *health.Picture {
	if s.cachedPicture == nil {
		return s.Sample.Picture() // s was not created by Ask
	}
	return s.cachedPicture
}

// NoChecksums is the reason in [Unchecked] for a server that answers "hash", but has no checksums yet.
const NoChecksums = "the server has no checksums of its tree"

// omittedMetrics returns the metrics and settings missing from a server's replies. ZooKeeper 3.4 and
// ClickHouse Keeper omit some.
func (s *Servers) omittedMetrics(x *health.Server) []health.Unseen {
	var all []health.Unseen
	_, hasMntr := x.Metrics[health.Watches]
	if _, ok := x.Metrics[health.AvgFsync]; hasMntr && !ok {
		all = append(all, health.Unseen{What: health.AvgFsync, Why: "the server does not report it"})
	}

	for _, key := range []string{"tickTime", "maxClientCnxns"} {
		if len(x.Conf) > 0 && x.Conf[key] == "" {
			all = append(all, health.Unseen{What: key, Why: "the server does not report it"})
		}
	}

	if sums, answered := s.digests[x.Address]; answered && len(sums) == 0 && x.Role != health.Standalone {
		all = append(all, health.Unseen{What: "hash", Why: NoChecksums})
	}
	return all
}

// serverQuery is a four-letter word, the equivalent AdminServer command, and a parser for both replies.
type serverQuery struct {
	word, command string
	parse         func(s *Servers, server, text string) error
}

var serverQueries = []serverQuery{{"wchp", "watches_by_path", (*Servers).readWatches}, {"hash", "hash", (*Servers).readDigests}}

// maxWatches is the maximum number of watches that a server is asked to list, except in a deep examination.
const maxWatches = 200_000

func (q *serverQuery) ask(ctx context.Context, cfg *health.Config, x *health.Server, deep bool) (string, error) {
	if len(x.Behind) > 0 {
		return "", errors.New("the address leads to several servers; --discover asks each of them")
	}
	if n := x.Metrics[health.Watches]; q.word == "wchp" && n > maxWatches && !deep {
		return "", fmt.Errorf("it has %s watches, and lists them only for --deep", formatNumber(int64(n)))
	}

	ctx, cancel := context.WithTimeout(ctx, connectTimeout(&cfg.Ensemble))
	defer cancel()
	text, err := x.Word(ctx, q.word)
	if err == nil || cfg.AdminPort == 0 {
		return text, err
	}

	answer, err := ops.AdminCommand(ctx, x.Address, cfg.AdminPort, q.command)
	if errors.Is(err, context.DeadlineExceeded) {
		return "", q.adminTimeout(x)
	}
	return string(answer), err
}

// adminTimeout returns the error for an AdminServer that did not answer in time. For the list of watches, it
// includes their number, because a leak makes that list slow.
func (q *serverQuery) adminTimeout(x *health.Server) error {
	what := "answer"
	watches := int64(x.Metrics[health.Watches])
	if q.word == "wchp" && watches > maxWatchers {
		what = "list the server's " + formatNumber(watches) + " watches"
	}
	return fmt.Errorf("the AdminServer did not %s in time; use a longer --connect-timeout, or check the port", what)
}

// connectTimeout returns the time limit for each query.
func connectTimeout(cfg *ops.Config) time.Duration {
	return cmp.Or(max(cfg.ConnectTimeout, 0), ops.DefaultConnectTimeout)
}

var errNotZooKeeper = errors.New("the answer is not ZooKeeper's")

func (s *Servers) recordWatch(server, path string, session int64) {
	s.listedWatchCounts[server]++
	if s.watches[path] == nil {
		s.watches[path] = make(map[int64]bool)
	}
	s.watches[path][session] = true
}

// readWatches parses a wchp reply, in which each path is followed by tab-indented lines with the sessions
// that watch it. It also accepts the AdminServer's JSON form.
func (s *Servers) readWatches(server, text string) error {
	s.listedWatchCounts[server] = 0
	if strings.HasPrefix(text, "{") {
		var answer struct {
			Sessions map[string][]int64 `json:"path_to_session_ids"`
		}
		err := json.Unmarshal([]byte(text), &answer)
		for path, sessions := range answer.Sessions {
			for _, session := range sessions {
				s.recordWatch(server, path, session)
			}
		}
		return err
	}

	var path string
	for line := range strings.Lines(text) {
		line = strings.TrimRight(line, "\r\n")
		id, watcher := strings.CutPrefix(line, "\t0x")
		session, err := strconv.ParseUint(id, 16, 64)
		switch {
		case line == "":
		case strings.HasPrefix(line, "/"):
			path = line
		case path == "" || !watcher || err != nil:
			return errNotZooKeeper
		default:
			s.recordWatch(server, path, int64(session))
		}
	}
	return nil
}

// readDigests parses a hash reply, in which each line has a zxid and the tree digest after that transaction.
// The reply is empty if the server keeps no digests. It also accepts the AdminServer's JSON form.
func (s *Servers) readDigests(server, text string) error {
	all := make(map[int64]string)
	s.digests[server] = all
	if strings.HasPrefix(text, "{") {
		var answer struct {
			Digests []struct {
				Zxid   int64       `json:"zxid"`
				Digest json.Number `json:"digest"`
			} `json:"digests"`
		}
		err := json.Unmarshal([]byte(text), &answer)
		for _, d := range answer.Digests {
			all[d.Zxid] = d.Digest.String()
		}
		return err
	}

	for line := range strings.Lines(text) {
		line = strings.TrimSpace(line)
		if line == "" {
			continue
		}

		id, sum, ok := strings.Cut(line, ": ")
		zxid, err := strconv.ParseUint(id, 16, 64)
		if !ok || err != nil {
			return errNotZooKeeper
		}
		all[int64(zxid)] = sum
	}
	return nil
}
