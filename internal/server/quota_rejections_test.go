package server_test

import (
	"testing"
	"time"

	"github.com/stretchr/testify/assert"

	"github.com/zooctl/zooctl/internal/server"
	"github.com/zooctl/zooctl/internal/wire"
	"github.com/zooctl/zooctl/internal/wire/wiretest"
)

func TestMntrCountsWritesRejectedByQuota(t *testing.T) {
	t.Parallel()
	e := startWith(t, 1, time.Second, func(_ int, cfg *server.Config) { cfg.EnforceQuota = true })
	c := wiretest.Connect(t, e.clients[0], sessionMillis)

	for path, limits := range map[string]string{"/hard": "count=-1,bytes=-1=;byteHardLimit=3", "/soft": "count=-1,bytes=3"} {
		quota := "/zookeeper/quota" + path
		c.Must(wire.OpCreate, wiretest.Create(path, "", 0))
		c.Must(wire.OpCreate, wiretest.Create(quota, "", 0))
		c.Must(wire.OpCreate, wiretest.Create(quota+"/zookeeper_limits", limits, 0))
		c.Must(wire.OpCreate, wiretest.Create(quota+"/zookeeper_stats", "count=1,bytes=0", 0))
		c.Call(wire.OpCreate, wiretest.Create(path+"/child", "12345", 0))
		c.Call(wire.OpSetData, &wire.SetDataRequest{Path: path, Data: []byte("12345"), Version: -1})
	}

	response, err := wiretest.Word(e.clients[0], "mntr")
	assert.Contains(t, response, "\nzk_hard_quota_exceeded_error_per_namespace\t2\n", "mntr response (error: %v)", err)
	assert.NotContains(t, response, "soft_quota_exceeded", "mntr response (error: %v)", err)
}
