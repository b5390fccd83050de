package zoocfg

// The reasons why groups of keys can be ignored.
const (
	reasonNoJVM          = "this server runs in no Java virtual machine"
	reasonNetwork        = "this server's handling of connections needs no tuning"
	reasonLog            = "this server extends its log as needed"
	reasonQuorum         = "servers have their own timeouts among themselves, and detect a failed one within a second"
	reasonQuorumTLS      = "it configures TLS between servers, which is not supported"
	reasonMemory         = "it tunes a buffer or cache that this server does not have"
	reasonKerberos       = "it configures Kerberos, which is not supported"
	reasonQuorumSASL     = "it configures SASL between servers, which is not supported"
	reasonSnapshots      = "this server always keeps the last two snapshots and the log after them"
	reasonThrottle       = "it tunes a throttle that is off by default"
	reasonPathStats      = "it configures statistics that this server does not have"
	reasonGlobalSessions = "all sessions are global sessions, which have stronger guarantees"
	reasonStderr         = "this server logs to standard error"
	reasonChecksums      = "every record of the log and of a snapshot has a checksum"
	reasonAdminHTTP      = "the AdminServer supports only plain HTTP/1.1"
	reasonStaleRequests  = "it tunes the search for requests of disconnected clients, which end with their connection"
)

