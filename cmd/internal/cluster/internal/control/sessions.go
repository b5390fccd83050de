package control

import (
	"context"
	"errors"
	"fmt"
	"strconv"
	"strings"

	"github.com/zooctl/zooctl/cmd/internal/report/exit"
	"github.com/zooctl/zooctl/localcluster"
	"github.com/zooctl/zooctl/ops"
)

// equivalentRules maps the session faults that only zooctl's embedded servers support to proxy fault rules
// with the same effect. The rules are suggested to tests that run on Apache ZooKeeper.
var equivalentRules = map[string]string{"expire": "expire ping once", "disconnect": "lose-request ping once"}

// injectSessionFault handles the "expire" and "disconnect" requests.
func (c *controller) injectSessionFault(ctx context.Context, r *request) (jsonObject, error) {
	ctx, cancel := context.WithTimeout(ctx, operationTimeout)
	defer cancel()

	s, err := c.scopes.get("scope", r.Scope)
	if err != nil {
		return nil, err
	}
	sessions, err := s.chooseSessions(ctx, r)
	if err != nil {
		return nil, err
	}

	injectFault := s.ensemble.cluster.Disconnect
	if r.Op == "expire" {
		injectFault = s.ensemble.cluster.Expire
	}

	var affected []string
	for _, session := range sessions {
		switch _, err := injectFault(ctx, session); {
		case err == nil:
			affected = append(affected, fmt.Sprintf("%#x", uint64(session)))
		case errors.Is(err, localcluster.ErrNotForEngine):
			return nil, &replyError{Code: exit.Unavailable, Message: r.Op + " needs embedded servers", Hint: "add the rule: " + equivalentRules[r.Op]}
		case !errors.Is(err, localcluster.ErrNoSession) || r.Session != nil || r.Path != nil:
			return nil, err
		}
	}
	if affected == nil {
		return nil, &replyError{Code: exit.NotFound, Message: r.Op + ": no client has a session through the proxy of this test"}
	}

	s.addToHistory("%s: sessions %v", r.Op, affected)
	return jsonObject{"sessions": affected}, nil
}

// chooseSessions returns the session that r selects by ID or by ephemeral znode. If r has neither, it returns
// all sessions that use the test's proxy.
func (s *scope) chooseSessions(ctx context.Context, r *request) ([]int64, error) {
	switch {
	case r.Session != nil && r.Path != nil:
		return nil, usageErrorf("%s takes a session or a path, not both", r.Op)
	case r.Session != nil:
		digits, isHex := strings.CutPrefix(*r.Session, "0x")
		id, err := strconv.ParseUint(digits, 16, 64)
		if !isHex || err != nil || id == 0 {
			return nil, usageErrorf("%q is not a session ID such as 0x100001f2b3c0001", *r.Session)
		}
		return []int64{int64(id)}, nil
	case r.Path != nil:
		owner, err := s.ephemeralOwner(ctx, *r.Path)
		return []int64{owner}, err
	}
	return s.proxy.Sessions(), nil
}

func (s *scope) ephemeralOwner(ctx context.Context, path string) (int64, error) {
	if err := ops.CheckPath(path); err != nil {
		return 0, usageErrorf("path %q: %v", path, err)
	}

	absolute := path
	if s.chroot != "" {
		absolute = strings.TrimSuffix(s.chroot+path, "/")
	}

	var stat ops.Stat
	var exists bool
	err := s.ensemble.withAdminConn(ctx, func(conn *ops.Conn) (err error) {
		if err = conn.Sync(ctx, absolute); err == nil {
			stat, exists, err = conn.Exists(ctx, absolute)
		}
		return err
	})
	switch {
	case err != nil:
		return 0, err
	case !exists:
		return 0, &replyError{Code: exit.NotFound, Message: path + ": no such znode"}
	case stat.EphemeralOwner == 0:
		return 0, &replyError{Code: exit.NotFound, Message: path + " is no ephemeral znode"}
	}
	return stat.EphemeralOwner, nil
}
