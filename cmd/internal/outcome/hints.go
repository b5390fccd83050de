package outcome

import "github.com/zooctl/zooctl/internal/advice"

const (
	removeTree advice.Hint = "`zooctl tree {path}` shows them; `zooctl rm -r {path}` removes the znode with everything below it"
)
