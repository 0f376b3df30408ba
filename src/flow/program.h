// The program of a process together with its state: the messages that it keeps for others, the numbers on all ways, its
// alarms. What it is told is an input; told the same inputs again it comes to the same state (ML-01). Pure.
#pragma once

#include <optional>
#include <string_view>
#include <utility>

#include "base/random.h"
#include "base/result.h"
#include "flow/process.h"
#include "flow/state.h"

namespace conclave::flow {

class Program final : private Context {
 public:
  Program(Name name, Process& process) : process_(process) { state_.name = std::move(name); }

  // Gives it the next position and what the program did; the program then knows of it.
  Input tell(Input::Kind kind, std::string_view from, uint64_t number, int64_t time_ms, Blob bytes);
  // Tells an input that it was told before. Error: it is not the next one, or the program now did something else.
  [[nodiscard]] Result<> replay(const Input& input);

  Checkpoint checkpoint(CheckpointId id) { return {.id = id, .state = state_, .program = Blob(process_.save())}; }
  void load(const Checkpoint& checkpoint);

  // These messages need not be kept any more.
  void forget(std::string_view peer, uint64_t number);

  const State& state() const { return state_; }
  const Link& link(std::string_view peer) const;
  // Includes the bookkeeping for each message, so that empty ones count too.
  size_t kept_bytes() const { return kept_bytes_; }
  // Set once the program has passed an invalid argument to its Context. Its state must not be used afterwards.
  const std::optional<Error>& misuse() const { return misuse_; }
  // The program has called Context::save() since the last time.
  bool take_wish_to_save() { return std::exchange(wants_save_, false); }

 private:
  bool follows(const Input& input) const;
  void run(const Input& input);
  bool fits(BytesView message);
  void refuse(std::string_view what);
  void note(std::string_view to, BytesView bytes);

  // Context, during a call
  void send(std::string_view to, Bytes bytes) override;
  void after(Duration delay, Bytes bytes) override;
  int64_t now_ms() const override { return state_.time_ms; }
  uint64_t random() override;
  void save() override { wants_save_ = true; }

  Process& process_;
  State state_;
  std::optional<Error> misuse_;
  size_t kept_bytes_ = 0;
  bool wants_save_ = false;

  // Of the call under way
  uint64_t did_ = 0;
  std::optional<Random> random_;
};

}  // namespace conclave::flow
