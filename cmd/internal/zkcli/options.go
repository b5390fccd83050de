package zkcli

import (
	"fmt"
	"slices"
	"strconv"
	"strings"
	"time"
)

// options are the flags of the program.
type options struct {
	server            string
	timeout           time.Duration // session timeout
	waitForConnection bool          // wait for servers that are still starting
	propertiesFiles   []string      // client properties files
	command           []string      // if empty, commands are read from stdin
}

// The flags that name a properties file.
const (
	propertiesFlag = "-client-configuration"
	kafkaFlag      = "-zk-tls-config-file"
)

// parseOptions parses the program's arguments. As in zkCli.sh, unknown single-dash flags are ignored.
func parseOptions(args []string) (options, error) {
	o := options{server: "localhost:2181", timeout: 30 * time.Second}
	// Kafka's ZooKeeper shell accepts this flag in any position.
	if i := slices.Index(args, kafkaFlag); i >= 0 && i+1 < len(args) {
		o.propertiesFiles = []string{args[i+1]}
		args = slices.Concat(args[:i], args[i+2:])
	}

	for i := 0; i < len(args); i++ {
		flag := args[i]
		switch flag {
		case "-server", "-z", "--servers", "-timeout", propertiesFlag, kafkaFlag:
			i++
			if i == len(args) {
				return o, fmt.Errorf("flag %s needs a value", flag)
			}
		}

		switch flag {
		case "-server", "-z", "--servers": // the latter two are zooctl's, and may come before the command
			o.server = args[i]
		case "-timeout":
			ms, err := strconv.ParseUint(args[i], 10, 31)
			if err != nil {
				return o, fmt.Errorf("-timeout must be a number of milliseconds, got %q", args[i])
			}
			o.timeout = time.Duration(ms) * time.Millisecond
		case propertiesFlag, kafkaFlag:
			o.propertiesFiles = append(o.propertiesFiles, args[i])
		case "-waitforconnection":
			o.waitForConnection = true
		default:
			name, _, _ := strings.Cut(flag, "=")
			if strings.HasPrefix(flag, "--") {
				return o, fmt.Errorf("unknown flag %s: this command accepts only the flags of zkCli.sh", name)
			}
			if name == propertiesFlag || name == kafkaFlag { // ignoring it would silently disable TLS
				return o, fmt.Errorf("flag %s must be followed by a space and the file name, without an equals sign", name)
			}
			if strings.HasPrefix(name, "-Dzookeeper.") || strings.HasPrefix(name, "-Djava.security.") {
				return o, fmt.Errorf("flag %s has no effect here: put it into CLIENT_JVMFLAGS", name)
			}
			if !strings.HasPrefix(flag, "-") {
				o.command = args[i:]
				return o, nil
			}
		}
	}
	return o, nil
}

// splitWords splits a line into words. Quotes are recognized only at the start of a word and cannot be
// escaped.
func splitWords(line string) []string {
	var all []string
	for {
		line = strings.TrimLeft(line, blanks)
		if line == "" {
			return all
		}

		end := strings.IndexAny(line, blanks)
		if quote := line[0]; quote == '"' || quote == '\'' {
			at := strings.IndexByte(line[1:], quote)
			if at < 0 {
				line = line[1:] // drop an unmatched quote
				continue
			}
			all, line = append(all, line[1:at+1]), line[at+2:]
			continue
		}
		if end < 0 {
			return append(all, line)
		}
		all, line = append(all, line[:end]), line[end:]
	}
}

const blanks = " \t\n\v\f\r"

// parsedArgs is a parsed command.
type parsedArgs struct {
	flags map[byte]string
	args  []string
}

func (a parsedArgs) hasFlag(flag byte) bool {
	_, ok := a.flags[flag]
	return ok
}

// parse parses a command's arguments. spec lists its short flags in getopt syntax. long lists its single-dash
// long flags, whose repeated values are joined with commas.
func parse(spec string, long, words []string) (parsedArgs, error) {
	c := parsedArgs{flags: make(map[byte]string)}
	for i := 0; i < len(words); i++ {
		word := words[i]
		switch {
		case word == "--":
			c.args = append(c.args, words[i+1:]...)
			return c, nil
		case slices.Contains(long, word) && i+1 < len(words):
			i++
			c.flags[word[1]] = strings.TrimPrefix(c.flags[word[1]]+","+words[i], ",")
			continue
		case slices.Contains(long, word):
			return c, fmt.Errorf("flag %s needs a value", word)
		case len(word) < 2 || word[0] != '-':
			c.args = append(c.args, word)
			continue
		}

		// The word is a group of short flags. A flag that takes a value ends the group.
		for j := 1; j < len(word); j++ {
			at := strings.IndexByte(spec, word[j])
			if at < 0 || word[j] == ':' {
				return c, fmt.Errorf("unknown flag %s", word)
			}
			if !strings.HasPrefix(spec[at+1:], ":") {
				c.flags[word[j]] = ""
				continue
			}

			value := strings.TrimPrefix(word[j+1:], "=")
			if value == "" {
				i++
				if i == len(words) {
					return c, fmt.Errorf("flag -%c needs a value", word[j])
				}
				value = words[i]
			}
			c.flags[word[j]] = value
			break
		}
	}
	return c, nil
}
