#include "client/flow/reachability.h"

#include <fmt/format.h>
#include <string_view>
#include <utility>

#include "base/log.h"
#include "env/address.h"

namespace conclave::flow {
namespace {

constexpr Duration kCheckAgain = Duration::millis(500);

// A connection to a wildcard address goes to the caller's own machine, too.
bool is_machine_local(std::string_view text) {
  const auto address = env::parse_address(text);
  if (!address) return false;
  const std::string& host = address->host;
  return host.starts_with("127.") || host == "::1" || host == "localhost" || env::is_every_address(host);
}

}  // namespace

bool Reachability::admits(const Record& record) {
  const Entry* const own = record.find(self_.name);
  has_joined_ = has_joined_ || (own != nullptr && own->life == self_.life);
  if (has_joined_ || network_.empty()) return true;
  const Entry* const other = suspect(record);
  if (other == nullptr) return true;
  if (!std::exchange(is_checking_, true)) {
    cell_.network_of(other->name, other->life,
                     alive_.guard([this, entry = *other](const std::string& network) { on_network(entry, network); }));
  }
  return false;
}

// Of two processes, only the one with the greater name is dialled.
const Entry* Reachability::suspect(const Record& record) const {
  for (const Entry& other : record.processes) {
    if (other.name == self_.name || !is_machine_local(other.name > self_.name ? other.address : self_.address))
      continue;
    const auto cleared = cleared_.find(other.name);
    if (cleared == cleared_.end() || cleared->second != other.life) return &other;
  }
  return nullptr;
}

void Reachability::on_network(const Entry& other, const std::string& network) {
  if (network.empty() || network == network_) {
    cleared_[other.name] = other.life;
    is_checking_ = false;
    conflict_since_.reset();
    return cell_.read();
  }
  const bool is_ours = self_.name > other.name;
  const std::string why = fmt::format(
      "the processes `{}` and `{}` run on different machines, but `{}` listens on {}, which other machines cannot "
      "connect to: set flow::Options::address of each process to an address of its machine that the others can reach",
      self_.name, other.name, is_ours ? self_.name : other.name, is_ours ? self_.address : other.address);
  if (!conflict_since_) {
    conflict_since_ = world_.clock.now();
    log::warning("flow", "cannot join the flow", {{"reason", why}});
  }
  if (world_.clock.now() - *conflict_since_ >= kTimeout) return failed_({ErrorKind::invalid_argument, why});
  world_.executor.schedule(kCheckAgain, alive_.guard([this] {
    is_checking_ = false;
    cell_.read();
  }));
}

}  // namespace conclave::flow
