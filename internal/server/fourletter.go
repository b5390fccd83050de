package server

import (
	"bufio"
	"encoding/binary"
	"fmt"
	"io"
	"slices"
	"strings"
	"time"
)

// notServingMessage is the reply to most four-letter words and admin commands while there is no leader.
const notServingMessage = "This ZooKeeper instance is not currently serving requests"

// wordHandler implements a four-letter word.
type wordHandler struct {
	answer             func(*Server, *strings.Builder, *conn)
	worksWithoutLeader bool // available even without a leader
}

// wordHandlers implements the four-letter words of Apache ZooKeeper 3.9, with the same output.
var wordHandlers = map[string]wordHandler{
	"ruok": {func(_ *Server, b *strings.Builder, _ *conn) { b.WriteString("imok") }, true},
	"envi": {(*Server).envi, true},
	"isro": {(*Server).isro, true},
	"gtmk": {func(s *Server, b *strings.Builder, _ *conn) { fmt.Fprint(b, s.stats.traceMask.Load()) }, true},
	"conf": {(*Server).conf, false},
	"cons": {(*Server).cons, false},
	"crst": {func(s *Server, b *strings.Builder, _ *conn) {
		s.resetConnStats()
		b.WriteString("Connection stats reset.\n")
	}, false},
	"dirs": {(*Server).dirs, false},
	"dump": {(*Server).dump, false},
	// The server computes no digests, so it replies as with zookeeper.digest.enabled=false.
	"hash": {func(*Server, *strings.Builder, *conn) {}, false},
	"mntr": {(*Server).mntr, false},
	"srst": {func(s *Server, b *strings.Builder, _ *conn) {
		s.resetStats()
		b.WriteString("Server stats reset.\n")
	}, false},
	"srvr": {(*Server).srvr, false},
	"stat": {(*Server).stat, false},
	"wchc": {(*Server).wchc, false},
	"wchp": {(*Server).wchp, false},
	"wchs": {(*Server).wchs, false},
}

// Special cases: stmk is followed by an eight-byte trace mask, and telnet sends telnetClose when the user
// interrupts it.
const (
	wordSetTrace = "stmk"
	wordTelnet   = "telnet close"
	telnetClose  = "\xff\xf4\xff\xfd"
)

// traceMaskTimeout limits the wait for the eight bytes after stmk.
const traceMaskTimeout = time.Second

// fourLetterWord reports whether head, the first four bytes of a connection, is a known four-letter word, and
// returns the word. Otherwise head is the length prefix of a connect request.
func fourLetterWord(head []byte) (string, bool) {
	w := string(head)
	if w == telnetClose {
		return wordTelnet, true
	}
	_, ok := wordHandlers[w]
	return w, ok || w == wordSetTrace
}

// isWordEnabled reports whether the whitelist permits a word. srvr is always permitted, since the scripts of Apache
// ZooKeeper need it. So is isro if read-only mode is enabled, since clients use it to find a server that accepts
// writes.
func (cfg *Config) isWordEnabled(w string) bool {
	return cfg.Words == nil || w == "srvr" || (w == "isro" && cfg.ReadOnly) || slices.ContainsFunc(cfg.Words, func(x string) bool {
		x = strings.TrimSpace(x)
		return x == "*" || x == w
	})
}

// answerWord replies to the four-letter word w and closes the connection. The word itself is still unread in
// br.
func (s *Server) answerWord(c *conn, w string, br *bufio.Reader) {
	c.countReceived(len(telnetClose))

	var b strings.Builder
	switch f := wordHandlers[w]; {
	case !s.cfg.isWordEnabled(w):
		fmt.Fprintf(&b, "%s is not executed because it is not in the whitelist.\n", w)
	case w == wordTelnet:
	case w == wordSetTrace:
		s.setTraceMask(c, &b, br)
	case !f.worksWithoutLeader && !s.canServeReads():
		b.WriteString(notServingMessage)
		if w != "hash" { // no newline, as in Apache ZooKeeper
			b.WriteByte('\n')
		}
	default:
		f.answer(s, &b, c)
	}

	out := c.out.lock()
	c.out.unlock(append(out, b.String()...))
	c.out.closeGracefully()
}

// setTraceMask implements stmk. It stores the trace mask and echoes it, but the mask has no effect on this
// server. If the client sends no mask, the reply is empty.
func (s *Server) setTraceMask(c *conn, b *strings.Builder, br *bufio.Reader) {
	_ = c.nc.SetReadDeadline(time.Now().Add(traceMaskTimeout))
	var all [12]byte // the unread word "stmk" (4 bytes), then the mask (8 bytes)
	if _, err := io.ReadFull(br, all[:]); err != nil {
		return
	}
	s.stats.traceMask.Store(int64(binary.BigEndian.Uint64(all[4:])))
	fmt.Fprint(b, s.stats.traceMask.Load())
}

func (s *Server) isro(b *strings.Builder, _ *conn) {
	switch {
	case s.hasLeader():
		b.WriteString("rw")
	case s.isReadOnly():
		b.WriteString("ro")
	default:
		b.WriteString("null")
	}
}
