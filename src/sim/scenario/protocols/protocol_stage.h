// The state machines of one protocol, each at a place of its own on a network (small_world.h), without the cell around
// them. Each protocol says in its header how it begins and what else can be done; all know
//
//   run TIME
//   until PLACES STATE [within=5s]       "until 1,2 READY": each of these places is in a state that begins so
//   until A->B MESSAGE [within=5s]       the next message of this type leaves: "until 1->2 ask"
//   kill PLACES, start PLACES             * for all
//   cut A-B | A->B, heal [A-B | A->B], isolate PLACES
//   clog A->B TIME                        what goes there arrives when the time is over
//   latency TIME                          of every message from now on
//   state                                 of every place
//
// Times are virtual, and what is not given comes from the seed: the setting `seed` (1) of the command that begins.
#pragma once

#include <functional>
#include <optional>
#include <string>
#include <vector>

#include "sim/scenario/protocols/small_world.h"
#include "sim/scenario/stage.h"

namespace conclave::sim::scenario {

// Of places that are called by their number.
inline uint8_t number_of(const std::string& name) {
  return static_cast<uint8_t>(name[0] - '0');
}

class ProtocolStage : public Stage {
 public:
  // Of the run: what is added to the seeds of scripts, and who wants to know what happens.
  struct Run {
    int64_t more_seed = 0;
    recording::Recording* recording = nullptr;
  };

  Result<> perform(Command& command, Output& out) override;
  Result<> end() override;
  Instant now() const override { return world_.now(); }
  Result<> at(Duration time, const std::string& command) override;
  void go_on(bool is_derailed, Output& out) override;

 protected:
  ProtocolStage(int64_t seed, const Run& run) : world_(seed + run.more_seed, run.recording) {
    world_.recording().set("seed", std::to_string(seed + run.more_seed));
    world_.recording().begin(now());
  }

  // Something that is done in a moment, now or later. Errors: it cannot be, as things stand.
  using Action = std::function<Result<>()>;
  // What the protocol knows besides. Nothing: no such command.
  virtual Result<std::optional<Action>> own_action(Command& command) = 0;
  // The same for what takes time, so not for `at`. False: no such command.
  virtual Result<bool> wait(Command& command) {
    static_cast<void>(command);
    return false;
  }
  // The place runs again, with what it had written.
  virtual void restart(const std::string& place) = 0;

  Result<std::vector<std::string>> places(std::string_view words) const;
  Result<std::string> place(const std::string& word) const;

  SmallWorld world_;

 private:
  using Links = std::vector<std::pair<std::string, std::string>>;

  Result<> dispatch(Command& command);
  Result<Action> action(Command& command);
  void carry_out(const std::string& what, const Action& action);
  Result<Action> on_places(const std::string& what, Command& command);
  Result<Action> on_links(const std::string& what, Command& command);
  Result<Links> links(const std::string& word) const;
  Result<> until(Command& command);
  Result<std::function<bool()>> condition(Command& command);

  Instant last_fault_;
};

}  // namespace conclave::sim::scenario
