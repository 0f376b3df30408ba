// The way back to etcd, in a running replica (docs/internals/design/from-etcd.md). The command leaves a request in the
// replica's directory. That replica seals the keyspace through the log, so all replicas end with the same keys. Each
// then writes etcd's files, removes its fence and announces that. It stays in the cell for the sake of the others, but
// serves no client. Loop thread only.
#pragma once

#include <functional>
#include <list>
#include <memory>
#include <optional>
#include <string>

#include "base/alive.h"
#include "env/jobs.h"
#include "frontend/etcd/calls/database_file.h"
#include "replica/replica_port.h"
#include "services/etcd/directory.h"
#include "wire/etcd/stored.h"
#include "wire/http/call.h"

namespace conclave::takeover {

// The request holds a number. The answer has that number, a word for the outcome and a message, each on its own line.
inline constexpr const char* kRollbackRequestFile = "rollback-request";
inline constexpr const char* kRollbackAnswerFile = "rollback-answer";
inline constexpr std::string_view kRefused = "refused", kRunning = "running", kDone = "done";

class Rollback {
 public:
  // References outlive *this. `quota_bytes` is the size beyond which etcd refuses writes.
  Rollback(const env::World& world, env::Worker& worker, env::Network& peers, replica::ReplicaPort& replica,
           const Directory& directory, const Record& record, uint64_t quota_bytes, std::function<Members()> members);
  ~Rollback() { world_.executor.cancel(timer_); }
  Rollback(const Rollback&) = delete;
  Rollback& operator=(const Rollback&) = delete;

  // All members have announced that they have written etcd's files.
  bool is_complete() const { return is_complete_; }
  Room room() const { return room_; }

 private:
  // What all members must write alike.
  struct Seal {
    api::WalSnapshot snapshot;
    Members members;
    int64_t history_from = 0;
  };
  struct Inquiry {
    Member member;
    std::unique_ptr<http::Call> call = {};  // until the member has answered
    Room room = {};
  };
  class Output;
  enum class Progress : uint8_t { idle, writing, written };

  void tick();
  void look_for_request();
  std::optional<Seal> seal() const;
  std::optional<std::string> objection() const;
  void ask_for_room();
  void on_room(Inquiry* asked, const Result<http::Response>& response);
  void begin();
  void announce(uint8_t member, std::string text);
  void answer(std::string_view outcome, const std::string& message);
  void report(const Seal& seal);

  void begin_writing(const Seal& seal);
  env::Progress write_next(Budget& budget);
  void on_written(const Result<>& written, bool is_last);

  const env::World world_;
  env::Worker& worker_;
  env::Network& peers_;
  replica::ReplicaPort& replica_;
  const Directory& directory_;
  const api::WalMetadata identity_;
  const std::function<Members()> members_;
  Room room_;

  std::string request_;  // the number of the latest
  std::string answered_;
  std::list<Inquiry> inquiries_;  // for that request
  bool is_looking_ = false, is_announcing_ = false, is_complete_ = false;
  Progress progress_;
  Instant retry_at_{INT64_MIN};
  std::optional<frontend::etcd::DatabaseFile> database_;
  keys::Pin pin_;
  bool is_prepared_ = false;
  std::shared_ptr<Output> output_;
  size_t queued_bytes_ = 0;
  env::Job job_{world_.executor, "etcd rollback", [this](Budget& budget) { return write_next(budget); },
                env::Lane::events};
  env::TimerId timer_ = 0;
  Alive alive_;
};

}  // namespace conclave::takeover
