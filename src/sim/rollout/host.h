// A machine: the shipped follower, a disk that loses what was not synced, and a service that runs what the link names.
// In the place of libtorrent it copies one piece a second from a peer that a tracker has named.
#pragma once

#include <bitset>
#include <deque>
#include <functional>
#include <map>
#include <string>
#include <vector>

#include "rollout/follower.h"
#include "sim/rollout/record.h"
#include "sim/rollout/seed.h"

namespace conclave::sim::rollout {

using Pieces = std::bitset<8>;

// A content has the name of its version here.
class Host {
 public:
  // The pieces of a content that the peer of this name serves now.
  using Serves = std::function<Pieces(const std::string& peer, const std::string& content)>;

  // It runs `version`.
  Host(Record& record, std::string name, std::string site, const std::string& version);

  const std::string& name() const { return machine_.name; }
  bool is_up() const { return record_.second >= down_until_; }
  // What its service runs, and since when.
  const std::string& running() const { return running_; }
  int64_t running_since() const { return running_since_; }
  // When it last fetched a piece.
  int64_t fetched_at() const { return fetched_at_; }
  Pieces serves(const std::string& content) const;

  void lose_power(int64_t until);
  void cut_off(int64_t until) { cut_off_until_ = until; }
  // Each second. `target`: what the cell says.
  void step(const conclave::rollout::Target& target, std::deque<Seed>& seeds, const Serves& serves);

 private:
  struct Copy {
    Pieces written;
    Pieces durable;
  };
  struct Transfer {
    std::vector<std::string> peers;
    int64_t announce_at = 0;
  };

  bool is_connected() const { return is_up() && record_.second >= cut_off_until_; }
  void announce(const std::string& content, std::deque<Seed>& seeds, bool stopped);
  void transfer(const std::string& content, const Serves& serves);
  void carry_out(const conclave::rollout::Steps& steps, std::deque<Seed>& seeds);
  void link(const std::string& content);
  void require_verified(const std::string& content, std::string_view doing);
  void run(const std::string& content);

  Record& record_;
  const std::string site_;
  conclave::rollout::Machine machine_;
  conclave::rollout::Wish wish_;
  std::map<std::string, Copy> disk_;
  std::map<std::string, Transfer> transfers_;
  std::string running_;
  int64_t running_since_ = -1000;
  int64_t fetched_at_ = 0;
  int64_t command_ends_at_ = 0;
  int64_t down_until_ = 0;
  int64_t cut_off_until_ = 0;
};

}  // namespace conclave::sim::rollout
