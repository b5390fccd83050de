package queue

import (
	"encoding/binary"
	"fmt"
)

// Curator encodes queue items as a 4-byte version, then itemTag, a 4-byte length and the data for each item,
// and finally endTag.
const (
	curatorVersion = 0x00010001
	itemTag        = 1
	endTag         = 2
)

// encodeItem returns the znode data that stores item in layout l.
func (l Layout) encodeItem(item []byte) []byte {
	if !l.usesCuratorEncoding() {
		return item
	}
	b := binary.BigEndian.AppendUint32(nil, curatorVersion)
	b = binary.BigEndian.AppendUint32(append(b, itemTag), uint32(len(item)))
	return append(append(b, item...), endTag)
}

// decodeItems returns the items stored in a znode's data. Curator may store several items in one znode.
func (l Layout) decodeItems(b []byte) ([][]byte, error) {
	if !l.usesCuratorEncoding() {
		return [][]byte{b}, nil
	}
	if len(b) < 5 || binary.BigEndian.Uint32(b) != curatorVersion {
		return nil, newError(ErrBad, "it does not begin as Curator's items do")
	}

	var items [][]byte
	for rest := b[4:]; ; {
		switch {
		case len(rest) > 0 && rest[0] == endTag:
			return items, nil
		case len(rest) < 5 || rest[0] != itemTag:
			return nil, newError(ErrBad, "it does not continue as Curator's items do, after %d bytes", len(b)-len(rest))
		}

		n := binary.BigEndian.Uint32(rest[1:])
		if uint64(n) > uint64(len(rest)-5) {
			return nil, newError(ErrBad, "%s", fmt.Sprintf("an item of %d bytes is cut off", n))
		}
		items, rest = append(items, rest[5:5+n:5+n]), rest[5+n:]
	}
}
