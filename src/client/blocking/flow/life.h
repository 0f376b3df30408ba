// One life of a process of a flow, from when it takes the lock of its name until it is stopped, fails, or its session
// with the cell is over. Two loops: that of the client has the session, so that no slow program endangers it; the other
// one, on the thread that calls run(), has the program, the streams and the disk.
#pragma once

#include <memory>
#include <optional>
#include <string>

#include "base/result.h"
#include "client/blocking/client.h"
#include "client/blocking/flow/flow.h"
#include "client/flow/lifecycle.h"
#include "os/world.h"

namespace conclave::flow {

class Life final : Cell {
 public:
  using End = Lifecycle::End;

  Life(const blocking::Client& client, std::string flow, Name name, Process& process, const Options& options);
  ~Life() override;
  Life(const Life&) = delete;
  Life& operator=(const Life&) = delete;

  // Call one of the two, once.
  Result<End> run();
  // Replays the journal and takes a checkpoint, without the cell and without new inputs.
  Result<End> take_checkpoint();

 private:
  class Session;
  class Waker;

  // Returns the place of the directory.
  Result<uint64_t> open(const std::string& network);

  void read() override;
  void write(Bytes record, uint64_t over) override;
  void check(std::string sequencer, std::move_only_function<void(bool)> done) override;
  void network_of(Name name, uint64_t life, std::move_only_function<void(std::string)> done) override;

  const std::shared_ptr<blocking::Core> core_;
  const std::string flow_;
  const Name name_;
  Process& process_;
  const Options& options_;
  std::unique_ptr<os::World> world_;
  std::unique_ptr<Lifecycle> lifecycle_;
  std::shared_ptr<Session> session_;
  std::shared_ptr<Waker> waker_;
  std::optional<Result<End>> end_;
};

}  // namespace conclave::flow
