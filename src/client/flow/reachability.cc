#include "client/flow/reachability.h"

#include <fmt/format.h>
#include <string_view>
#include <utility>

#include "base/log.h"
#include "env/address.h"

namespace conclave::flow {
namespace {

constexpr Duration kCheckAgain = Duration::seconds(3);

// A connection to a wildcard address goes to the caller's own machine, too.
bool is_machine_local(std::string_view text) {
  const auto address = env::parse_address(text);
  if (!address) return false;
  const std::string& host = address->host;
  return host.starts_with("127.") || host == "::1" || host == "localhost" || env::is_every_address(host);
}

}  // namespace

// Of two processes, only the one with the greater name is dialled.
void Reachability::follow(const Record& record) {
  if (network_.empty()) return;
  suspects_.clear();
  for (const Entry& other : record.processes) {
    if (other.name == self_.name) continue;
    if (is_machine_local(other.name > self_.name ? other.address : self_.address)) {
      suspects_.push_back(other);
    } else {
      conflict_since_.erase(other.name);
    }
  }
  check_later();
}

void Reachability::check_later() {
  if (suspects_.empty() || std::exchange(has_timer_, true)) return;
  world_.executor.schedule(kCheckAgain, alive_.guard([this] {
    has_timer_ = false;
    for (const Entry& other : suspects_) {
      if (!waits_for_(other.name)) {
        conflict_since_.erase(other.name);
        continue;
      }
      cell_.network_of(other.name, other.life,
                       alive_.guard([this, other](const std::string& network) { on_network(other, network); }));
    }
    check_later();
  }));
}

void Reachability::on_network(const Entry& other, const std::string& network) {
  if (network.empty() || network == network_ || !waits_for_(other.name)) {
    conflict_since_.erase(other.name);
    return;
  }
  const bool is_ours = self_.name > other.name;
  const std::string why = fmt::format(
      "the processes `{}` and `{}` run on different machines, but `{}` listens on {}, which other machines cannot "
      "connect to: set flow::Options::address of each process to an address of its machine that the others can reach",
      self_.name, other.name, is_ours ? self_.name : other.name, is_ours ? self_.address : other.address);
  const auto [since, is_new] = conflict_since_.try_emplace(other.name, world_.clock.now());
  if (is_new) log::warning("flow", "cannot deliver messages", {{"reason", why}});
  if (world_.clock.now() - since->second >= kTimeout) failed_({ErrorKind::invalid_argument, why});
}

}  // namespace conclave::flow
