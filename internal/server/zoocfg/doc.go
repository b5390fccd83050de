// Package zoocfg parses zoo.cfg, the Apache ZooKeeper server configuration, following version 3.9. [Parse] returns a
// [Config] and warnings.
//
// No key in a file is skipped silently. Each key takes effect, is ignored with a warning that explains why
// that is harmless, or is rejected because it is unsupported and ignoring it would change the server's
// behaviour. Errors include the file and line. Parse also rejects configurations that Apache ZooKeeper
// rejects.
//
// The package does no I/O. The caller supplies a function that reads any other files that the configuration
// refers to.
package zoocfg
