// Looks whether the members of a view live: knocks at their addresses as another member would. A process that has taken
// the place of a member tells so; who cannot read the message closes the stream; a member keeps it. Loop thread only.
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <optional>
#include <vector>

#include "admin/group/text.h"
#include "client/group/links.h"
#include "env/world.h"
#include "group/view.h"

namespace conclave::cli {

class Look final : group::Links::Events {
 public:
  static constexpr Duration kPatience = Duration::millis(1'500);

  // `done` is called once, within kPatience, in the order of the view; it may destroy *this.
  // `machine`: os::network_namespace_id().
  Look(const env::World& world, uint64_t machine, const group::View& view,
       std::function<void(std::vector<FoundMember>)> done);
  ~Look() override;
  Look(const Look&) = delete;
  Look& operator=(const Look&) = delete;

 private:
  void on_message(group::MemberId /*from*/, group::Message /*message*/) override {}
  void on_connected(group::MemberId to) override;
  void on_disconnected(group::MemberId to) override { end(to); }
  void on_left(group::MemberId /*from*/) override {}
  void on_gone(group::MemberId who, std::optional<group::MemberId> /*successor*/) override { end(who); }
  void on_key_missing() override {}

  void end(group::MemberId who);
  void finish();

  env::Executor& executor_;
  const group::MemberId self_;
  const group::View view_;
  std::function<void(std::vector<FoundMember>)> done_;
  std::map<group::MemberId, Presence> found_;
  env::TimerId timer_;
  group::Links links_;
};

}  // namespace conclave::cli
