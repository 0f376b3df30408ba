// Lists and changes the members, with the permissions, checks and errors of etcd. Loop thread only.
#pragma once

#include <expected>
#include <functional>
#include <vector>

#include "frontend/etcd/core/cell.h"
#include "frontend/etcd/core/members.h"

namespace conclave::frontend::etcd {

class MemberCalls {
 public:
  explicit MemberCalls(Cell& cell) : cell_(cell) {}

  void list(const CallPtr& call, const api::MemberListRequest& request);
  void add(const CallPtr& call, const api::MemberAddRequest& request);
  void remove(const CallPtr& call, const api::MemberRequest& request);
  void update(const CallPtr& call, const api::MemberRequest& request);
  void promote(const CallPtr& call, const api::MemberRequest& request);

  // Promotes this replica if it was added as a voter and has caught up. Call it regularly.
  void claim_vote();

 private:
  using Members = std::vector<Member>;
  using Planned = std::expected<state::ReconfigRequest, api::Trouble>;
  // It is called again for each attempt, with the members of that moment.
  using Plan = std::function<Planned(const Members&)>;

  bool admits(Call& call) const;
  // Ends the call and returns nothing if the URLs cannot be used.
  std::optional<env::Address> peer_address(Call& call, const std::vector<std::string>& urls) const;
  void change(const CallPtr& call, const Plan& plan);
  void on_changed(Call& call, const state::ReconfigRequest& request) const;
  void submit(state::ReconfigRequest request, replica::Completion done);
  state::ReconfigRequest::Joining newcomer(const Members& members, const env::Address& peer, bool is_learner) const;
  api::Member shown(const Member& member) const;

  Cell& cell_;
  Instant next_claim_{INT64_MIN};
  Alive alive_;
};

}  // namespace conclave::frontend::etcd
