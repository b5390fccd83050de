package zkcompat

const (
	jobsFlagHint   = "use -j N to run N commands in parallel"
	oneItemHint    = "unlike xargs, the worker always passes one item to each command, on stdin; use -I {} to pass the item as an argument"
	prefixFlagHint = "use --prefix instead: it starts each line of the command's output with the item that is being processed"
)

// workerHints maps xargs and GNU parallel flags to hints for 'queue work' and 'pool worker'.
var workerHints = map[string]string{
	"-P": jobsFlagHint, "--max-procs": jobsFlagHint,
	"-n": oneItemHint, "--max-args": oneItemHint, "-L": oneItemHint, "-N": oneItemHint, "-X": oneItemHint, "-i": oneItemHint,
	"--tagstring":        prefixFlagHint,
	"--lb":               "use --line-buffer instead, to keep the output lines of parallel commands separate",
	"--process-slot-var": "each command has its slot in ZOOCTL_SLOT, from 1 to -j",
}
