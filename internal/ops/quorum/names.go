package quorum

import (
	"strconv"
	"strings"
)

// FormatServerIDs formats server IDs as "server 3" or "servers 2, 3".
func FormatServerIDs(ids []int64) string {
	numbers := make([]string, len(ids))
	for i, id := range ids {
		numbers[i] = strconv.FormatInt(id, 10)
	}
	if len(ids) == 1 {
		return "server " + numbers[0]
	}
	return "servers " + strings.Join(numbers, ", ")
}
