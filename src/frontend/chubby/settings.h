// Settings of the Chubby front end; the application fills them from its configuration.
#pragma once

#include <algorithm>
#include <cstdint>
#include <functional>
#include <memory>
#include <string>
#include <string_view>
#include <vector>

#include "base/time.h"
#include "env/clients/client_limits.h"
#include "env/network.h"
#include "security/audit/log.h"
#include "security/login/password_checks.h"

namespace conclave::tenants {
class Tenants;
}

namespace conclave::frontend::chubby {

struct Limits {
  size_t connections_max = 200'000;     // 100,000 clients (CH-88), back before it is noticed that they were gone
  size_t calls_max = 256;               // of one session, without an answer; those that wait for locks aside
  size_t handles_max = 100'000;         // of one session
  size_t cached_max = 100'000;          // names that one session may have cached
  size_t notices_max = 10'000;          // of one session, not acknowledged; beyond it events are dropped: rescan
  size_t unsent_bytes_max = 128 << 20;  // of a connection, when more is to be sent; beyond it is closed
  Duration hello_timeout = Duration::seconds(5);
  env::ClientLimits buffers = {};  // of all clients together
};

// How clients prove who they are. What a proof gives them is the same as with ZooKeeper's protocol
// (security/login/identities.h).
struct Login {
  login::AccountsNow accounts;    // empty: nobody comes in by a password of the cell's
  env::Worker* worker = nullptr;  // checks their passwords; needed with `accounts`
  std::vector<std::string> super_users;
  std::string super_subject;
  std::string super_digest;
  std::vector<std::string> schemes;  // one of them must be proved; empty: nothing must
};

struct Settings {
  std::vector<env::Address> listen;
  std::string cell = "conclave";

  Duration lease = Duration::seconds(12);           // of a session that opens while there are few (CH-68)
  Duration lease_min = Duration::seconds(1);        // if the client chooses
  Duration lease_max = Duration::seconds(60);       // if the client chooses, or there are many
  size_t lease_sessions = 5'000;                    // these are few
  Duration offer = Duration::seconds(5);            // a waiter that is offered a lock takes it within this
  Duration unopened_grace = Duration::seconds(60);  // for clients to say what they have open (CH-77, step 9)
  Limits limits;
  Login login;
  std::shared_ptr<const tenants::Tenants> tenants = nullptr;  // null: there are none
  std::vector<std::string> proxies;                           // that are trusted: proxies/trust.h
  audit::Log* audit_log = nullptr;  // gets what clients do besides changing something; null: nobody wants to know
  // As that of frontend/zookeeper/settings.h.
  std::function<void(SessionId session, std::string client, std::string_view why)> connection_ended;

  Duration shortest_lease() const { return std::min(lease, lease_min); }
  Duration longest_lease() const { return std::max(lease, lease_max); }
  // The lease of a session that opens beside this many others, for its whole life. Longer in proportion beyond
  // `lease_sessions`, so that twice the sessions do not send twice the KeepAlives (CH-68, CH-89).
  Duration lease_beside(size_t sessions) const {
    const size_t loaded = std::max(sessions, lease_sessions);
    const auto proportional = Duration::micros(static_cast<int64_t>(
        static_cast<double>(lease.us) * static_cast<double>(loaded) / static_cast<double>(lease_sessions)));
    return std::clamp(proportional, lease, longest_lease());
  }
};

}  // namespace conclave::frontend::chubby
