// A cell behind the calls of MemberCell: a session of the client library, opened again when it is lost, and four-letter
// words. One thread.
#pragma once

#include <chrono>
#include <functional>
#include <memory>
#include <string>
#include <vector>

#include "admin/member/cell.h"
#include "admin/session/cell_network.h"
#include "admin/session/session_access.h"
#include "base/result.h"
#include "base/time.h"
#include "env/network.h"
#include "wire/zookeeper/server_line.h"

namespace conclave::cli {

struct MemberOptions {
  std::vector<env::Address> servers;
  TlsContext tls;
  std::vector<std::string> auth;                                  // "scheme:credentials"
  Duration timeout;                                               // of all together
  std::function<void(const std::string&)> on_obstacle = nullptr;  // told after a second why no server answers
};

// Where the members answer who speaks as `options` say, in the order of client_addresses_of.
std::vector<env::Address> addresses_to_ask(const wire::zookeeper::MemberConfig& config, const MemberOptions& options);

class MemberSession final : public MemberCell {
 public:
  // REQUIRES: each of options.auth has a colon.
  explicit MemberSession(MemberOptions options);

  // Opens the session and shows the identities. Errors: no server is reached in time, an identity is refused.
  Result<> open();
  // A failed read closes the session.
  bool is_open() const { return access_ != nullptr; }
  // More servers of the cell: where to go when the session is lost, and whom to ask for progress.
  void know(const std::vector<env::Address>& servers);
  const std::vector<env::Address>& servers() const { return servers_; }

  Outcome<std::string> read() override;
  // REQUIRES: open, or the last read, succeeded.
  Outcome<std::string> change(const client::MemberChange& change, const std::function<void()>& meanwhile) override;
  wire::admin::MemberChange progress() override;
  bool pause() override;
  // REQUIRES: is_open().
  Outcome<void> transfer_mastership(int64_t to) { return access_->transfer_mastership(to); }
  // REQUIRES: is_open().
  Outcome<void> change_cell(BytesView change) { return access_->change_cell(change); }
  // REQUIRES: is_open().
  Outcome<wire::zookeeper::FinishStatus> finish_migration(wire::zookeeper::FinishAction action) {
    return access_->finish_migration(action);
  }

 private:
  Duration left() const;
  Outcome<std::string> read_once();

  const MemberOptions options_;
  const std::chrono::steady_clock::time_point deadline_;
  std::vector<env::Address> servers_;
  std::unique_ptr<SessionAccess> access_;  // null: to be opened again
};

}  // namespace conclave::cli
