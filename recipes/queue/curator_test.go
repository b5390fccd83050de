package queue

import (
	"bytes"
	"errors"
	"slices"
	"testing"
)

func TestOnlyCuratorsEncodingIsDecoded(t *testing.T) {
	t.Parallel()
	one := Curator.encodeItem([]byte("ab"))
	if want := []byte{0, 1, 0, 1, 1, 0, 0, 0, 2, 'a', 'b', 2}; !bytes.Equal(one, want) {
		t.Errorf("% x", one)
	}
	two := slices.Concat(one[:len(one)-1], Curator.encodeItem(nil)[4:])
	items, err := Curator.decodeItems(two)
	if err != nil || len(items) != 2 || string(items[0]) != "ab" || len(items[1]) != 0 {
		t.Errorf("%q %v", items, err)
	}
	for n := range two {
		if items, err := Curator.decodeItems(two[:n]); !errors.Is(err, ErrBad) {
			t.Errorf("% x: %q %v", two[:n], items, err)
		}
	}
	if _, err := Curator.decodeItems([]byte{0, 1, 0, 1, 1, 0xff, 0xff, 0xff, 0xff, 2}); !errors.Is(err, ErrBad) {
		t.Error(err)
	}
}
