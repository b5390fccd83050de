package zkcompat

const (
	setJobs     = "-j N runs N commands at once"
	oneItemEach = "each command gets one item, on stdin; -I {} makes it an argument"
	prefixLines = "--prefix begins each line with the item"
	groupOutput = "--group prints each output in one piece, in the order in which the commands end"
)

// workerHints maps xargs and GNU parallel flags to hints for 'queue work' and 'pool worker'.
var workerHints = map[string]string{
	"-P": setJobs, "--max-procs": setJobs,
	"-n": oneItemEach, "--max-args": oneItemEach, "-L": oneItemEach, "-N": oneItemEach, "-X": oneItemEach, "-i": oneItemEach,
	"--tagstring": prefixLines,
	"-k":          groupOutput, "--keep-order": groupOutput,
	"--lb":               "--line-buffer prints whole lines",
	"--process-slot-var": "each command has its slot in ZOOCTL_SLOT, from 1 to -j",
}
