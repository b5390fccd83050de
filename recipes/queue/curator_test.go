package queue

import (
	"slices"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
)

// Encoded items must decode to the original bytes. Truncated data and negative lengths must be rejected.
func TestCuratorQueueItemEncodingRoundTrips(t *testing.T) {
	t.Parallel()

	one := Curator.encodeItem([]byte("ab"))
	assert.Equal(t, []byte{0, 1, 0, 1, 1, 0, 0, 0, 2, 'a', 'b', 2}, one, "encodeItem")

	two := slices.Concat(one[:len(one)-1], Curator.encodeItem(nil)[4:])
	items, err := Curator.decodeItems(two)
	require.NoError(t, err, "decodeItems")
	require.Len(t, items, 2, "decoded items")
	assert.Equal(t, "ab", string(items[0]), "first item")
	assert.Empty(t, items[1], "second item")

	for n := range two {
		items, err := Curator.decodeItems(two[:n])
		assert.ErrorIs(t, err, ErrBad, "decodeItems of the first %v bytes (items %q)", n, items)
	}

	_, err = Curator.decodeItems([]byte{0, 1, 0, 1, 1, 0xff, 0xff, 0xff, 0xff, 2})
	assert.ErrorIs(t, err, ErrBad, "decodeItems with a negative length")
}