// ignoredKeys have no effect on this server.
var ignoredKeys = []key{
	{name: "autopurge.*", ignoreReason: reasonSnapshots},
	{name: "syncEnabled", ignoreReason: "observers always keep a log"},
	{name: "observer.syncEnabled", from: property, ignoreReason: "observers always keep a log"},
	{name: "localSessionsEnabled", ignoreReason: reasonGlobalSessions},
	{name: "localSessionsUpgradingEnabled", ignoreReason: reasonGlobalSessions},
	{name: "clientPortListenBacklog", ignoreReason: reasonNetwork},
	{name: "serverCnxnFactory", from: property, ignoreReason: reasonNetwork},
	{name: "observerMasterPort", ignoreReason: "observers always follow the leader"},
	{name: "connectToLearnerMasterLimit", ignoreReason: reasonQuorum},
	{name: "cnxTimeout", from: property, ignoreReason: reasonQuorum},
	{name: "quorumCnxnTimeoutMs", from: property, ignoreReason: reasonQuorum},
	{name: "electionPortBindRetry", from: property, ignoreReason: "servers use one port for everything, so there is no election port"},
	{name: "fastleader.*", from: property, ignoreReason: reasonQuorum},
	{name: "leader.nodelay", from: bareFlag, ignoreReason: reasonNetwork},
	{name: "follower.nodelay", from: bareFlag, ignoreReason: reasonNetwork},
	{name: "leader.*", from: property, ignoreReason: reasonQuorum},
	{name: "learner.*", from: property, ignoreReason: reasonQuorum},
	{name: "follower.*", from: property, ignoreReason: reasonQuorum},
	{name: "observer.*", from: property, ignoreReason: reasonQuorum},
	{name: "observerMaster.*", from: property, ignoreReason: "observers always follow the leader"},
	{name: "leaderConnectDelayDuringRetryMs", from: property, ignoreReason: reasonQuorum},
	{name: "leaderServes", from: property, ignoreReason: "the leader always serves clients"},
	{name: "forward_learner_requests_to_commit_processor_disabled", from: property, ignoreReason: reasonQuorum},
	{name: "forceSnapshotSync", from: property, ignoreReason: reasonQuorum},
	{name: "multiAddress.*", ignoreReason: "of several addresses of a server, the first is used"},
	{name: "quorum.auth.*", ignoreReason: reasonQuorumSASL},
	{name: "quorum.cnxn.threads.size", ignoreReason: reasonQuorumSASL},
	{name: "sslQuorumReloadCertFiles", ignoreReason: reasonQuorumTLS},
	{name: "ssl.quorum.*", from: property, ignoreReason: reasonQuorumTLS},
	{name: "ssl.hostnameVerification", from: property, ignoreReason: reasonQuorumTLS},
	{name: "ssl.allowReverseDnsLookup", from: property, ignoreReason: reasonQuorumTLS},
	{name: "ssl.handshakeDetectionTimeoutMillis", from: property, ignoreReason: reasonNetwork},
	{name: "ssl.sslProvider", from: property, ignoreReason: reasonNoJVM},
	{name: "sslProvider", from: property, ignoreReason: reasonNoJVM},
	{name: "kerberos.*", from: property, ignoreReason: reasonKerberos},
	{name: "security.auth_to_local", from: property, ignoreReason: reasonKerberos},
	{name: "kinit", from: property, ignoreReason: reasonKerberos},
	{name: "server.realm", from: property, ignoreReason: reasonKerberos},
	{name: "jaasLoginRenew", from: property, ignoreReason: reasonKerberos},
	{name: "enforce.auth.schemes", from: property, ignoreReason: "without enforce.auth.enabled it has no effect"},
	{name: "requireClientAuthScheme", from: property, ignoreReason: "Apache ZooKeeper 3.9 does not have it"},
	{name: "tcpKeepAlive", from: property, ignoreReason: reasonNetwork},
	{name: "clientTcpKeepAlive", from: property, ignoreReason: reasonNetwork},
	{name: "nio.*", from: property, ignoreReason: reasonNetwork},
	{name: "netty.*", from: property, ignoreReason: reasonNetwork},
	{name: "preAllocSize", from: property, ignoreReason: reasonLog},
	{name: "txnLogSizeLimitInKb", from: property, ignoreReason: reasonLog},
	{name: "snapSizeLimitInKb", from: property, ignoreReason: reasonSnapshots},
	{name: "snapshotSizeFactor", from: property, ignoreReason: reasonSnapshots},
	{name: "snapshot.compression.method", from: property, ignoreReason: reasonSnapshots},
	{name: "commitLogCount", from: property, ignoreReason: reasonMemory},
	{name: "fsync.warningthresholdms", from: property, ignoreReason: "mntr and the metrics show the latencies of slow disks"},
	{name: "flushDelay", from: property, ignoreReason: "pending writes are written together, without a delay"},
	{name: "maxWriteQueuePollTime", from: property, ignoreReason: "pending writes are written together, without a delay"},
	{name: "maxBatchSize", from: property, ignoreReason: "pending writes are written together, without a delay"},
	{name: "commitProcessor.*", from: property, ignoreReason: reasonNoJVM},
	{name: "intBufferStartingSizeBytes", from: property, ignoreReason: reasonMemory},
	{name: "bitHashCacheSize", from: property, ignoreReason: reasonMemory},
	{name: "maxResponseCacheSize", from: property, ignoreReason: reasonMemory},
	{name: "maxGetChildrenResponseCacheSize", from: property, ignoreReason: reasonMemory},
	{name: "messageTracker.*", from: property, ignoreReason: reasonMemory},
	{name: "largeRequestMaxBytes", from: property, ignoreReason: "the unsent bytes of a client are always limited"},
	{name: "largeRequestThreshold", from: property, ignoreReason: "the unsent bytes of a client are always limited"},
	{name: "maxInProcessingDeadWatchers", from: property, ignoreReason: reasonMemory},
	{name: "watchManagerName", from: property, ignoreReason: reasonMemory},
	{name: "watcherClean*", from: property, ignoreReason: reasonMemory},
	{name: "connection_throttle_*", from: property, ignoreReason: reasonThrottle},
	{name: "request_throttle*", from: property, ignoreReason: reasonThrottle},
	{name: "throttled_op_wait_time", from: property, ignoreReason: reasonThrottle},
	{name: "request_stale_*", from: property, ignoreReason: reasonStaleRequests},
	{name: "digest.enabled", from: property, ignoreReason: reasonChecksums},
	{name: "serializeLastProcessedZxid.enabled", from: property, ignoreReason: reasonChecksums},
	{name: "closeSessionTxn.enabled", from: property, ignoreReason: "the log always lists what the end of a session removed"},
	{name: "enableEagerACLCheck", from: property, ignoreReason: "ACLs are checked once, where the write is applied"},
	{name: "emulate353TTLNodes", from: property, ignoreReason: "this server does not read the data of Apache ZooKeeper 3.5.3"},
	{name: "datadir.autocreate", from: property, ignoreReason: "a missing data directory is created"},
	{name: "db.autocreate", from: property, ignoreReason: "an empty data directory starts a new server"},
	{name: "pathStats.*", from: property, ignoreReason: reasonPathStats},
	{name: "audit.*", from: property, ignoreReason: "there is no audit log"},
	{name: "jmx.*", from: property, ignoreReason: reasonNoJVM},
	{name: "jvm.*", ignoreReason: reasonNoJVM},
	{name: "log.*", from: property, ignoreReason: reasonStderr},
	{name: "root.logger", from: property, ignoreReason: reasonStderr},
	{name: "console.threshold", from: property, ignoreReason: reasonStderr},
	{name: "tracelog.*", from: property, ignoreReason: reasonStderr},
	{name: "admin.idleTimeout", from: property, ignoreReason: reasonAdminHTTP},
	{name: "admin.httpVersion", from: property, ignoreReason: reasonAdminHTTP},
	{name: "admin.needClientAuth", from: property, set: rejectIfTrue("the AdminServer supports only plain HTTP")},
	{name: "admin.forceHttps", from: property, set: rejectIfTrue("the AdminServer supports only plain HTTP")},
	{name: "admin.portUnification", from: property, set: rejectIfTrue("the AdminServer supports only plain HTTP")},
	{name: "metricsProvider.*", ignoreReason: "the address is the only setting of the metrics"},
	{name: "znode.container.*", from: bareFlag, ignoreReason: "empty containers are deleted as they are found"},
	{name: "controllerPort", from: property, ignoreReason: "it is for Apache ZooKeeper's own tests"},
	{name: "test.*", from: property, ignoreReason: "it is for Apache ZooKeeper's own tests"},
	{name: "testingonly.*", from: property, ignoreReason: "it is for Apache ZooKeeper's own tests"},
}
