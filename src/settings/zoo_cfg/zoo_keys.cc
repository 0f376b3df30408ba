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

constexpr std::string_view kElection = "the engine elects by its own time-outs (consensus.*)";
constexpr std::string_view kThreads = "there is one loop thread and no queue between threads to tune";
constexpr std::string_view kThrottle = "overload is met by back-pressure on each connection";
constexpr std::string_view kSnapshots = "snapshots are taken and removed as storage.* says";
constexpr std::string_view kLearner = "replicas speak Conclave's own protocol to each other";
constexpr std::string_view kJvm = "there is no Java virtual machine";
constexpr std::string_view kAdmin = "the HTTP server has time-outs, paths and versions of its own";
constexpr std::string_view kKeytab = "keys for Kerberos stand in a keytab, which needs no renewal";
constexpr std::string_view kPeersTrusted = "replicas do not log in to each other";
constexpr std::string_view kTls = "TLS for clients has no such setting here (tls.*)";
constexpr std::string_view kPeerTls = "TLS between replicas is of version 1.3, with certificates on both sides";
constexpr std::string_view kNoLookUp = "names of hosts are not looked up by their addresses";
constexpr std::string_view kStoreFormat = "each file shows its format by itself";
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
    {"standaloneEnabled", "a cell of one replica is a cell like any other"},
    {"autopurge.purgeInterval", "old snapshots are removed after each new one"},
    {"snapshot.*", kSnapshots},
    {"snapshotSizeFactor", kSnapshots},
    {"forceSnapshotSync", kSnapshots},
    {"db.autocreate", "a replica without data learns it from its peers"},
    {"txnLogSizeLimitInKb", "a journal file has the size that preAllocSize gives"},
    {"datadir.autocreate", "directories that are missing are made"},
    {"forceSync", "every write is synced before it is acknowledged"},
    {"flushDelay", "the journal groups writes by itself"},
    {"maxWriteQueuePollTime", "the journal groups writes by itself"},
    {"maxBatchSize", "the journal groups writes by itself"},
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
    {"clientTcpKeepAlive", "dead clients are found by their sessions"},
    {"jute.maxbuffer.extrasize", "what replicas tell each other has limits of its own"},
    {"tcpKeepAlive", "dead peers are found by heartbeats"},
    {"serverCnxnFactory", kThreads},
    {"admin.*", kAdmin},
    {"metricsProvider.*", "figures are taken when they are asked for: no thread and no queue is needed"},
    {"jvm.*", kJvm},
    {"jmx.*", kJvm},
    {"fips-mode",
     "DIGEST-MD5 is offered whenever users are configured, and OpenSSL's configuration decides on ciphers"},
    {"serializeLastProcessedZxid.enabled", "a snapshot always records its last transaction"},
    {"IPAuthenticationProvider.usexforwardedfor", "the address of a client is always that of its connection"},
    {"client.certReload", "files that change are always read again"},
    {"audit.*", "it names a Java class; conclave.audit.* says where the audit log goes"},
    {"pathStats.*", "there are no statistics per path"},
    {"messageTracker.*", kLearner},
    {"digest.enabled", "the state is always digested"},
    {"closeSessionTxn.enabled", "closing a session is always one transaction"},
    {"emulate353TTLNodes", "nodes with a time to live are encoded in one way"},
    {"znode.container.maxNeverUsedIntervalMs", "a container that never had a child stays"},
    {"enableEagerACLCheck", "the master checks permissions, before anything is logged"},
    {"kerberos.*", "names of hosts are not looked up"},
    {"sasl.*", "of the file of the users the section Server counts"},
    {"security.*", "access lists have the names of Kerberos as they are, or without host and realm"},
    {"kinit", kKeytab},
    {"requireKerberosConfig", kKeytab},
    {"jaasLoginRenew", kKeytab},
    {"allowSaslFailedClients", "a client whose login fails is refused"},
    {"letAnySaslUserDoX", "an access list names its users one by one"},
    {"SASLAuthenticationProvider.*", "the password of `super` stands in the file of the users"},
    {"quorum.auth.*", kPeersTrusted},
    {"quorum.cnxn.*", kThreads},
    {"ssl.quorum.keyStore.type", kStoreFormat},
    {"ssl.quorum.trustStore.type", kStoreFormat},
    {"ssl.quorum.crl", "conclave.tls.peer_revocation names the revocation lists"},
    {"ssl.quorum.clientHostnameVerification", "ssl.quorum.hostnameVerification counts for both sides"},
    {"ssl.quorum.allowReverseDnsLookup", kNoLookUp},
    {"ssl.quorum.*", kPeerTls},
    {"ssl.keyStore.type", kStoreFormat},
    {"ssl.trustStore.type", kStoreFormat},
    {"ssl.hostnameVerification", "it is for clients; of theirs ssl.clientHostnameVerification has the hosts checked"},
    {"ssl.allowReverseDnsLookup", kNoLookUp},
    {"ssl.crl", "conclave.tls.revocation names the revocation lists"},
    {"ssl.*", kTls},
    {"sslQuorumReloadCertFiles", "files that change are always read again"},
    {"X509AuthenticationProvider.*", kTls},
    {"config.expiry.*", kTls},
    {"ensembleAuthName", "the ensemble scheme is not offered"},
    {"DigestAuthenticationProvider.digestAlg", "digests are SHA-1: an access list that names others lets nobody in"},
    {"DigestAuthenticationProvider.enabled", "the scheme digest is always offered"},
    {"authProvider.*", "providers are Java classes; world, auth, digest, ip, sasl, x509 and super are built in"},
    {"group.*", kVotes},
    {"weight.*", kVotes},
    {"oraclePath", kVotes},
    {"version", "a version of the membership is part of the log"},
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
    if (on) return {ZooKeyVerdict::refused, "this protection is not offered; set it to false to run without it"};
    return {ZooKeyVerdict::ignored, "it is off in any case"};
  }
  for (const IgnoredKey& ignored : kIgnored) {
    if (matches(ignored.key, key)) return {ZooKeyVerdict::ignored, ignored.reason};
  }
  return {ZooKeyVerdict::unknown, "no setting of this name is known"};
}

}  // namespace conclave::settings
