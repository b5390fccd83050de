package doctor

import (
	"fmt"
	"testing"

	"github.com/stretchr/testify/assert"

	"github.com/zooctl/zooctl/ops/health"
)

func TestReplicasDifferNamesTheServersInTheMinority(t *testing.T) {
	differs := func(server, reference string, zxid int) evidence {
		return evidence{server, fmt.Sprintf("it differs from %s since transaction %#x or shortly before", reference, zxid)}
	}

	// Each string has the digests of one server, a to e, for the zxids 1, 2 and 3. A dash is a missing digest.
	for name, test := range map[string]struct {
		digests []string
		want    []evidence
	}{
		"all agree":                {[]string{"xxx", "xxx", "xxx"}, nil},
		"no zxid in common":        {[]string{"y--", "-x-", "--x"}, nil},
		"the first differs":        {[]string{"xyy", "xxx", "xxx"}, []evidence{differs("a", "b", 2)}},
		"the second differs":       {[]string{"xxx", "xyy", "xxx"}, []evidence{differs("b", "a", 2)}},
		"the last differs":         {[]string{"xxx", "xxx", "xxy"}, []evidence{differs("c", "a", 3)}},
		"two of five differ":       {[]string{"yyy", "yyy", "xxx", "xxx", "xxx"}, []evidence{differs("a", "c", 1), differs("b", "c", 1)}},
		"two differ in two ways":   {[]string{"yyy", "xzz", "xxx", "xxx", "xxx"}, []evidence{differs("a", "c", 1), differs("b", "c", 2)}},
		"a correct one restarted":  {[]string{"yyy", "xxx", "--x"}, []evidence{differs("a", "b", 1)}},
		"the first has no digests": {[]string{"---", "yyy", "xxx", "xxx"}, []evidence{differs("b", "c", 1)}},
		"the first lags behind":    {[]string{"x--", "xxx", "xxy", "xxx"}, []evidence{differs("c", "b", 3)}},
		"two without a majority":   {[]string{"yyy", "xxx"}, []evidence{differs("b", "a", 1)}},
		"three without a majority": {[]string{"xxx", "yyy", "zzz"}, []evidence{differs("b", "a", 1), differs("c", "a", 1)}},
	} {
		servers := newServers(&health.Sample{}, health.Verdict{})
		for i, digests := range test.digests {
			byZxid := make(map[int64]string)
			for j, digest := range digests {
				if digest != '-' {
					byZxid[int64(j+1)] = string(digest)
				}
			}
			servers.digests["abcde"[i:i+1]] = byZxid
		}

		assert.Equal(t, test.want, servers.digestMismatches(), "digestMismatches, %s", name)
	}
}
