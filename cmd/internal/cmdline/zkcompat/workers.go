package zkcompat

const (
	jobsFlagHint   = "-j N runs N commands at once"
	oneItemHint    = "each command gets one item, on stdin; -I {} makes it an argument"
	prefixFlagHint = "--prefix begins each line with the item"
	groupFlagHint  = "--group prints each output in one piece, in the order in which the commands end"
)

// workerHints maps xargs and GNU parallel flags to hints for 'queue work' and 'pool worker'.
var workerHints = map[string]string{
	"-P": jobsFlagHint, "--max-procs": jobsFlagHint,
	"-n": oneItemHint, "--max-args": oneItemHint, "-L": oneItemHint, "-N": oneItemHint, "-X": oneItemHint, "-i": oneItemHint,
	"--tagstring": prefixFlagHint,
	"-k":          groupFlagHint, "--keep-order": groupFlagHint,
	"--lb":               "--line-buffer prints whole lines",
	"--process-slot-var": "each command has its slot in ZOOCTL_SLOT, from 1 to -j",
}
