package ops

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net"
	"net/http"
	"net/url"
	"strconv"

	"github.com/zooctl/zooctl/internal/sys/tcp"
	"github.com/zooctl/zooctl/internal/text/errtext"
)

// AdminCommand runs a read-only command on a ZooKeeper server's AdminServer and returns the JSON response. It
// fails if the response's "error" field is set.
func AdminCommand(ctx context.Context, server string, port int, command string) (json.RawMessage, error) {
	text, err := Page(ctx, server, port, "/commands/"+url.PathEscape(command))
	if tcp.IsRefused(err) {
		return nil, errtext.New(err, "connection refused on admin port %d (since ZooKeeper 3.10, the AdminServer needs admin.enableServer=true)", port)
	}
	if err != nil {
		return nil, err
	}

	var answer struct {
		Error any `json:"error"`
	}
	if err := json.Unmarshal(text, &answer); err != nil {
		return nil, fmt.Errorf("the response on port %d is not from an AdminServer: %w", port, err)
	}
	if answer.Error != nil {
		return nil, fmt.Errorf("the AdminServer returned an error: %v", answer.Error)
	}
	return text, nil
}

// Page fetches an HTTP page from the given port on a ZooKeeper server's host. It uses no proxy and follows no
// redirects, so the response always comes from that host.
func Page(ctx context.Context, server string, port int, path string) ([]byte, error) {
	host, _, err := splitServer(server)
	if err != nil {
		return nil, err
	}
	where := "http://" + net.JoinHostPort(host, strconv.Itoa(port)) + path
	req, err := http.NewRequestWithContext(ctx, http.MethodGet, where, http.NoBody)
	if err != nil {
		return nil, err
	}

	dial := func(_ context.Context, _, addr string) (net.Conn, error) { return dialTCP(ctx, addr) }
	direct := http.Client{
		Transport:     &http.Transport{DisableKeepAlives: true, DialContext: dial},
		CheckRedirect: func(*http.Request, []*http.Request) error { return http.ErrUseLastResponse },
	}

	resp, err := direct.Do(req)
	if bad, ok := errors.AsType[*url.Error](err); ok {
		err = fmt.Errorf("%s: %w", where, bad.Err)
	}
	if err != nil {
		return nil, err
	}
	defer resp.Body.Close()

	if resp.StatusCode != http.StatusOK {
		return nil, fmt.Errorf("%s: %s", where, resp.Status)
	}
	text, err := io.ReadAll(io.LimitReader(resp.Body, maxAdminResponse))
	if err != nil {
		return nil, fmt.Errorf("%s: %w", where, err)
	}
	return text, nil
}
