#include "settings/zoo_cfg/zoo_keys.h"

#include <string>
#include <vector>

#include "base/codec/text.h"
#include "settings/spelling/near.h"
#include "settings/spelling/scalars.h"

namespace conclave::settings {
namespace {

struct IgnoredKey {
  std::string_view key;  // ending in an asterisk: a prefix
  std::string_view reason;
};

constexpr std::string_view kElection = "election timeouts are configured by Conclave's consensus.* settings";
constexpr std::string_view kThreads = "the server uses one event loop and has no thread pools to tune";
constexpr std::string_view kThrottle = "overload is handled by back-pressure on each connection";
constexpr std::string_view kSnapshots = "snapshots are configured by Conclave's storage.* settings";
constexpr std::string_view kLearner = "replicas speak Conclave's own protocol to each other";
constexpr std::string_view kJvm = "Conclave does not run on a JVM";
constexpr std::string_view kAdmin = "this option of the HTTP server is not configurable";
constexpr std::string_view kKeytab = "Kerberos keys are read from a keytab, which needs no renewal";
constexpr std::string_view kPeersTrusted = "replicas do not authenticate to each other with SASL";
constexpr std::string_view kTls = "Conclave has no such TLS setting (see tls.*)";
constexpr std::string_view kPeerTls =
    "TLS connections between replicas always use TLS 1.3, with certificates on both sides";
constexpr std::string_view kNoLookUp = "reverse DNS lookups are not supported";
constexpr std::string_view kStoreFormat = "the key store or trust store format is detected automatically";
constexpr std::string_view kVotes = "every voter has one vote: groups and weights do not change quorums";

constexpr IgnoredKey kIgnored[] = {
    {"electionAlg", kElection},
    {"electionPortBindRetry", "the server exits if it cannot bind a port, so that its service manager restarts it"},
    {"cnxTimeout", kElection},
    {"quorumCnxnTimeoutMs", kElection},
    {"fastleader.*", kElection},
    {"leader.*", kLearner},
    {"learner.*", kLearner},
    {"follower.*", kLearner},
    {"observer.*", kLearner},
    {"observerMaster*", kLearner},
    {"syncEnabled", "observers always write the transaction log to disk"},
    {"leaderServes", "the master (leader) always serves clients"},
    {"leaderConnectDelayDuringRetryMs", kElection},
    {"connectToLearnerMasterLimit", kLearner},
    {"multiAddress.*", "a server.N line may always list several addresses"},
    {"autopurge.purgeInterval", "Conclave purges old snapshots whenever it has written a new snapshot"},
    {"snapshot.*", kSnapshots},
    {"snapshotSizeFactor", kSnapshots},
    {"forceSnapshotSync", kSnapshots},
    {"db.autocreate", "a replica with an empty data directory always syncs from its peers"},
    {"txnLogSizeLimitInKb", "preAllocSize sets the size of transaction log files"},
    {"datadir.autocreate", "Conclave always creates missing data directories"},
    {"forceSync", "every write is synced to disk before it is acknowledged"},
    {"flushDelay", "Conclave's journal (write-ahead log) batches writes automatically"},
    {"maxWriteQueuePollTime", "Conclave's journal (write-ahead log) batches writes automatically"},
    {"maxBatchSize", "Conclave's journal (write-ahead log) batches writes automatically"},
    {"commitProcessor.*", kThreads},
    {"nio.*", kThreads},
    {"netty.*", kThreads},
    {"watcherClean*", kThreads},
    {"maxInProcessingDeadWatchers", kThreads},
    {"bitHashCacheSize", kThreads},
    {"watchManagerName", "the watch manager is not configurable"},
    {"maxResponseCacheSize", "Conclave has no response cache"},
    {"maxGetChildrenResponseCacheSize", "Conclave has no response cache"},
    {"intBufferStartingSizeBytes", "Conclave sizes its buffers automatically"},
    {"connection_throttle_*", kThrottle},
    {"request_*", kThrottle},
    {"throttled_op_wait_time", kThrottle},
    {"largeRequest*", kThrottle},
    {"forward_learner_requests_to_commit_processor_disabled", kThreads},
    {"request.timeout", "use replica.patience_ms"},
    {"clientPortListenBacklog", "the listen backlog is always the system maximum"},
    {"clientTcpKeepAlive", "dead clients are detected by session timeouts"},
    {"jute.maxbuffer.extrasize",
     "the size limits for messages between replicas are separate from the limit for client requests"},
    {"tcpKeepAlive", "dead peers are detected by heartbeats"},
    {"serverCnxnFactory", kThreads},
    {"admin.*", kAdmin},
    {"metricsProvider.*", "Conclave collects metrics when they are scraped, without worker threads or a queue"},
    {"jvm.*", kJvm},
    {"jmx.*", kJvm},
    {"fips-mode",
     "there is no FIPS mode: SASL DIGEST-MD5 stays available, and OpenSSL's configuration selects the ciphers"},
    {"serializeLastProcessedZxid.enabled",
     "Conclave's snapshots always record the zxid of the last transaction that they contain"},
    {"IPAuthenticationProvider.usexforwardedfor", "the X-Forwarded-For header is not supported"},
    {"client.certReload", "changed certificate files are always reloaded"},
    {"audit.*", "Java audit loggers are not supported; configure the audit log with conclave.audit.*"},
    {"pathStats.*", "per-path statistics are not supported"},
    {"messageTracker.*", kLearner},
    {"digest.enabled", "the data digest (checksum) is always computed"},
    {"closeSessionTxn.enabled", "Conclave uses its own transactions to close a session"},
    {"emulate353TTLNodes", "the TTL node encoding of ZooKeeper 3.5.3 is not supported"},
    {"znode.container.maxNeverUsedIntervalMs", "Conclave does not delete a container node that has never had a child"},
    {"enableEagerACLCheck", "the master always checks ACLs before it proposes a write"},
    {"kerberos.*", "Conclave does not canonicalize Kerberos host names through DNS"},
    {"sasl.*", "the Server section of the JAAS file is always used"},
    {"security.*", "Kerberos names cannot be rewritten, except to remove the host and realm"},
    {"java.security.auth.login.config", "name the JAAS file in conclave.login.users to enable SASL"},
    {"kinit", kKeytab},
    {"requireKerberosConfig", kKeytab},
    {"jaasLoginRenew", kKeytab},
    {"allowSaslFailedClients", "Conclave always refuses a client whose SASL authentication fails"},
    {"letAnySaslUserDoX", "an ACL must name each SASL user explicitly"},
    {"SASLAuthenticationProvider.*", "set the password of `super` in the JAAS file"},
    {"quorum.auth.*", kPeersTrusted},
    {"quorum.cnxn.*", kThreads},
    {"ssl.quorum.keyStore.type", kStoreFormat},
    {"ssl.quorum.trustStore.type", kStoreFormat},
    {"ssl.quorum.crl", "set conclave.tls.peer_revocation to a CRL file instead"},
    {"ssl.quorum.clientHostnameVerification", "use ssl.quorum.hostnameVerification, which covers all peer connections"},
    {"ssl.quorum.allowReverseDnsLookup", kNoLookUp},
    {"ssl.quorum.*", kPeerTls},
    {"ssl.keyStore.type", kStoreFormat},
    {"ssl.trustStore.type", kStoreFormat},
    {"ssl.hostnameVerification",
     "this is a client-side setting; use ssl.clientHostnameVerification to verify client host names"},
    {"ssl.allowReverseDnsLookup", kNoLookUp},
    {"ssl.crl", "set conclave.tls.revocation to a CRL file instead"},
    {"ssl.*", kTls},
    {"sslQuorumReloadCertFiles", "changed certificate files are always reloaded"},
    {"X509AuthenticationProvider.*", kTls},
    {"config.expiry.*", kTls},
    {"ensembleAuthName", "the ensemble authentication scheme is not supported"},
    {"DigestAuthenticationProvider.digestAlg",
     "digest authentication always uses SHA-1, so ACL entries made with another algorithm never match"},
    {"DigestAuthenticationProvider.enabled", "digest authentication is always enabled"},
    {"authProvider.*",
     "Java auth providers are not loaded. SASL is disabled unless conclave.login.users names a JAAS file or "
     "conclave.login.keytab a keytab; x509 needs only TLS, and world, auth, digest and ip are always enabled"},
    {"group.*", kVotes},
    {"weight.*", kVotes},
    {"oraclePath", kVotes},
    {"version", "Conclave stores the version of the membership configuration in its transaction log"},
    {"peerType", "a replica's role is read from its server.N line"},
    {"testingonly.*", "this setting is only for ZooKeeper's own tests"},
};

// Keys whose value asks for a protection: ignoring them would leave a door open that the operator believes shut.
constexpr std::string_view kRefusedWhenTrue[] = {
    "admin.forceHttps",
    "admin.needClientAuth",
    "quorum.auth.enableSasl",
    "quorum.auth.learnerRequireSasl",
    "quorum.auth.serverRequireSasl",
};

bool matches(std::string_view pattern, std::string_view key) {
  if (pattern.ends_with('*')) return key.starts_with(pattern.substr(0, pattern.size() - 1));
  return key == pattern;
}

template <size_t N>
bool contains(const std::string_view (&keys)[N], std::string_view key) {
  for (const std::string_view candidate : keys) {
    if (candidate == key) return true;
  }
  return false;
}

}  // namespace

std::string_view zoo_key_like(std::string_view key, const Table& table) {
  std::vector<std::string_view> names = {"dynamicConfigFile", "peerType"};
  for (const Setting& setting : table) {
    if (!setting.zoo_name.empty()) names.push_back(setting.zoo_name);
  }
  if (const auto near = names_near(key, names); near.size() == 1) return near.front();
  return lower_case(key).starts_with("server.") ? "server.N" : std::string_view();
}

ZooKeyAnswer answer_zoo_key(std::string_view key, std::string_view value) {
  const bool on = parse_boolean(value).value_or(true);
  if (contains(kRefusedWhenTrue, key)) {
    if (on)
      return {ZooKeyVerdict::refused,
              "this security feature is not supported; change the setting to false to run without the feature"};
    return {ZooKeyVerdict::ignored, "Conclave does not support this feature"};
  }
  if (key == "DigestAuthenticationProvider.enabled" && !on) {
    return {ZooKeyVerdict::refused,
            "digest authentication cannot be disabled; remove the setting, and require another scheme with "
            "enforce.auth.enabled and enforce.auth.schemes"};
  }
  for (const IgnoredKey& ignored : kIgnored) {
    if (matches(ignored.key, key)) return {ZooKeyVerdict::ignored, ignored.reason};
  }
  return {ZooKeyVerdict::unknown, "no setting of this name is known"};
}

}  // namespace conclave::settings
