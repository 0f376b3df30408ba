// Whole replicas with their front ends, disks and clients in a virtual world: what ships, as sim/cluster runs it.
//
//   cell [first=N|none] [engine=NAME] [SETTING=VALUE ...]
//                                 settings as in a plan (sim/cluster/plan/plan.h). All replicas start; `first` (1) has
//                                 the first election timeout and serves when the command is over. The engine is that of
//                                 the run (Variant), if none is named
//   client NAME [replicas=1,2] [timeout=10s] [read-only=on] [later]
//                                 a session at these replicas (all); waits until it is connected, unless "later". With
//                                 read-only it is content with a replica that serves reads alone (read-only-percent)
//   program NAME [behind=PATH]    one that uses the lock service (cell lock-service=on); with `behind` it is a store
//                                 whose data this lock guards
//   NAME REQUEST                  session.h, program.h; waits for the answer
//   ask NAME REQUEST              does not wait
//   run TIME
//   at TIME FAULT                 or a request of operator.h: when so much time has passed since the cell was ready,
//   whatever the script
//                                 waits for then. Up to there the run is the same as without it
//   until serving | agreed | answered | master [not] N | ended N | NAME connected|disconnected|expired   [within=20s]
//   until NAME waits|holds|over   of a program, as it thinks
//   until free PATH               nobody holds this lock (any more), whatever its last holder thinks
//   status, tree, sessions        cell_view.h
//   check                         all checkers over all that clients saw. Every scenario of a cell ends with it
//
// and what is done to machines (machines.h) and asked of replicas (operator.h). What happens meanwhile is told as it
// happens. A story may name $master and its $ballot, and of the first lock $holder and $generation. Clients whose
// number is a setting of the plan work at random as in `conclave sim`, until
//
//   load ends                     and what they had under way is answered
#pragma once

#include <functional>
#include <map>
#include <memory>
#include <string>

#include "sim/recording/cell_recorder.h"
#include "sim/scenario/cell/operator.h"
#include "sim/scenario/cell_view.h"
#include "sim/scenario/hosts.h"
#include "sim/scenario/machines.h"
#include "sim/scenario/program.h"
#include "sim/scenario/session.h"
#include "sim/scenario/stage.h"
#include "sim/scenario/variant.h"

namespace conclave::sim::scenario {

class CellStage final : public Stage {
 public:
  static Result<std::unique_ptr<CellStage>> make(Command& command, const Variant& variant, Output& out);
  ~CellStage() override;

  Result<> perform(Command& command, Output& out) override;
  Result<> end() override;
  Instant now() const override { return cell_->world().now(); }
  Result<> at(Duration time, const std::string& fault) override;
  void go_on(bool is_derailed, Output& out) override;
  std::string value(std::string_view name) const override;

 private:
  CellStage(const Plan& plan, const Variant& variant);

  Result<> dispatch(Command& command);
  // Returns false if the command is neither a machine fault nor an operator request.
  Result<bool> act(Command& command);
  Result<> start(const std::string& first);
  Result<> open_client(Command& command);
  Result<> start_program(Command& command);
  Result<> ask(const std::string& name, Command& command, bool waits);
  Result<> end_load();
  Result<> until(Command& command);
  Result<std::function<bool()>> condition(Command& command);
  Result<std::function<bool()>> session_condition(const std::string& name, Command& command);
  Result<std::function<bool()>> program_condition(const std::string& name, Command& command);
  void check();
  void tell_findings();
  bool serving();
  bool agreed();
  // False and a line that says so: not in time.
  bool wait(const std::function<bool()>& reached, Duration limit, const std::string& what);
  void tell_impossible(Command& command, const std::string& why);
  void show_stance(uint32_t number);
  Result<uint32_t> new_host(const std::string& name);
  Program& program(uint32_t number) { return cell_->world().client(number).process<Program>(); }
  Session& session(uint32_t number) { return cell_->world().client(number).process<Session>(); }
  bool running(uint32_t number) { return cell_->world().client(number).running(); }

  Plan plan_;
  const Variant variant_;
  Findings findings_;
  size_t findings_told_ = 0;
  Output told_;
  uint64_t data_given_ = 0;
  bool checked_ = false;
  std::optional<CellRecorder> recorder_;
  std::unique_ptr<Cell> cell_;
  Hosts hosts_;
  Machines machines_;
  Operator operator_;
  std::map<std::string, uint32_t> clients_;  // numbers of their hosts, by name
  std::map<std::string, uint32_t> programs_;
  Instant ready_;
  Instant last_fault_;
  std::multimap<Instant, std::string> later_;  // faults to come
  std::map<SessionId, std::string> names_;
};

}  // namespace conclave::sim::scenario
