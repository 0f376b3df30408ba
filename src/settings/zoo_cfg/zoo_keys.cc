#include "settings/zoo_cfg/zoo_keys.h"

#include <string>
#include <vector>

#include "settings/spelling/near.h"
#include "settings/spelling/scalars.h"

namespace conclave::settings {
namespace {

struct IgnoredKey {
  std::string_view key;  // ending in an asterisk: a prefix
  std::string_view reason;
};

constexpr std::string_view kElection = "election timeouts are set by consensus.*";
constexpr std::string_view kThreads = "the server uses one event loop and has no thread pools to tune";
constexpr std::string_view kThrottle = "overload is handled by back-pressure on each connection";
constexpr std::string_view kSnapshots = "snapshots are configured by storage.*";
constexpr std::string_view kLearner = "replicas speak Conclave's own protocol to each other";
constexpr std::string_view kJvm = "there is no Java virtual machine";
constexpr std::string_view kAdmin = "this option of the HTTP server is not configurable";
constexpr std::string_view kKeytab = "Kerberos keys are read from a keytab, which needs no renewal";
constexpr std::string_view kPeersTrusted = "replicas do not authenticate to each other with SASL";
constexpr std::string_view kTls = "Conclave has no such TLS setting (see tls.*)";
constexpr std::string_view kPeerTls = "replicas always use TLS 1.3, with certificates on both sides";
constexpr std::string_view kNoLookUp = "reverse DNS lookups are not supported";
constexpr std::string_view kStoreFormat = "the file format is detected automatically";
constexpr std::string_view kVotes = "every voter has one vote: groups and weights do not change quorums";

constexpr IgnoredKey kIgnored[] = {
    {"electionAlg", kElection},
    {"electionPortBindRetry", kElection},
    {"cnxTimeout", kElection},
    {"quorumCnxnTimeoutMs", kElection},
    {"fastleader.*", kElection},
    {"leader.*", kLearner},
    {"learner.*", kLearner},
    {"follower.*", kLearner},
    {"observer.*", kLearner},
    {"observerMaster*", kLearner},
    {"syncEnabled", "an observer always keeps a journal"},
    {"leaderServes", "the master serves clients as every replica does"},
    {"leaderConnectDelayDuringRetryMs", kElection},
    {"connectToLearnerMasterLimit", kLearner},
    {"multiAddress.*", "several addresses of a replica are always accepted"},
    {"standaloneEnabled", "a single replica needs no standalone mode"},
    {"autopurge.purgeInterval", "old snapshots are removed after each new one"},
    {"snapshot.*", kSnapshots},
    {"snapshotSizeFactor", kSnapshots},
    {"forceSnapshotSync", kSnapshots},
    {"db.autocreate", "a replica without data learns it from its peers"},
    {"txnLogSizeLimitInKb", "a journal file has the size that preAllocSize gives"},
    {"datadir.autocreate", "missing directories are always created"},
    {"forceSync", "every write is synced before it is acknowledged"},
    {"flushDelay", "the journal batches writes automatically"},
    {"maxWriteQueuePollTime", "the journal batches writes automatically"},
    {"maxBatchSize", "the journal batches writes automatically"},
    {"commitProcessor.*", kThreads},
    {"nio.*", kThreads},
    {"netty.*", kThreads},
    {"watcherClean*", kThreads},
    {"maxInProcessingDeadWatchers", kThreads},
    {"bitHashCacheSize", kThreads},
    {"watchManagerName", "there is one watch table"},
    {"maxResponseCacheSize", "replies are not cached"},
    {"maxGetChildrenResponseCacheSize", "replies are not cached"},
    {"intBufferStartingSizeBytes", "buffers grow as needed"},
    {"connection_throttle_*", kThrottle},
    {"request_*", kThrottle},
    {"throttled_op_wait_time", kThrottle},
    {"largeRequest*", kThrottle},
    {"forward_learner_requests_to_commit_processor_disabled", kThreads},
    {"request.timeout", "use replica.patience_ms"},
    {"clientPortListenBacklog", "the backlog is the system's maximum"},
    {"clientTcpKeepAlive", "dead clients are detected by session timeouts"},
    {"jute.maxbuffer.extrasize", "messages between replicas have separate size limits"},
    {"tcpKeepAlive", "dead peers are detected by heartbeats"},
    {"serverCnxnFactory", kThreads},
    {"admin.*", kAdmin},
    {"metricsProvider.*", "metrics are collected on request, without worker threads or a queue"},
    {"jvm.*", kJvm},
    {"jmx.*", kJvm},
    {"fips-mode",
     "DIGEST-MD5 is offered whenever users are configured, and OpenSSL's configuration decides on ciphers"},
    {"serializeLastProcessedZxid.enabled", "a snapshot always records its last transaction"},
    {"IPAuthenticationProvider.usexforwardedfor", "the address of a client is always that of its connection"},
    {"client.certReload", "changed certificate files are always reloaded"},
    {"audit.*", "it names a Java class; conclave.audit.* says where the audit log goes"},
    {"pathStats.*", "there are no statistics per path"},
    {"messageTracker.*", kLearner},
    {"digest.enabled", "a digest of the state is always computed"},
    {"closeSessionTxn.enabled", "closing a session is always one transaction"},
    {"emulate353TTLNodes", "the TTL node encoding of ZooKeeper 3.5.3 is not supported"},
    {"znode.container.maxNeverUsedIntervalMs", "a container that never had a child is not deleted"},
    {"enableEagerACLCheck", "the master checks permissions, before anything is logged"},
    {"kerberos.*", "host names are not looked up for Kerberos"},
    {"sasl.*", "the Server section of the JAAS file is always used"},
    {"security.*", "Kerberos names cannot be rewritten, except to remove the host and realm"},
    {"kinit", kKeytab},
    {"requireKerberosConfig", kKeytab},
    {"jaasLoginRenew", kKeytab},
    {"allowSaslFailedClients", "a client whose login fails is refused"},
    {"letAnySaslUserDoX", "an ACL must name each SASL user explicitly"},
    {"SASLAuthenticationProvider.*", "set the password of `super` in the JAAS file"},
    {"quorum.auth.*", kPeersTrusted},
    {"quorum.cnxn.*", kThreads},
    {"ssl.quorum.keyStore.type", kStoreFormat},
    {"ssl.quorum.trustStore.type", kStoreFormat},
    {"ssl.quorum.crl", "conclave.tls.peer_revocation names the revocation lists"},
    {"ssl.quorum.clientHostnameVerification", "ssl.quorum.hostnameVerification applies to both sides"},
    {"ssl.quorum.allowReverseDnsLookup", kNoLookUp},
    {"ssl.quorum.*", kPeerTls},
    {"ssl.keyStore.type", kStoreFormat},
    {"ssl.trustStore.type", kStoreFormat},
    {"ssl.hostnameVerification",
     "it is a client setting; use ssl.clientHostnameVerification to verify the hosts of clients"},
    {"ssl.allowReverseDnsLookup", kNoLookUp},
    {"ssl.crl", "conclave.tls.revocation names the revocation lists"},
    {"ssl.*", kTls},
    {"sslQuorumReloadCertFiles", "changed certificate files are always reloaded"},
    {"X509AuthenticationProvider.*", kTls},
    {"config.expiry.*", kTls},
    {"ensembleAuthName", "the ensemble authentication scheme is not supported"},
    {"DigestAuthenticationProvider.digestAlg",
     "digests always use SHA-1, so ACL entries made with another algorithm never match"},
    {"DigestAuthenticationProvider.enabled", "the scheme digest is always offered"},
    {"authProvider.*", "providers are Java classes; world, auth, digest, ip, sasl, x509 and super are built in"},
    {"group.*", kVotes},
    {"weight.*", kVotes},
    {"oraclePath", kVotes},
    {"version", "the membership version is stored in the log"},
    {"peerType", "the role is read from the list of servers"},
    {"testingonly.*", "it is for ZooKeeper's own tests"},
};

// Keys whose value asks for a protection: ignoring them would leave a door open that the operator believes shut.
constexpr std::string_view kRefusedWhenTrue[] = {
    "admin.forceHttps",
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
      return {ZooKeyVerdict::refused, "this security feature is not supported; set it to false to run without it"};
    return {ZooKeyVerdict::ignored, "this feature is always off"};
  }
  for (const IgnoredKey& ignored : kIgnored) {
    if (matches(ignored.key, key)) return {ZooKeyVerdict::ignored, ignored.reason};
  }
  return {ZooKeyVerdict::unknown, "no setting of this name is known"};
}

}  // namespace conclave::settings
