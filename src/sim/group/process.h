// A process of a simulated group: the shipped client/group and client/chubby, and a program that shows the rules what
// it is told. Its service may hang or be slow. That delays its answers and grows its backlog; the rules still see each
// delivery at once.
#pragma once

#include <cstdint>
#include <deque>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "base/random.h"
#include "base/task.h"
#include "client/chubby/client.h"
#include "client/group/participant.h"
#include "env/world.h"
#include "sim/group/network.h"
#include "sim/group/rules.h"
#include "sim/group/state.h"

namespace conclave::sim::group {

using Settings = conclave::group::Participant::Settings;

class Process final : conclave::group::Program {
 public:
  // `hosts`, `rejected`: network.h.
  Process(const env::World& env, const Settings& settings, size_t hosts, const std::set<std::string>& rejected,
          Rules& rules);
  ~Process() override;

  // --- both take effect in the next turn, if it is a member then
  void multicast(Order order, size_t bytes);
  void leave();

  // --- faults of the service
  void hang(bool hangs);
  void set_save_time(Duration time) { save_time_ = time; }

  MemberId id() const { return id_; }
  bool listens() const { return listens_; }
  // Null: it is a newcomer or a listener, or has left.
  const conclave::group::Member* member() const { return participant_.member(); }
  bool leaves() const { return leaves_; }
  bool has_left() const { return has_left_; }
  const State& state() const { return state_; }
  uint64_t position() const { return position_; }
  uint64_t loads() const { return loads_; }
  const std::string& waits_for() const { return waits_for_; }
  // The process cannot join, and its program would be told so.
  bool is_refused() const { return is_refused_; }
  uint64_t calls_to_cell() const { return client_.figures().calls_sent; }

 private:
  struct Job {
    size_t bytes = 0;
    std::optional<Duration> time;  // nothing: as long as a save() takes when it begins
    Task done;
  };
  void add(Job job);
  void work();

  void handle(const Delivered& message);
  void handle(const View& view);
  void handle(const conclave::group::Save& save);

  void on_life(MemberId self) override;
  void on_state(std::deque<Blob> parts, uint64_t order) override;
  void on_deliveries(std::vector<conclave::group::Delivery> deliveries) override;
  void on_member() override {}
  void on_turn(const conclave::group::Member& member) override;
  void on_out(uint64_t counted) override;
  void on_waiting(const std::string& why, bool hopeless) override;
  size_t backlog() const override { return backlog_; }

  env::Executor& executor_;
  Rules& rules_;
  const bool listens_;
  Random random_;

  MemberId id_;
  State state_;
  View view_;
  uint64_t position_ = 0;   // counted as client/blocking/group and the gateway do
  bool has_state_ = false;  // in this life
  uint64_t loads_ = 0;
  bool leaves_ = false;
  bool has_left_ = false;
  std::string waits_for_;
  bool is_refused_ = false;

  std::deque<Job> jobs_;  // of the service
  size_t backlog_ = 0;
  bool hangs_ = false;
  bool is_working_ = false;
  Duration save_time_;

  Network network_;
  chubby::Client client_;
  conclave::group::Participant participant_;
};

}  // namespace conclave::sim::group
