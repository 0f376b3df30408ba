// What the status of ZooKeeper servers means for an operator who wants to replace them. Pure.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "wire/zookeeper/release.h"

namespace conclave::migrate {

// Answers to four-letter words. Nothing: none came.
struct ServerAnswers {
  std::string address;
  std::optional<std::string> srvr, mntr, conf;
};

using Release = wire::zookeeper::Release;

struct ServerFacts {
  std::string address;
  std::optional<Release> release;
  bool is_conclave = false;  // then `release` is the one that it behaves like
  std::string role;          // leader, follower, observer, standalone; empty: it does not serve
  uint64_t last_zxid = 0;    // as srvr has it
  std::map<std::string, std::string, std::less<>> figures;   // of mntr, without "zk_"
  std::map<std::string, std::string, std::less<>> settings;  // of conf, with those of the list of servers

  std::optional<int64_t> figure(std::string_view name) const;
};

struct Advice {
  std::vector<ServerFacts> servers;
  std::vector<std::string> first;      // what has to be done or set before a server is replaced
  std::vector<std::string> different;  // what will be when it is
  std::vector<std::string> bugs;       // known ones, that these releases may run into meanwhile
};

Advice advise(const std::vector<ServerAnswers>& answers);

// The release that a server beside these has to behave like: the newest one of ZooKeeper's servers. If none of them has
// answered, the newest one of Conclave's servers and of `stored`, which an earlier start has found.
std::optional<Release> release_to_follow(const std::vector<ServerAnswers>& answers, std::optional<Release> stored);

}  // namespace conclave::migrate
