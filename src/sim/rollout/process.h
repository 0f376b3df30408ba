// A simulated process with a session: what admin/rollout/terminal.h is for a real one.
#pragma once

#include <cstdint>
#include <functional>
#include <memory>
#include <string>
#include <string_view>
#include <utility>

#include "client/chubby/client.h"
#include "client/rollout/context.h"
#include "sim/rollout/cell.h"
#include "sim/rollout/record.h"

namespace conclave::sim::rollout {

class Process final : public shipped::Context {
 public:
  using OnEvent = std::function<void(std::string_view event, std::string_view text)>;

  // `name` is for the trace.
  Process(Record& record, sim::Host& host, std::string name, OnEvent on_event)
      : Process(record, host, std::move(name), std::move(on_event), connect(host.env())) {}

  // A process that crashes inside a disk call runs to the end of its event, and what it does then must have no effect.
  bool is_alive() const { return host_.running() && host_.lives() == life_; }

  void tell(std::string_view event, std::string_view /*version*/, std::string_view text) override {
    if (!is_alive() || finished_) return;
    record_.trace(fmt::format("{}: {}", name_, text));
    on_event_(event, text);
  }
  void complain(std::string_view text) override { tell("error", "", text); }
  std::string describe(std::string_view node, const chubby::CallError& error) const override {
    return fmt::format("{}: {}", node, to_string(error.code));
  }
  void reached() override {}
  void finish(shipped::Ending /*ending*/) override {
    if (!std::exchange(finished_, true)) client_->end(Duration::seconds(1), [this] { host_.crash(Crash::kill); });
  }
  bool finished() const override { return finished_; }

 private:
  Process(Record& record, sim::Host& host, std::string name, OnEvent on_event, std::unique_ptr<chubby::Client> client)
      : Context(host.env(), *client),
        record_(record),
        host_(host),
        life_(host.lives()),
        name_(std::move(name)),
        on_event_(std::move(on_event)),
        client_(std::move(client)) {}

  static std::unique_ptr<chubby::Client> connect(const env::World& env) {
    return std::make_unique<chubby::Client>(env.clock, env.executor, env.network, env.entropy, client_options());
  }

  Record& record_;
  sim::Host& host_;
  const uint64_t life_;
  const std::string name_;
  const OnEvent on_event_;
  std::unique_ptr<chubby::Client> client_;
  bool finished_ = false;
};

}  // namespace conclave::sim::rollout
