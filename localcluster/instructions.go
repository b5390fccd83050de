package localcluster

import (
	"context"
	"encoding/json"
	"io"
	"os"
	"sync/atomic"
	"time"

	"github.com/zooctl/zooctl/internal/server"
)

// instruction is a request from the supervisor to an embedded server. It is sent as a JSON line on the
// server's stdin, after the serverInput. The reply carries the same Seq.
type instruction struct {
	Seq     int64         `json:"seq"`
	Op      string        `json:"op,omitempty"`      // "expire", "disconnect", or "" to set the link faults
	Links   []server.Link `json:"links,omitempty"`   // the server's complete link fault table
	Session int64         `json:"session,omitempty"` // for expire and disconnect; 0 is every session
}

// instructionResult is an embedded server's reply to an instruction. It is sent as a JSON line on a pipe.
type instructionResult struct {
	Seq  int64  `json:"seq"`
	Done int    `json:"done,omitempty"` // number of expired sessions or closed connections
	Fail string `json:"fail,omitempty"` // error, or ""
}

// instructionClient is the supervisor's end of the pipes to one embedded server. It sends instructions and
// receives their results.
type instructionClient struct {
	out        io.Writer                         // the server's stdin
	lastResult atomic.Pointer[instructionResult] // the most recent reply
	seq        int64
}

// readResults records the server's replies until the process exits.
func (c *instructionClient) readResults(answers io.Reader) {
	for dec := json.NewDecoder(answers); ; {
		var o instructionResult
		if dec.Decode(&o) != nil {
			return
		}
		c.lastResult.Store(&o)
	}
}

// send sends an instruction and returns its sequence number, without waiting for the result. It must not be
// called concurrently.
func (c *instructionClient) send(o instruction) (int64, error) {
	c.seq++
	o.Seq = c.seq
	return c.seq, json.NewEncoder(c.out).Encode(o)
}

// result returns the server's latest reply if the server has executed instruction seq, and nil otherwise.
func (c *instructionClient) result(seq int64) *instructionResult {
	if o := c.lastResult.Load(); o != nil && o.Seq >= seq {
		return o
	}
	return nil
}

// expiryTimeout limits the wait for a session to expire, which needs a quorum.
const expiryTimeout = 10 * time.Second

// serveInstructions runs in the server process. It executes the instructions from in and writes the results
// to out. It returns when a read or write fails, which means that the supervisor has exited or closed the
// pipe.
func serveInstructions(in *json.Decoder, out io.Writer, s *server.Server) {
	answer := json.NewEncoder(out)
	for {
		var o instruction
		if in.Decode(&o) != nil {
			return
		}

		done := instructionResult{Seq: o.Seq}
		switch o.Op {
		case "expire":
			ctx, cancel := context.WithTimeout(context.Background(), expiryTimeout)
			found, err := s.ExpireSession(ctx, o.Session)
			if err != nil {
				done.Fail = "the session has not expired yet: " + err.Error()
			}
			if found {
				done.Done = 1
			}
			cancel()
		case "disconnect":
			done.Done = s.Disconnect(o.Session)
		default:
			s.SetLinks(o.Links)
		}

		if answer.Encode(done) != nil {
			return
		}
	}
}

// newInstructionClient returns an instructionClient for a server that is about to start, and the write end of
// the reply pipe for the server to inherit. Both are nil for Apache ZooKeeper, which accepts no instructions.
func (s *supervisor) newInstructionClient() (*instructionClient, *os.File, error) {
	if s.engine.checkLinkFaults() != nil {
		return nil, nil, nil
	}

	answers, serverEnd, err := os.Pipe()
	if err != nil {
		return nil, nil, err
	}

	c := new(instructionClient)
	s.wg.Go(func() { // returns when the process exits or fails to start
		c.readResults(answers)
		_ = answers.Close() // closing the read end cannot lose data
	})
	return c, serverEnd, nil
}
