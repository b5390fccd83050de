package relay

import (
	"bufio"

	"github.com/zooctl/zooctl/internal/wire"
)

// Handler inspects and controls the frames of one connection. T is the state that the handler keeps for each
// request until its reply arrives. Request and Reply run on separate goroutines. Blocking in either one
// delays later frames in that direction.
type Handler[T any] interface {
	// Word is called for a four-letter word. If answered is false, the word is forwarded to the server.
	Word(word string) (text string, answered bool)
	// Request is called for each frame from the client.
	Request(Request) (Fate, T)
	// Reply is called for each frame from the server, with the T that Request returned. For a watch event, T
	// is the zero value.
	Reply(*Reply, T) Action
	// End is called last, with the state of the requests that were forwarded but never answered.
	End(cause error, unanswered []T)
}

// Request is a frame from a client. For the connect request, Op is [wire.OpCreateSession].
type Request struct {
	wire.RequestHeader
	Frame
}

// Reply is a frame from the server. A handler may modify its header, and replace its body with SetBody.
type Reply struct {
	wire.ReplyHeader // zero in the reply to the connect request
	Frame
}

// Frame holds the fields common to requests and replies.
type Frame struct {
	Body     []byte // after the header; valid until the handler returns
	Size     int    // size of the whole frame in bytes
	Followed bool   // more data is already buffered after this frame

	out *bufio.Writer
}

// SetBody replaces the body of a reply.
func (r *Reply) SetBody(body []byte) { r.Body, r.Size = body, r.Size-len(r.Body)+len(body) }

// Flush sends earlier frames that are still buffered in the same direction. A handler must call it before
// blocking.
func (f *Frame) Flush() { _ = f.out.Flush() } // bufio.Writer errors are sticky, so the next flush reports it

// Action tells the relay how to handle a frame.
type Action int

// The actions.
const (
	Pass Action = iota
	Drop        // discard the frame
	Cut         // discard the frame and close the connection
)

// Fate is a handler's decision about a request. The zero value forwards it unchanged.
type Fate struct {
	Action  Action
	Instead *Substitute // if set, sent to the server in place of the request
	Answer  *Answer     // if set, sent to the client in request order; the request is not forwarded
}

// Substitute is a replacement request. It is sent with the original xid.
type Substitute struct {
	Op   wire.Op
	Body wire.Record // or nil
}

// Answer is a synthetic reply. For a connect request, only Body is sent, and the connection is then closed.
type Answer struct {
	Code wire.Code
	Body wire.Record // or nil
}

// noopRequest is sent to the server in place of a request that has an [Answer]. Its reply determines the
// answer's position among the other replies and events, and supplies a valid zxid that the client can present
// when it reconnects.
var noopRequest = &Substitute{wire.OpExists, &wire.PathWatchRequest{Path: "/"}}

func encode(r wire.Record) []byte {
	if r == nil {
		return nil
	}
	return r.Append(nil)
}
