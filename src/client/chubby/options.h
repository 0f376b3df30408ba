// Settings and figures of the client library. Plain data.
#pragma once

#include <cstdint>
#include <functional>
#include <memory>
#include <string>
#include <vector>

#include "base/bytes.h"
#include "base/time.h"
#include "client/chubby/encryption.h"
#include "env/network.h"

namespace conclave::chubby {

// An identity whose rights the session has (CH-26).
struct Credential {
  std::string scheme;  // "digest": of the program's own choice
  Bytes secret;        // "user:password"
};

// What clients have learned about their cell.
struct KnownMembers {
  uint64_t cell_uid = 0;  // 0: nothing is known
  std::vector<env::Address> addresses = {};
  bool relayed = false;      // they were learned through a proxy
  env::Address silent = {};  // a configured address that has timed out, which new clients try last
};

struct Options {
  // At least one. A name may stand for several: all of its addresses in DNS are tried, and looked up anew each time.
  // The client learns the other members from the cell.
  std::vector<env::Address> replicas = {};
  std::string cell = {};  // as the program was told; empty: whichever answers
  std::vector<Credential> credentials = {};
  // A user of the cell and the password (docs/operate/logins.md); empty: none. They are sent as they are: use
  // `encryption`.
  std::string user = {};
  Bytes password = {};
  // Encrypts the connections to the cell; client/blocking/tls/encryption.h makes one. Null: no encryption.
  std::shared_ptr<const Encryption> encryption = nullptr;
  // The wait for one replica to answer Hello; up to four times as long while replicas accept connections but do not.
  Duration connect_timeout = Duration::millis(2'000);
  Duration grace = Duration::seconds(45);     // CH-71
  int64_t clock_rate_ppm_max = 10'000;        // two clocks differ by no more than this (CH-70)
  Duration idle_end = Duration::seconds(60);  // CH-66; 0: sessions are kept
  size_t calls_max = 256;                     // without an answer; more wait here. At most 256
  size_t cache_entries_max = 10'000;          // nodes; 0: no cache
  size_t cache_bytes_max = 16 << 20;          // of names and contents
  size_t idle_handles_max = 64;               // kept open after the program closed them (CH-60)
  bool cache_locks = false;                   // CH-61
  // While no replica has ever answered, a call waits no longer than this instead of the grace period: the addresses may
  // be wrong.
  Duration first_contact = Duration::seconds(8);
  // The session's lease: how long its locks outlive this program if it fails. 0: the cell chooses. The cell refuses a
  // value outside its limits, and a master of release 0.2.0 or earlier ignores it.
  Duration ttl = {};
  // Lets the clients of one cell on one loop share what they learn. Null: this client learns for itself.
  std::shared_ptr<KnownMembers> members = nullptr;
  // If it is set, each connection calls it instead of using `password`, so that the password can change.
  std::function<Bytes()> current_password = nullptr;
};

struct Figures {
  uint64_t connections = 0;  // that were welcomed
  uint64_t redirections = 0;
  uint64_t violations = 0;  // connections dropped since the server broke the protocol
  uint64_t messages_sent = 0;
  uint64_t messages_received = 0;
  uint64_t keep_alives = 0;
  uint64_t datagrams_sent = 0;   // that asked for a lease while the stream was late
  uint64_t datagram_leases = 0;  // granted so
  uint64_t calls_sent = 0;       // the first time
  uint64_t calls_sent_again = 0;
  uint64_t cache_hits = 0;  // reads answered from the cache
  uint64_t cache_misses = 0;
  uint64_t open_hits = 0;  // opens answered by an open handle or a known absence
  uint64_t lock_hits = 0;  // acquisitions of a lock that was kept
  uint64_t invalidations = 0;
  uint64_t events = 0;
  uint64_t fail_overs = 0;  // changes of epoch
  uint64_t jeopardies = 0;
};

}  // namespace conclave::chubby
