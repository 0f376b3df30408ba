// What happened in the cell of late, and why: masters, sessions that ended, locks that were lost. It answers the
// four-letter word `past` for `conclave why`, and gives the page its history. Loop thread only.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>
#include <utility>

#include "env/clock.h"
#include "replica/replica_port.h"
#include "server/past/endings.h"
#include "server/past/masters.h"
#include "server/past/stall.h"

namespace conclave::server {

class Past final : public replica::ReplicaObserver {
 public:
  // Both outlive it.
  Past(const env::Clock& clock, replica::ReplicaPort& replica);
  ~Past() override { replica_.remove_observer(this); }
  Past(const Past&) = delete;
  Past& operator=(const Past&) = delete;

  // The answer to `past`: one object of JSON. `question` is what came with the word: nothing for the masters, `repair`,
  // the id of a session in hexadecimal, or the path of a lock. Whoever asks for a session or a lock has to know its
  // name.
  std::string answer(std::string_view question) const;

  void on_connection_ended(SessionId session, std::string client, std::string_view why) {
    endings_.on_connection_ended(clock_.wall_ms(), session, std::move(client), why);
  }

  void on_stall(const Stall& stall);

  // Another replica told it.
  void learn(MasterChange change) {
    if (MasterChange* const learnt = masters_.learn(std::move(change))) learnt->n = ++last_n_;
  }
  // The number for something else that is kept beside it.
  uint64_t next_n() { return ++last_n_; }
  uint64_t last_n() const { return last_n_; }
  // As the engine reported it last: "synchronising".
  std::string_view role() const { return role_; }

  const state::Service& state() const { return replica_.state(); }
  const MasterChanges& masters() const { return masters_; }
  const Endings& endings() const { return endings_; }
  const Latest<Stall>& stalls() const { return stalls_; }

  // replica::ReplicaObserver
  void on_applied(const state::Applied& applied) override;
  void on_state_replaced() override { endings_.on_state_replaced(clock_.wall_ms()); }
  void on_serving_changed(bool) override {}
  void on_role(const replica::RoleReport& report) override;

 private:
  // Null: this replica did not stall just before it lost the mastership in this change.
  const Stall* stall_before(const MasterChange& change) const;
  std::string answer_masters() const;
  std::string answer_repair() const;
  std::string answer_session(SessionId id) const;
  std::string answer_lock(std::string_view path) const;

  const env::Clock& clock_;
  replica::ReplicaPort& replica_;
  MasterChanges masters_;
  Endings endings_;
  Latest<Stall> stalls_{1000, 0};  // that were long enough to cause an election
  std::string_view role_;
  Epoch epoch_;  // of the transaction applied last
  uint64_t last_n_ = 0;
};

}  // namespace conclave::server
