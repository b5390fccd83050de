package zoocfg

// The reasons why groups of keys can be ignored.
const (
	noJVM       = "this server runs in no Java virtual machine"
	ownNet      = "this server's handling of connections needs no tuning"
	ownLog      = "this server extends its log as needed"
	ownQuorum   = "servers have their own timeouts among themselves, and detect a failed one within a second"
	ownTLS      = "it configures TLS between servers, which is not supported"
	ownMemory   = "it tunes a buffer or cache that this server does not have"
	kerberos    = "it configures Kerberos, which is not supported"
	sasl        = "it configures SASL between servers, which is not supported"
	ownSnaps    = "this server always keeps the last two snapshots and the log after them"
	throttle    = "it tunes a throttle that is off by default"
	pathStats   = "it configures statistics that this server does not have"
	oneSession  = "all sessions are global sessions, which have stronger guarantees"
	logsStderr  = "this server logs to standard error"
	checksums   = "every record of the log and of a snapshot has a checksum"
	oneAdmin    = "the AdminServer supports only plain HTTP/1.1"
	alwaysCheck = "it tunes the search for requests of disconnected clients, which end with their connection"
)

// ignoredKeys have no effect on this server.
var ignoredKeys = []key{
	{name: "autopurge.*", why: ownSnaps},
	{name: "syncEnabled", why: "observers always keep a log"},
	{name: "observer.syncEnabled", from: property, why: "observers always keep a log"},
	{name: "localSessionsEnabled", why: oneSession},
	{name: "localSessionsUpgradingEnabled", why: oneSession},
	{name: "clientPortListenBacklog", why: ownNet},
	{name: "serverCnxnFactory", from: property, why: ownNet},
	{name: "observerMasterPort", why: "observers always follow the leader"},
	{name: "connectToLearnerMasterLimit", why: ownQuorum},
	{name: "cnxTimeout", from: property, why: ownQuorum},
	{name: "quorumCnxnTimeoutMs", from: property, why: ownQuorum},
	{name: "electionPortBindRetry", from: property, why: "servers use one port for everything, so there is no election port"},
	{name: "fastleader.*", from: property, why: ownQuorum},
	{name: "leader.nodelay", from: bareFlag, why: ownNet},
	{name: "follower.nodelay", from: bareFlag, why: ownNet},
	{name: "leader.*", from: property, why: ownQuorum},
	{name: "learner.*", from: property, why: ownQuorum},
	{name: "follower.*", from: property, why: ownQuorum},
	{name: "observer.*", from: property, why: ownQuorum},
	{name: "observerMaster.*", from: property, why: "observers always follow the leader"},
	{name: "leaderConnectDelayDuringRetryMs", from: property, why: ownQuorum},
	{name: "leaderServes", from: property, why: "the leader always serves clients"},
	{name: "forward_learner_requests_to_commit_processor_disabled", from: property, why: ownQuorum},
	{name: "forceSnapshotSync", from: property, why: ownQuorum},
	{name: "multiAddress.*", why: "of several addresses of a server, the first is used"},
	{name: "quorum.auth.*", why: sasl},
	{name: "quorum.cnxn.threads.size", why: sasl},
	{name: "sslQuorumReloadCertFiles", why: ownTLS},
	{name: "ssl.quorum.*", from: property, why: ownTLS},
	{name: "ssl.hostnameVerification", from: property, why: ownTLS},
	{name: "ssl.allowReverseDnsLookup", from: property, why: ownTLS},
	{name: "ssl.handshakeDetectionTimeoutMillis", from: property, why: ownNet},
	{name: "ssl.sslProvider", from: property, why: noJVM},
	{name: "sslProvider", from: property, why: noJVM},
	{name: "kerberos.*", from: property, why: kerberos},
	{name: "security.auth_to_local", from: property, why: kerberos},
	{name: "kinit", from: property, why: kerberos},
	{name: "server.realm", from: property, why: kerberos},
	{name: "jaasLoginRenew", from: property, why: kerberos},
	{name: "enforce.auth.schemes", from: property, why: "without enforce.auth.enabled it has no effect"},
	{name: "requireClientAuthScheme", from: property, why: "Apache ZooKeeper 3.9 does not have it"},
	{name: "tcpKeepAlive", from: property, why: ownNet},
	{name: "clientTcpKeepAlive", from: property, why: ownNet},
	{name: "nio.*", from: property, why: ownNet},
	{name: "netty.*", from: property, why: ownNet},
	{name: "preAllocSize", from: property, why: ownLog},
	{name: "txnLogSizeLimitInKb", from: property, why: ownLog},
	{name: "snapSizeLimitInKb", from: property, why: ownSnaps},
	{name: "snapshotSizeFactor", from: property, why: ownSnaps},
	{name: "snapshot.compression.method", from: property, why: ownSnaps},
	{name: "commitLogCount", from: property, why: ownMemory},
	{name: "fsync.warningthresholdms", from: property, why: "mntr and the metrics show the latencies of slow disks"},
	{name: "flushDelay", from: property, why: "pending writes are written together, without a delay"},
	{name: "maxWriteQueuePollTime", from: property, why: "pending writes are written together, without a delay"},
	{name: "maxBatchSize", from: property, why: "pending writes are written together, without a delay"},
	{name: "commitProcessor.*", from: property, why: noJVM},
	{name: "intBufferStartingSizeBytes", from: property, why: ownMemory},
	{name: "bitHashCacheSize", from: property, why: ownMemory},
	{name: "maxResponseCacheSize", from: property, why: ownMemory},
	{name: "maxGetChildrenResponseCacheSize", from: property, why: ownMemory},
	{name: "messageTracker.*", from: property, why: ownMemory},
	{name: "largeRequestMaxBytes", from: property, why: "the unsent bytes of a client are always limited"},
	{name: "largeRequestThreshold", from: property, why: "the unsent bytes of a client are always limited"},
	{name: "maxInProcessingDeadWatchers", from: property, why: ownMemory},
	{name: "watchManagerName", from: property, why: ownMemory},
	{name: "watcherClean*", from: property, why: ownMemory},
	{name: "connection_throttle_*", from: property, why: throttle},
	{name: "request_throttle*", from: property, why: throttle},
	{name: "throttled_op_wait_time", from: property, why: throttle},
	{name: "request_stale_*", from: property, why: alwaysCheck},
	{name: "digest.enabled", from: property, why: checksums},
	{name: "serializeLastProcessedZxid.enabled", from: property, why: checksums},
	{name: "closeSessionTxn.enabled", from: property, why: "the log always lists what the end of a session removed"},
	{name: "enableEagerACLCheck", from: property, why: "ACLs are checked once, where the write is applied"},
	{name: "emulate353TTLNodes", from: property, why: "this server does not read the data of Apache ZooKeeper 3.5.3"},
	{name: "datadir.autocreate", from: property, why: "a missing data directory is created"},
	{name: "db.autocreate", from: property, why: "an empty data directory starts a new server"},
	{name: "pathStats.*", from: property, why: pathStats},
	{name: "audit.*", from: property, why: "there is no audit log"},
	{name: "jmx.*", from: property, why: noJVM},
	{name: "jvm.*", why: noJVM},
	{name: "log.*", from: property, why: logsStderr},
	{name: "root.logger", from: property, why: logsStderr},
	{name: "console.threshold", from: property, why: logsStderr},
	{name: "tracelog.*", from: property, why: logsStderr},
	{name: "admin.idleTimeout", from: property, why: oneAdmin},
	{name: "admin.httpVersion", from: property, why: oneAdmin},
	{name: "admin.needClientAuth", from: property, set: refuseTrue("the AdminServer supports only plain HTTP")},
	{name: "admin.forceHttps", from: property, set: refuseTrue("the AdminServer supports only plain HTTP")},
	{name: "admin.portUnification", from: property, set: refuseTrue("the AdminServer supports only plain HTTP")},
	{name: "metricsProvider.*", why: "the address is the only setting of the metrics"},
	{name: "znode.container.*", from: bareFlag, why: "empty containers are deleted as they are found"},
	{name: "controllerPort", from: property, why: "it is for Apache ZooKeeper's own tests"},
	{name: "test.*", from: property, why: "it is for Apache ZooKeeper's own tests"},
	{name: "testingonly.*", from: property, why: "it is for Apache ZooKeeper's own tests"},
}
