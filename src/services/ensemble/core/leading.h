// The role of a leader: the learners' connections, turning requests into transactions one after the other, and the
// sessions of all clients, which only the leader expires. The protocol is in quorum/leader.h.
#pragma once

#include <expected>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "admin/migrate/core/write_tree.h"
#include "base/alive.h"
#include "services/ensemble/core/finish/finisher.h"
#include "services/ensemble/core/own_state.h"
#include "services/ensemble/core/quorum/leader.h"
#include "services/ensemble/core/role.h"
#include "services/ensemble/core/sessions.h"
#include "state/service/evaluate/evaluator.h"

namespace conclave::ensemble {

class Leading final : public Role, private FinisherPorts {
 public:
  // Elected. `config`: the list of servers that is in force.
  Leading(const env::World& world, const MemberSettings& settings, OwnState& state, RoleHost& host, std::string config);
  ~Leading() override;

  void submit(state::Request request, replica::Completion done) override;
  void sync(replica::Completion done) override;
  uint64_t touch(SessionId session, int32_t timeout_ms) override;
  size_t outstanding() const override { return own_.size() + syncs_.size(); }
  bool is_followed_by(int64_t server) const override { return leader_.has_in_step(server); }
  replica::CatchUps catch_ups() const override {
    return {.by_log = leader_.histories_sent(), .by_snapshot = leader_.trees_sent()};
  }
  wire::zookeeper::FinishStatus request_finish(wire::zookeeper::FinishAction action) override;

 private:
  class Connection;
  static constexpr LinkId kOurs = 0;  // where our own clients are

  // Where a request came in, and what that server knows it by.
  struct Asker {
    LinkId link = kOurs;
    int32_t number = 0;
    wire::apache::OpCode op = wire::apache::OpCode::error;
    std::vector<wire::apache::OpCode> parts{};  // of a multi: how each part is to be answered
  };
  struct Tree {  // on its way to a learner
    explicit Tree(Disk::State whole) : state(std::move(whole)), pieces(*state, wire::apache::SnapshotForm::stream) {}
    Disk::State state;
    migrate::TreePieces pieces;
  };

  void accept(std::unique_ptr<env::Stream> stream);
  void close(LinkId link, const std::string& why);
  void on_data(LinkId link, BytesView bytes);
  // Does what the leader wants. The role may be over behind it.
  void settle();
  void settle_soon();
  void end(const std::string& why, RoleHost::Then then = RoleHost::Then::look);
  void watch();
  void close_silent();
  void send_trees();

  Result<> take(const Record& news);
  Result<> take(const Established& news);
  Result<> take(const NeedsTree& news);
  Result<> take(const Asked& news);
  Result<> take(const SignsOfLife& news);
  Result<> take(const AskedAboutSession& news);

  // Every request becomes a transaction, refused ones too. Its zxid.
  Zxid decide(const Asker& asker, const state::Request& request);
  // Changes the list of servers.
  Zxid change_servers(const Asker& asker, state::Request request);
  std::expected<std::string, state::Code> next_servers(const state::ReconfigRequest& change) const;
  void know_servers(std::string config);
  // Adds the digest of the tree after this transaction, so that others notice if theirs differs.
  void add_digest(Bytes* record);
  Zxid refuse(const Asker& asker, SessionId session, const state::Outcome& outcome);
  void expire_sessions();
  void reap();
  void answer_later(replica::Completion done, state::Code code);

  // --- leading_finish.cc
  Zxid announce(FinishStep step, Duration timeout) override;
  std::set<int64_t> listed_servers() const override;
  std::set<int64_t> synced_servers() const override;
  bool is_drained() const override;
  void propose_plan() override;
  void take_report(LinkId link, BytesView report);
  // The plan is committed. Ends the role when the learners have heard that, or at the deadline.
  void finish(FinishPlan plan, Instant deadline);
  // Returns whether the plan is the last transaction in the log.
  bool is_finishing() const { return finisher_.has_proposed() || has_finished_; }

  env::World world_;
  const MemberSettings& settings_;
  OwnState& state_;
  RoleHost& host_;
  std::string config_;  // the list of servers; the next one, if there is one
  Leader leader_;
  Listeners listeners_;
  std::map<LinkId, std::unique_ptr<Connection>> connections_;
  std::vector<std::unique_ptr<Connection>> gone_;
  std::map<LinkId, Tree> trees_;
  LinkId last_link_ = kOurs;
  std::unique_ptr<state::Evaluator> evaluator_;  // once we lead
  ProposedSum proposed_;
  std::map<Zxid, replica::Completion> own_;
  std::multimap<Zxid, replica::Completion> syncs_;
  Sessions sessions_;
  Finisher finisher_{settings_.self, settings_.finishes_unasked, *this};
  bool has_finished_ = false;
  Instant reaped_;
  Instant seen_majority_;
  bool over_ = false, settle_asked_ = false, leaving_ = false;
  Alive alive_;
};

}  // namespace conclave::ensemble
