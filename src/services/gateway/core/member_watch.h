// Keeps Options::members up to date without a session, so that a gateway knows the members even while it has no
// clients. Loop thread only.
#pragma once

#include <string>

#include "client/chubby/session/dialling.h"
#include "env/world.h"

namespace conclave::gateway {

class MemberWatch final : chubby::DiallingUser {
 public:
  // `options` outlive this object.
  MemberWatch(const env::World& world, const chubby::Options& options)
      : options_(options),
        random_(world.entropy.u64()),
        dialling_(world.clock, world.executor, world.network, options, random_, *this, figures_),
        timer_(world.executor) {
    dialling_.start();
  }

 private:
  static constexpr Duration kInterval = Duration::seconds(5);
  static constexpr Duration kIntervalAfterRefusal = Duration::seconds(60);

  void check_time() override {}
  // The Hello has no protocol version, so a server of an earlier release refuses it instead of opening a session.
  void on_connected() override {
    chubby::wire::ClientMessage message;
    message.mutable_hello()->set_members_only(true);
    message.mutable_hello()->set_cell(options_.cell);
    message.mutable_hello()->set_cell_uid(dialling_.locator().cell_uid());
    dialling_.link()->send(message);
  }
  void on_message(const chubby::wire::ServerMessage& message,
                  const chubby::wire::LongDirectory& /*directory*/) override {
    if (message.has_elsewhere()) {
      dialling_.locator().redirected(message.elsewhere());
      const uint64_t cell_uid = message.elsewhere().members().cell_uid();
      if (cell_uid == 0 || cell_uid != dialling_.locator().cell_uid()) return dialling_.go_on("no list of members");
      dialling_.locator().succeeded();
    }
    ask_again_after(message.has_elsewhere() ? kInterval : kIntervalAfterRefusal);
  }
  void on_lost(const std::string& /*reason*/, bool /*broken_protocol*/) override { ask_again_after(kInterval); }
  void ask_again_after(Duration pause) {
    dialling_.stop();
    timer_.arm(pause, [this] { dialling_.start(); });
  }

  const chubby::Options& options_;
  Random random_;
  chubby::Figures figures_;
  chubby::Dialling dialling_;
  chubby::Timer timer_;
};

}  // namespace conclave::gateway
