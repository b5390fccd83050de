package inherit_test

import (
	"context"
	"errors"
	"testing"

	"github.com/stretchr/testify/assert"

	"github.com/zooctl/zooctl/internal/ops/inherit"
)

func TestPrefetchLooksUpOneChildOfEachExistingParent(t *testing.T) {
	paths := []string{"/a/x", "/a/y", "/a/x/below", "/b/x", "/top"}
	got := inherit.Prefetch(t.Context(), paths, func(_ context.Context, path string) (string, error) { return path, nil })
	assert.Equal(t, map[string]string{"/a": "/a/x", "/b": "/b/x", "/": "/top"}, got, "the child that was looked up, by parent")
}

func TestPrefetchOmitsFailedLookups(t *testing.T) {
	got := inherit.Prefetch(t.Context(), []string{"/a/x", "/b/x"}, func(context.Context, string) (string, error) {
		return "", errors.New("not authorized")
	})
	assert.Empty(t, got, "results")
}
