// One life of a process of a flow on its own loop: opens the directory, starts the driver once the lock of the name is
// taken, and decides how the life ends. Its owner passes on what the Seat and the session report. Loop thread only.
#pragma once

#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <utility>

#include "base/result.h"
#include "client/flow/driver.h"

namespace conclave::flow {

class Lifecycle {
 public:
  struct End {
    bool is_stopped = false;  // by stop(); otherwise there is no session with the cell, and another life may follow
    bool has_run = false;
    std::string why = {};  // there is no session
  };
  // All references outlive *this.
  struct Parts {
    env::World world;
    Cell& cell;
    Process& program;
    Outside* outside = nullptr;
    std::function<void()> wake;              // for Outside::begin(); has wake() called on the loop
    std::function<void(Result<End>)> ended;  // is called once, and must not destroy *this
    // It is called with the reason, once for each outage, when messages do not reach a running process.
    std::function<void(const std::string&)> undeliverable = nullptr;
  };
  struct Settings {
    std::string flow;
    Config config;  // without life, address, place, seed and key
    std::string address;
    std::string network;  // Seat::Taker::network
    uint64_t segment_bytes = Disk::kSegmentBytes;
  };

  Lifecycle(Parts parts, Settings settings) : parts_(std::move(parts)), settings_(std::move(settings)) {}

  // Opens the directory and returns its place. REQUIRES for all other calls: this has succeeded.
  Result<uint64_t> open();

  void on_taken(const Result<uint64_t>& life);
  void on_lost();
  void on_record(const chubby::Outcome<chubby::Contents>& there);
  void on_expired() { shut_down({.why = "the session with the cell has expired"}); }
  void wake();
  void stop() { shut_down({.is_stopped = true}); }
  void fail_with(Error error) { end(std::unexpected(std::move(error))); }

  // Null until the lock is taken, or stop() is called.
  const Driver* driver() const { return driver_.get(); }

 private:
  void make_driver();
  void shut_down(End how);
  void end(Result<End> how);

  Parts parts_;
  Settings settings_;
  std::unique_ptr<Disk> disk_;
  std::unique_ptr<Driver> driver_;
  std::optional<End> ending_;  // while the driver stops
  bool has_ended_ = false;
};

}  // namespace conclave::flow
