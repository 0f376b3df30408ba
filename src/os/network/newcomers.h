// Accepted connections that have not sent their first request yet. They cost a client nothing, so their number is
// limited, per address (for IPv6 per /64: env/subscriber.h) and in all. Beyond the limit the oldest is closed: a client
// that sends its request promptly always gets in. Loop thread only.
#pragma once

#include <cstdint>
#include <map>
#include <memory>
#include <set>
#include <string>
#include <unordered_map>

#include "base/result.h"
#include "base/work/log_limit.h"
#include "os/clock.h"

namespace conclave::os {

struct NewcomerLimits {
  size_t in_all = 10'000;
  size_t per_address = 2'500;
};

class Newcomer {
 public:
  // To be closed, later than now.
  virtual void make_room() = 0;

 protected:
  ~Newcomer() = default;
};

class Newcomers {
 public:
  // `what` they connect to, for the log.
  Newcomers(NewcomerLimits limits, std::string what) : limits_(limits), what_(std::move(what)) {}

  // Its number, by which it leaves. It must do so before it is destroyed.
  uint64_t enter(const std::string& host, Newcomer* newcomer);
  // Also of one that was told to make room.
  void leave(uint64_t number);

  size_t size() const { return all_.size(); }
  uint64_t sent_away() const { return sent_away_; }

 private:
  struct Entry {
    std::string subscriber;
    Newcomer* newcomer;
  };

  void send_away(uint64_t number, size_t max);

  const NewcomerLimits limits_;
  const std::string what_;
  std::map<uint64_t, Entry> all_;  // by age
  std::unordered_map<std::string, std::set<uint64_t>> by_subscriber_;
  uint64_t last_ = 0;
  uint64_t sent_away_ = 0;
  Clock clock_;
  log::Limit log_limit_;
};

// The place of one connection among the newcomers, until leave() or its destruction.
class NewcomerEntry {
 public:
  NewcomerEntry() = default;
  NewcomerEntry(const NewcomerEntry&) = delete;
  NewcomerEntry& operator=(const NewcomerEntry&) = delete;
  ~NewcomerEntry() { leave(); }

  void enter(std::shared_ptr<Newcomers> newcomers, const std::string& host, Newcomer* newcomer);
  // Makes it the youngest, if it is entered. A connection that was not being read is not to blame for that time.
  void renew(const std::string& host, Newcomer* newcomer);
  void leave();
  bool is_entered() const { return newcomers_ != nullptr; }

 private:
  std::shared_ptr<Newcomers> newcomers_;
  uint64_t number_ = 0;
};

// The reason that a handler is given after make_room().
Error closed_for_room();

}  // namespace conclave::os
