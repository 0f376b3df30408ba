// One command over one session with a real cell.
#pragma once

#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "admin/session/run.h"
#include "client/blocking/tls/encryption.h"
#include "client/chubby/cells/cells.h"
#include "client/chubby/client.h"
#include "os/world.h"

namespace conclave::process {
class Process;
}

namespace conclave::cli {

inline constexpr uint16_t kChubbyPort = 2190;  // where the port is left out

struct CellOptions {
  std::vector<env::Address> servers;          // at least one
  std::string servers_text;                   // the same as the user gave it, for commands inside
  std::vector<std::string> users;             // "user:password", of the user's own choice
  std::string user;                           // of the cell; empty: none
  std::string password;                       // of that user
  std::string password_file;                  // If it is set, each connection reads the password again.
  std::optional<blocking::TlsOptions> tls;    // nothing: connections are not encrypted
  std::string cell;                           // that it must be; empty: whichever
  Duration patience = Duration::seconds(10);  // with the cell; and with a change that waits for others, unless ...
  bool patience_is_for_all = false;           // it was given: then not even a lost client is waited for longer
  bool json = false;
  int unreachable = kCellUnreachable;  // the exit code if it is
  bool quiet = false;                  // who asks says himself what is wrong
  bool keep_session = false;           // also while nothing is asked and no handle is open
  bool caches = true;                  // If the process dies with a cache, other clients wait for its lease.
  bool waits_for_listener = true;      // False: give up early if the only address refuses connections.
  Duration ttl;                        // 0: the cell chooses
  // If a list of cells was given; `servers` are those of the first.
  std::vector<chubby::CellReplicas> cells;

  std::string_view home() const { return cells.empty() ? std::string_view() : cells.front().name; }
};

// What the client is told of them, for whoever has a session of his own.
chubby::Options client_options(const CellOptions& options, std::shared_ptr<const chubby::Encryption> encryption);

class CellRun final : public Run {
 public:
  // `encryption`: what `options.tls` asks for.
  CellRun(os::World& world, CellOptions options, std::shared_ptr<const chubby::Encryption> encryption);

  chubby::LockService& service() override;
  env::Executor& executor() override { return world_.loop(); }
  bool json() const override { return options_.json; }
  bool terminal() const override;
  void print(std::string_view text) override;
  void complain(std::string_view text) override;
  std::string hint(const chubby::CallError& error) const override;
  void reached() override;
  void finish(int code) override;

  // Of several cells: of one that does not answer, else of the first.
  chubby::Client& client() { return cells_ ? cells_->slowest() : *client_; }
  chubby::Client& first_to_expire() { return cells_ ? cells_->first_to_expire() : *client_; }
  // REQUIRES: a list of cells was given.
  chubby::Cells& cells() { return *cells_; }
  // Returns the environment variable that passes the learned members to a child process.
  std::string members_for_child() const;
  os::World& world() { return world_; }
  const CellOptions& options() const { return options_; }
  bool finished() const { return finished_; }
  int exit_code() const { return exit_code_; }

 private:
  os::World& world_;
  // Says what stands in the way when there is no answer at once; ends the run if waiting is of no use.
  void look_why();
  void ask_for_strangers();
  // There was no answer in time: goes on waiting if that is of use.
  void lose_patience();
  // Tells for which clients our change waits; nothing if there are none.
  void ask_who_is_waited_for(std::function<void(const std::string&)> tell);

  const CellOptions options_;
  std::shared_ptr<chubby::KnownMembers> members_;
  std::unique_ptr<chubby::Client> client_;  // one of these two
  std::unique_ptr<chubby::Cells> cells_;
  env::TimerId patience_ = 0;
  env::TimerId silence_ = 0;
  Instant begun_;
  bool asked_for_strangers_ = false;
  size_t strangers_ = 0;  // servers that speak ZooKeeper's protocol
  bool finished_ = false;
  int exit_code_ = 0;
};

// Runs the command that `start` begins, until it finishes. Returns its exit code. What `start` returns lives until
// then.
using StartOnCell = std::function<std::shared_ptr<void>(CellRun&)>;
int run_on_cell(CellOptions options, const StartOnCell& start);
// The same for a long-running service: it starts `process` first. By default the service is ready while it has a
// session.
int serve_on_cell(process::Process& process, CellOptions options, const StartOnCell& start);

}  // namespace conclave::cli
