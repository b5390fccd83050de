package control

import (
	"errors"
	"fmt"

	"github.com/zooctl/zooctl/cmd/internal/report/exit"
	"github.com/zooctl/zooctl/cmd/internal/report/failure"
	"github.com/zooctl/zooctl/cmd/internal/report/outcome"
	"github.com/zooctl/zooctl/internal/proxy/fixture"
)

// replyError is the "error" object of a reply. Code is a zooctl exit code.
type replyError struct {
	Code    int    `json:"code"`
	Message string `json:"message"`
	Hint    string `json:"hint,omitempty"`
}

func (e *replyError) Error() string { return e.Message }

func usageErrorf(format string, args ...any) error {
	return &replyError{Code: exit.Usage, Message: fmt.Sprintf(format, args...)}
}

// toReplyError converts err for a reply. It drops command-line hints, which refer to flags and clusters that
// a test does not have.
func toReplyError(err error) *replyError {
	if p, ok := errors.AsType[*replyError](err); ok {
		return p
	}
	if errors.Is(err, fixture.ErrNotFired) {
		return &replyError{Code: exit.No, Message: err.Error()}
	}

	code, _ := outcome.Of(err)
	p := &replyError{Code: code, Message: err.Error()}
	if bad, ok := errors.AsType[*failure.Failure](err); ok {
		p.Message = bad.Err.Error()
	}
	return p
}
