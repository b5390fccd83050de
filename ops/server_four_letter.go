package ops

import (
	"cmp"
	"context"
	"errors"
	"io"
	"strings"

	"github.com/zooctl/zooctl/internal/text/errtext"
)

// maxAdminResponse is the maximum size in bytes of an HTTP page or a four-letter word response. The output of
// cons takes a few hundred bytes per client.
const maxAdminResponse = 64 << 20

// ErrWordNotAllowed means that the configuration of a server does not allow a four-letter word.
var ErrWordNotAllowed = errors.New("4lw.commands.whitelist does not allow it")

// errEmptyResponse reports an empty response. ClickHouse Keeper sends one for a disallowed word, and
// ZooKeeper for an unknown word.
var errEmptyResponse = errtext.New(ErrWordNotAllowed, "the server gave no answer: it does not know or allow this word")

// Parts of the responses with which servers reject a four-letter word.
const (
	notServingText = "not currently serving requests"
	notAllowedText = "is not executed because it is not in the whitelist"
)

// FourLetterWord sends a four-letter word to a server and returns the response. It fails with
// [ErrWordNotAllowed] if the server rejects the word, and with [ErrNoQuorum] if the server is not serving
// requests. After other errors, it also returns any partial response.
func FourLetterWord(ctx context.Context, server string, secure *TLS, word string) (string, error) {
	secure = reloaderFor(secure, nil).read(nil).tls
	text, err := sendFourLetterWord(ctx, server, server, secure, word, maxAdminResponse)
	switch {
	case strings.Contains(text, notServingText):
		return "", ErrNoQuorum
	case strings.Contains(text, notAllowedText):
		return "", ErrWordNotAllowed
	// The word srvr is always allowed, and the response to hash may have no lines.
	case err == nil && text == "" && word != "srvr" && word != "hash":
		return "", errEmptyResponse
	case err != nil && text == "":
		err = cmp.Or(secure.tlsError(ctx, server, err), err)
	}
	return text, err
}

// sendFourLetterWord sends word to addr and reads at most limit bytes of the response. server is the
// configured host:port, used to verify the TLS certificate.
func sendFourLetterWord(ctx context.Context, server, addr string, secure *TLS, word string, limit int64) (string, error) {
	conn, err := dialTCP(ctx, addr)
	if err != nil {
		return "", err
	}
	defer conn.Close()

	if secure != nil {
		if conn, err = secure.handshake(ctx, conn, server); err != nil {
			return "", err
		}
	}

	defer context.AfterFunc(ctx, func() { _ = conn.Close() })()
	if _, err := io.WriteString(conn, word); err != nil {
		return "", err
	}

	text, err := io.ReadAll(io.LimitReader(conn, limit))
	if err != nil && ctx.Err() != nil {
		err = errUnresponsive
	}
	return string(text), err
}
