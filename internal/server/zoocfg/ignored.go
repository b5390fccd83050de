package zoocfg

// The reasons why groups of keys can be ignored.
const (
	reasonNoJVM          = "this server runs in no Java virtual machine"
	reasonClients        = "it configures clients"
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
var ignoredKeys = []keyDef{
	{name: "autopurge.*", ignoreReason: reasonSnapshots},
	{name: "syncEnabled", ignoreReason: "observers always keep a log"},
	{name: "observer.syncEnabled", from: fileOrFlag, ignoreReason: "observers always keep a log"},
	{name: "localSessionsEnabled", ignoreReason: reasonGlobalSessions},
	{name: "localSessionsUpgradingEnabled", ignoreReason: reasonGlobalSessions},
	{name: "clientPortListenBacklog", ignoreReason: reasonNetwork},
	{name: "serverCnxnFactory", from: fileOrFlag, ignoreReason: reasonNetwork},
	{name: "observerMasterPort", ignoreReason: "observers always follow the leader"},
	{name: "connectToLearnerMasterLimit", ignoreReason: reasonQuorum},
	{name: "cnxTimeout", from: fileOrFlag, ignoreReason: reasonQuorum},
	{name: "quorumCnxnTimeoutMs", from: fileOrFlag, ignoreReason: reasonQuorum},
	{name: "electionPortBindRetry", from: fileOrFlag, ignoreReason: "servers use one port for everything, so there is no election port"},
	{name: "fastleader.*", from: fileOrFlag, ignoreReason: reasonQuorum},
	{name: "leader.nodelay", from: unprefixedFlag, ignoreReason: reasonNetwork},
	{name: "follower.nodelay", from: unprefixedFlag, ignoreReason: reasonNetwork},
	{name: "leader.*", from: fileOrFlag, ignoreReason: reasonQuorum},
	{name: "learner.*", from: fileOrFlag, ignoreReason: reasonQuorum},
	{name: "follower.*", from: fileOrFlag, ignoreReason: reasonQuorum},
	{name: "observer.*", from: fileOrFlag, ignoreReason: reasonQuorum},
	{name: "observerMaster.*", from: fileOrFlag, ignoreReason: "observers always follow the leader"},
	{name: "leaderConnectDelayDuringRetryMs", from: fileOrFlag, ignoreReason: reasonQuorum},
	{name: "leaderServes", from: fileOrFlag, ignoreReason: "the leader always serves clients"},
	{name: "forward_learner_requests_to_commit_processor_disabled", from: fileOrFlag, ignoreReason: reasonQuorum},
	{name: "forceSnapshotSync", from: fileOrFlag, ignoreReason: reasonQuorum},
	{name: "multiAddress.*", ignoreReason: "only the first address of each server is used"},
	{name: "quorum.auth.*", ignoreReason: reasonQuorumSASL},
	{name: "quorum.cnxn.threads.size", ignoreReason: reasonQuorumSASL},
	{name: "sslQuorumReloadCertFiles", ignoreReason: reasonQuorumTLS},
	{name: "ssl.quorum.*", from: fileOrFlag, ignoreReason: reasonQuorumTLS},
	{name: "ssl.hostnameVerification", from: fileOrFlag, ignoreReason: reasonQuorumTLS},
	{name: "ssl.allowReverseDnsLookup", from: fileOrFlag, ignoreReason: reasonQuorumTLS},
	{name: "ssl.handshakeDetectionTimeoutMillis", from: fileOrFlag, ignoreReason: reasonNetwork},
	{name: "ssl.sslProvider", from: fileOrFlag, ignoreReason: reasonNoJVM},
	{name: "sslProvider", from: fileOrFlag, ignoreReason: reasonNoJVM},
	{name: "sasl.client.allowReverseDnsLookup", from: fileOrFlag, ignoreReason: reasonClients},
	{name: "kerberos.*", from: fileOrFlag, ignoreReason: reasonKerberos},
	{name: "security.auth_to_local", from: fileOrFlag, ignoreReason: reasonKerberos},
	{name: "kinit", from: fileOrFlag, ignoreReason: reasonKerberos},
	{name: "server.realm", from: fileOrFlag, ignoreReason: reasonKerberos},
	{name: "jaasLoginRenew", from: fileOrFlag, ignoreReason: reasonKerberos},
	{name: "enforce.auth.schemes", from: fileOrFlag, ignoreReason: "without enforce.auth.enabled it has no effect"},
	{name: "requireClientAuthScheme", from: fileOrFlag, ignoreReason: "Apache ZooKeeper does not have it either"},
	{name: "tcpKeepAlive", from: fileOrFlag, ignoreReason: reasonNetwork},
	{name: "clientTcpKeepAlive", from: fileOrFlag, ignoreReason: reasonNetwork},
	{name: "nio.*", from: fileOrFlag, ignoreReason: reasonNetwork},
	{name: "netty.*", from: fileOrFlag, ignoreReason: reasonNetwork},
	{name: "preAllocSize", from: fileOrFlag, ignoreReason: reasonLog},
	{name: "txnLogSizeLimitInKb", from: fileOrFlag, ignoreReason: reasonLog},
	{name: "snapSizeLimitInKb", from: fileOrFlag, ignoreReason: reasonSnapshots},
	{name: "snapshotSizeFactor", from: fileOrFlag, ignoreReason: reasonSnapshots},
	{name: "snapshot.compression.method", from: fileOrFlag, ignoreReason: reasonSnapshots},
	{name: "commitLogCount", from: fileOrFlag, ignoreReason: reasonMemory},
	{name: "fsync.warningthresholdms", from: fileOrFlag, ignoreReason: "mntr and the metrics show the latencies of slow disks"},
	{name: "flushDelay", from: fileOrFlag, ignoreReason: "pending writes are written together, without a delay"},
	{name: "maxWriteQueuePollTime", from: fileOrFlag, ignoreReason: "pending writes are written together, without a delay"},
	{name: "maxBatchSize", from: fileOrFlag, ignoreReason: "pending writes are written together, without a delay"},
	{name: "commitProcessor.*", from: fileOrFlag, ignoreReason: reasonNoJVM},
	{name: "intBufferStartingSizeBytes", from: fileOrFlag, ignoreReason: reasonMemory},
	{name: "bitHashCacheSize", from: fileOrFlag, ignoreReason: reasonMemory},
	{name: "maxResponseCacheSize", from: fileOrFlag, ignoreReason: reasonMemory},
	{name: "maxGetChildrenResponseCacheSize", from: fileOrFlag, ignoreReason: reasonMemory},
	{name: "messageTracker.*", from: fileOrFlag, ignoreReason: reasonMemory},
	{name: "largeRequestMaxBytes", from: fileOrFlag, ignoreReason: "a client's output buffer is always limited"},
	{name: "largeRequestThreshold", from: fileOrFlag, ignoreReason: "a client's output buffer is always limited"},
	{name: "maxInProcessingDeadWatchers", from: fileOrFlag, ignoreReason: reasonMemory},
	{name: "watchManagerName", from: fileOrFlag, ignoreReason: reasonMemory},
	{name: "watcherClean*", from: fileOrFlag, ignoreReason: reasonMemory},
	{name: "connection_throttle_*", from: fileOrFlag, ignoreReason: reasonThrottle},
	{name: "request_throttle*", from: fileOrFlag, ignoreReason: reasonThrottle},
	{name: "throttled_op_wait_time", from: fileOrFlag, ignoreReason: reasonThrottle},
	{name: "request_stale_*", from: fileOrFlag, ignoreReason: reasonStaleRequests},
	{name: "digest.enabled", from: fileOrFlag, ignoreReason: reasonChecksums},
	{name: "serializeLastProcessedZxid.enabled", from: fileOrFlag, ignoreReason: reasonChecksums},
	{name: "closeSessionTxn.enabled", from: fileOrFlag, ignoreReason: "the log always lists the znodes deleted when a session closes"},
	{name: "enableEagerACLCheck", from: fileOrFlag, ignoreReason: "ACLs are checked once, where the write is applied"},
	{name: "emulate353TTLNodes", from: fileOrFlag, ignoreReason: "this server does not read the data of Apache ZooKeeper 3.5.3"},
	{name: "datadir.autocreate", from: fileOrFlag, ignoreReason: "a missing data directory is created"},
	{name: "db.autocreate", from: fileOrFlag, ignoreReason: "an empty data directory starts a new server"},
	{name: "pathStats.*", from: fileOrFlag, ignoreReason: reasonPathStats},
	{name: "audit.*", from: fileOrFlag, ignoreReason: "there is no audit log"},
	{name: "jmx.*", from: fileOrFlag, ignoreReason: reasonNoJVM},
	{name: "jvm.*", ignoreReason: reasonNoJVM},
	{name: "log.*", from: fileOrFlag, ignoreReason: reasonStderr},
	{name: "root.logger", from: fileOrFlag, ignoreReason: reasonStderr},
	{name: "console.threshold", from: fileOrFlag, ignoreReason: reasonStderr},
	{name: "tracelog.*", from: fileOrFlag, ignoreReason: reasonStderr},
	{name: "admin.idleTimeout", from: fileOrFlag, ignoreReason: reasonAdminHTTP},
	{name: "admin.httpVersion", from: fileOrFlag, ignoreReason: reasonAdminHTTP},
	{name: "admin.needClientAuth", from: fileOrFlag, set: rejectIfTrue("the AdminServer supports only plain HTTP")},
	{name: "admin.forceHttps", from: fileOrFlag, set: rejectIfTrue("the AdminServer supports only plain HTTP")},
	{name: "admin.portUnification", from: fileOrFlag, set: rejectIfTrue("the AdminServer supports only plain HTTP")},
	{name: "metricsProvider.httpsPort", ignoreReason: "the metrics are served without TLS, on metricsProvider.httpPort (default 7000)"},
	{name: "metricsProvider.*", ignoreReason: "only the address of the metrics endpoint is configurable"},
	{name: "znode.container.*", from: unprefixedFlag, ignoreReason: "empty containers are deleted as they are found"},
	{name: "controllerPort", from: fileOrFlag, ignoreReason: "it is for Apache ZooKeeper's own tests"},
	{name: "test.*", from: fileOrFlag, ignoreReason: "it is for Apache ZooKeeper's own tests"},
	{name: "testingonly.*", from: fileOrFlag, ignoreReason: "it is for Apache ZooKeeper's own tests"},
}
