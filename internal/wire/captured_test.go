package wire_test

import (
	"encoding/hex"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/zooctl/zooctl/internal/wire"
)

// conversation decodes the frames of one connection in order.
type conversation struct {
	connects int               // handshake frames seen so far, at most two
	asked    map[int32]wire.Op // pending requests by xid
}

// The records method returns the name of a frame's message type, and empty structs for decoding its header and body.
// Watch events and ping replies are recognized by their xid.
func (c *conversation) records(toServer bool, frame []byte) (string, []record, error) {
	if c.connects < 2 {
		c.connects++
		if toServer {
			return "connect", []record{&wire.ConnectRequest{}}, nil
		}
		return "connected", []record{&wire.ConnectResponse{}}, nil
	}

	d := wire.NewDecoder(frame)
	if toServer {
		var h wire.RequestHeader
		h.Decode(&d)
		c.asked[h.Xid] = h.Op
		body, err := request(h.Op)
		return h.Op.String(), append([]record{&h}, body...), err
	}

	var h wire.ReplyHeader
	h.Decode(&d)
	switch {
	case h.Xid == wire.XidNotification:
		return "event", []record{&h, &wire.WatcherEvent{}}, nil
	case h.Xid == wire.XidPing:
		return "pong", []record{&h}, nil
	}

	op, ok := c.asked[h.Xid]
	if !ok {
		return "", nil, fmt.Errorf("reply with xid %d has no matching request", h.Xid)
	}
	delete(c.asked, h.Xid)
	if h.Err != wire.CodeOK {
		return op.String() + " failed", []record{&h}, nil
	}

	body, err := response(op)
	return op.String() + " done", append([]record{&h}, body...), err
}

func request(op wire.Op) ([]record, error) {
	switch op {
	case wire.OpCreate, wire.OpCreate2:
		return []record{&wire.CreateRequest{}}, nil
	case wire.OpDelete, wire.OpCheck:
		return []record{&wire.DeleteRequest{}}, nil
	case wire.OpSetData:
		return []record{&wire.SetDataRequest{}}, nil
	case wire.OpExists, wire.OpGetData, wire.OpGetChildren, wire.OpGetChildren2:
		return []record{&wire.PathWatchRequest{}}, nil
	case wire.OpSync:
		return []record{&wire.PathRequest{}}, nil
	case wire.OpMulti:
		return []record{&wire.MultiRequest{}}, nil
	case wire.OpSetWatches:
		return []record{&wire.SetWatches{}}, nil
	case wire.OpPing, wire.OpCloseSession:
		return nil, nil
	}
	return nil, fmt.Errorf("no record for a request of %v", op)
}

func response(op wire.Op) ([]record, error) {
	switch op {
	case wire.OpCreate:
		return []record{&wire.CreateResponse{}}, nil
	case wire.OpCreate2:
		return []record{&wire.CreateResponse{Stat: &wire.Stat{}}}, nil
	case wire.OpSetData, wire.OpExists:
		return []record{&wire.Stat{}}, nil
	case wire.OpGetData:
		return []record{&wire.GetDataResponse{}}, nil
	case wire.OpGetChildren:
		return []record{&wire.GetChildrenResponse{}}, nil
	case wire.OpGetChildren2:
		return []record{&wire.GetChildrenResponse{}, &wire.Stat{}}, nil
	case wire.OpSync:
		return []record{&wire.PathRequest{}}, nil
	case wire.OpMulti:
		return []record{&wire.MultiResponse{}}, nil
	case wire.OpDelete, wire.OpSetWatches, wire.OpCloseSession:
		return nil, nil
	}
	return nil, fmt.Errorf("no record for a reply to %v", op)
}

// TestCapturedFramesRoundTrip decodes frames that go-zookeeper and kazoo exchanged with Apache ZooKeeper, and
// checks that encoding them again gives the same bytes.
func TestCapturedFramesRoundTrip(t *testing.T) {
	files, err := filepath.Glob("../../testdata/frames/*.txt")
	require.NoError(t, err, "Glob")
	require.Len(t, files, 2, "files with captured frames")

	seen := make(map[string]int)
	for _, file := range files {
		text, err := os.ReadFile(file)
		require.NoError(t, err)
		conversations := make(map[string]*conversation)
		for i, line := range strings.Split(strings.TrimSpace(string(text)), "\n") {
			if strings.HasPrefix(line, "#") {
				continue
			}

			f := strings.Fields(line)
			require.Len(t, f, 3, "fields at %s:%d", file, i+1)
			frame, err := hex.DecodeString(f[2])
			require.NoError(t, err, "DecodeString, %s:%d", file, i+1)

			c := conversations[f[0]]
			if c == nil {
				c = &conversation{asked: make(map[int32]wire.Op)}
				conversations[f[0]] = c
			}
			kind, records, err := c.records(f[1] == ">", frame)
			require.NoError(t, err, "records, %s:%d", file, i+1)
			seen[kind]++

			d := wire.NewDecoder(frame)
			var again []byte
			for _, r := range records {
				r.Decode(&d)
				again = r.Append(again)
			}
			assert.NoError(t, d.Err(), "round trip of the %s frame at %s:%d", kind, file, i+1)
			assert.Zero(t, d.Len(), "round trip of the %s frame at %s:%d: unread bytes", kind, file, i+1)
			assert.Equal(t, string(frame), string(again), "round trip of the %s frame at %s:%d", kind, file, i+1)
		}
	}

	for kind := range strings.SplitSeq("connect,connected,event,create,create done,create failed,create2,create2 done,delete,delete done,delete failed,exists,exists done,"+
		"exists failed,getData,getData done,getData failed,setData,setData done,setData failed,getChildren,getChildren done,getChildren2,getChildren2 done,"+
		"sync,sync done,multi,multi done,setWatches,setWatches done,closeSession,closeSession done", ",") {
		assert.NotZero(t, seen[kind], "captured frames of kind %q", kind)
	}
	t.Logf("frames: %v", seen)
}
