package relay

import (
	"bufio"

	"github.com/zooctl/zooctl/ops/wire"
)

// Handler decides about the frames of one connection. Request and Reply run in two goroutines. While one of them
// blocks, the later frames of its direction wait.
type Handler[T any] interface {
	// Word gets a four-letter word. The server answers it unless the handler does.
	Word(word string) (text string, answered bool)
	// Request gets each frame of the client.
	Request(Request) (Fate, T)
	// Reply gets each frame of the server, with the T of its request. For a watch event that is the zero value.
	Reply(*Reply, T) Action
	// End is the last call. It gets the requests that were passed on and not answered.
	End(cause error, unanswered []T)
}

// Request is a frame of a client. The connect request has the operation [wire.OpCreateSession].
type Request struct {
	wire.RequestHeader
	Frame
}

// Reply is a frame of the server. A handler may change its header, and call SetBody.
type Reply struct {
	wire.ReplyHeader // zero in the reply to the connect request
	Frame
}

// Frame is what requests and replies have in common.
type Frame struct {
	Body     []byte // after the header; valid until the handler returns
	Size     int    // of the whole frame, in bytes
	Followed bool   // more bytes have come in one piece with it

	out *bufio.Writer
}

// SetBody replaces the body of a reply.
func (r *Reply) SetBody(body []byte) { r.Body, r.Size = body, r.Size-len(r.Body)+len(body) }

// Flush sends the earlier frames of the same direction. A handler calls it before it blocks.
func (f *Frame) Flush() { _ = f.out.Flush() } // the writer keeps the error for the next frame

// Action is what happens to a frame.
type Action int

// The actions.
const (
	Pass Action = iota
	Drop        // the other side does not get the frame
	Cut         // likewise, and the connection is closed
)

// Fate is what happens to a request. The zero value passes it on.
type Fate struct {
	Action  Action
	Instead *Substitute // the server gets this in place of the request
	Answer  *Answer     // the client gets this, in the order of its requests; the server does not get the request
}

// Substitute is a request that takes the place and the xid of another.
type Substitute struct {
	Op   wire.Op
	Body wire.Record // or nil
}

// Answer is a reply that no server has given. The answer to a connect request is only its body, and ends the connection.
type Answer struct {
	Code wire.Code
	Body wire.Record // or nil
}

// placeholder goes to the server for a request with an [Answer]. Its reply marks the place of the answer among the
// replies and events, and has a zxid that the client can present to the next server.
var placeholder = &Substitute{wire.OpExists, &wire.PathWatchRequest{Path: "/"}}

func encode(r wire.Record) []byte {
	if r == nil {
		return nil
	}
	return r.Append(nil)
}
