#include "client/flow/reachability.h"

#include <algorithm>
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

void Reachability::follow(const Record& record) {
  if (network_.empty()) return;
  others_ = record.processes;
  std::erase_if(others_, [this](const Entry& one) { return one.name == self_.name; });
  check_later();
}

void Reachability::check_later() {
  if (others_.empty() || std::exchange(has_timer_, true)) return;
  world_.executor.schedule(kCheckAgain, alive_.guard([this] {
    has_timer_ = false;
    for (const Entry& other : others_) {
      if (!waits_for_(other.name)) {
        outages_.erase(other.name);
        continue;
      }
      cell_.network_of(other.name, other.life,
                       alive_.guard([this, other](const std::string& network) { on_network(other, network); }));
    }
    check_later();
  }));
}

void Reachability::on_network(const Entry& other, const std::string& network) {
  if (network.empty() || !waits_for_(other.name)) {
    outages_.erase(other.name);
    return;
  }
  const Outage fresh{.life = other.life, .since = world_.clock.now()};
  Outage& outage = outages_.try_emplace(other.name, fresh).first->second;
  if (outage.life != other.life) outage = fresh;
  // Of two processes, only the one with the greater name is dialled.
  const auto [caller, listener] = std::minmax(self_.name, other.name);
  const std::string& address = listener == self_.name ? self_.address : other.address;
  const bool is_hopeless = network != network_ && is_machine_local(address);
  const bool has_timed_out = fresh.since - outage.since >= kTimeout;
  const std::string why =
      is_hopeless ? fmt::format(
                        "the processes `{}` and `{}` run on different machines, but `{}` listens on {}, which other "
                        "machines cannot "
                        "connect to: set flow::Options::address of each process to an address of its machine that the "
                        "others can reach",
                        self_.name, other.name, listener, address)
                  : fmt::format(
                        "the process `{}` has no connection to `{}` at {}, although both hold their locks: check that "
                        "address, the firewall, and that neither process hangs",
                        caller, listener, address);
  if ((is_hopeless || has_timed_out) && !std::exchange(outage.is_reported, true)) {
    log::warning("flow", "cannot deliver messages", {{"reason", why}});
    if (warn_) warn_(why);
  }
  if (is_hopeless && has_timed_out) failed_({ErrorKind::invalid_argument, why});
}

}  // namespace conclave::flow
