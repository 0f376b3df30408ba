#include "os/network/newcomers.h"

#include <utility>

#include "base/log.h"
#include "env/subscriber.h"

namespace conclave::os {

uint64_t Newcomers::enter(const std::string& host, Newcomer* newcomer) {
  std::string subscriber = env::subscriber_of(host);
  const auto same = by_subscriber_.find(subscriber);
  if (same != by_subscriber_.end() && same->second.size() >= limits_.per_address) {
    send_away(*same->second.begin(), limits_.per_address);
  } else if (all_.size() >= limits_.in_all) {
    send_away(all_.begin()->first, limits_.in_all);
  }
  const uint64_t number = ++last_;
  by_subscriber_[subscriber].insert(number);
  all_.emplace(number, Entry{.subscriber = std::move(subscriber), .newcomer = newcomer});
  return number;
}

void Newcomers::leave(uint64_t number) {
  const auto entry = all_.extract(number);
  if (entry.empty()) return;
  const auto same = by_subscriber_.find(entry.mapped().subscriber);
  same->second.erase(number);
  if (same->second.empty()) by_subscriber_.erase(same);
}

void Newcomers::send_away(uint64_t number, size_t max) {
  const Entry oldest = all_.at(number);
  leave(number);
  ++sent_away_;
  oldest.newcomer->make_room();
  const auto left_out = log_limit_.admit(clock_.now());
  if (!left_out) return;
  log::warning("os", "too many new connections have not sent a request yet: closed the oldest of them",
               {{"to", what_},
                {"address", oldest.subscriber},
                {"max", max},
                {"from", max == limits_.per_address ? "one address" : "all addresses"},
                {"left_out", *left_out}});
}

void NewcomerEntry::enter(std::shared_ptr<Newcomers> newcomers, const std::string& host, Newcomer* newcomer) {
  newcomers_ = std::move(newcomers);
  number_ = newcomers_->enter(host, newcomer);
}

void NewcomerEntry::renew(const std::string& host, Newcomer* newcomer) {
  if (newcomers_ == nullptr) return;
  newcomers_->leave(number_);
  number_ = newcomers_->enter(host, newcomer);
}

void NewcomerEntry::leave() {
  if (const auto left = std::exchange(newcomers_, nullptr)) left->leave(number_);
}

Error closed_for_room() {
  return {ErrorKind::limit, "the connection had sent no request and was closed to make room for new connections"};
}

}  // namespace conclave::os
