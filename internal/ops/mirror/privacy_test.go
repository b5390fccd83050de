package mirror_test

import (
	"testing"

	"github.com/stretchr/testify/assert"

	"github.com/zooctl/zooctl/internal/ops/mirror"
	"github.com/zooctl/zooctl/internal/testutil/must"
	"github.com/zooctl/zooctl/internal/testutil/testzk"
	"github.com/zooctl/zooctl/localcluster/clustertest"
	"github.com/zooctl/zooctl/ops"
)

func TestPrivacyDependsOnTheLoginAndTheRoot(t *testing.T) {
	t.Parallel()
	ctx, c := t.Context(), testzk.Dial(t, clustertest.Start(t, 1))

	const keep = ops.PermAdmin | ops.PermDelete
	for path, acl := range map[string][]ops.ACL{
		"/readable":   {{Perms: keep | ops.PermRead, Scheme: "world", ID: "anyone"}},
		"/by-address": {{Perms: ops.PermAll, Scheme: "ip", ID: "127.0.0.1"}},
		"/unreadable": {{Perms: keep, Scheme: "world", ID: "anyone"}},
	} {
		must.Get(c.Create(ctx, path, nil, ops.CreateOptions{ACL: acl}))(t)
	}
	defer c.SetACL(ctx, "/unreadable", []ops.ACL{{Perms: ops.PermAll, Scheme: "world", ID: "anyone"}}, ops.Any) // other tests may reuse the server

	for path, want := range map[string]mirror.Privacy{
		"/readable":   mirror.WorldReadable,
		"/by-address": mirror.MayBePrivate,
		"/unreadable": mirror.MayBePrivate,
		"/missing":    mirror.PrivacyUnknown,
	} {
		assert.Equal(t, want, mirror.PrivacyOf(ctx, c, path, false), "privacy of %s without a login", path)
		assert.Equal(t, mirror.MayBePrivate, mirror.PrivacyOf(ctx, c, path, true), "privacy of %s with a login", path)
	}
}
