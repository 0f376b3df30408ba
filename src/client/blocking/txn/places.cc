#include "client/blocking/txn/places.h"

#include <algorithm>
#include <iterator>
#include <utility>

namespace conclave::txn {
namespace {

constexpr Duration kRoundWait = Duration::seconds(1);

}  // namespace

Places::Places(std::shared_ptr<blocking::Core> core, std::vector<std::unique_ptr<Database>> databases,
               Duration patience)
    : core_(std::move(core)), patience_(patience) {
  for (auto& database : databases) places_.push_back({.database = std::move(database)});
}

void Places::look() {
  for (size_t at = 0; at < places_.size(); ++at) {
    Place& place = places_[at];
    if (std::exchange(place.there, false)) place.ended_late.clear();  // The last round has used them.
    if (place.ended.valid() && place.ended.is_done()) {
      for (const Order& order : place.ended.get()) {
        if (order.ended.value_or(false)) place.ended_late.insert(name_of(order.branch));
      }
    }
    if (place.ended.valid() || place.told.valid()) continue;
    place.asked = core_->now();
    place.told = blocking::Errand<Result<Told>>(core_, [&database = *place.database, at] { return ask(database, at); });
  }
}

Result<Places::Told> Places::ask(Database& database, size_t place) {
  Told told;
  auto name = database.name();
  if (!name) return std::unexpected(std::move(name.error()));
  told.name = *std::move(name);
  told.run = database.run();
  told.risk = database.replication_risk();
  auto prepared = database.prepared();
  if (!prepared) return std::unexpected(std::move(prepared.error()));
  for (std::string& text : *prepared) {
    auto branch = parse_branch(text);
    const bool abandoned = branch && database.abandoned(*branch);
    told.prepared.push_back(
        {.place = place, .name = std::move(text), .branch = std::move(branch), .abandoned = abandoned});
  }
  return told;
}

std::vector<Places::Sight> Places::seen(std::vector<Silent>* silent) {
  std::vector<Sight> all;
  for (Place& place : places_) {
    if (!place.told.valid() || !place.told.wait(place.asked + std::min(patience_, kRoundWait))) {
      if (core_->now() >= place.asked + patience_) {
        silent->push_back({.database = place.name, .why = "the database does not answer"});
        place.is_new = false;
      } else if (!place.failure.empty()) {
        silent->push_back({.database = place.name, .why = place.failure});
      }
      continue;
    }
    auto told = place.told.get();
    place.is_new = false;
    place.failure = told ? "" : told.error().message;
    place.follows = !told && told.error().kind == ErrorKind::unsupported;
    if (place.follows) place.run.clear();  // it may have been the primary
    if (!told) {
      silent->push_back({.database = place.name, .why = place.failure});
      continue;
    }
    place.name = std::move(told->name);
    place.run = std::move(told->run);
    place.risk = std::move(told->risk);
    place.there = true;
    std::ranges::move(told->prepared, std::back_inserter(all));
  }
  return all;
}

bool Places::is_awaiting() const {
  return std::ranges::any_of(places_, [&](const Place& place) {
    const bool is_ending = place.ended.valid() || (place.told.valid() && !place.ended_late.empty());
    return place.is_new || (is_ending && core_->now() < place.asked + patience_);
  });
}

std::map<std::string, std::string> Places::replication_risks() const {
  std::map<std::string, std::string> risks;
  for (const Place& place : places_) {
    if (!place.risk.empty()) risks[place.name] = place.risk;
  }
  return risks;
}

std::optional<size_t> Places::find(std::string_view database) const {
  for (size_t at = 0; at < places_.size(); ++at) {
    if (places_[at].there && places_[at].name == database) return at;
  }
  return std::nullopt;
}

std::set<std::string> Places::copied() const {
  std::set<std::string> names;
  for (const Place& one : places_) {
    for (const Place& other : places_) {
      if (one.name == other.name && are_copies(one.run, other.run)) names.insert(one.name);
    }
  }
  return names;
}

bool Places::all_known() const {
  return std::ranges::none_of(places_, [](const Place& place) { return place.name.empty() && !place.follows; });
}

void Places::end(std::vector<Order>& orders) {
  std::vector<std::vector<Order*>> sent(places_.size());
  for (Order& order : orders) {
    Place& place = places_[order.place];
    if (!place.there) continue;
    order.ended = place.ended_late.erase(name_of(order.branch)) > 0;
    if (!*order.ended) sent[order.place].push_back(&order);
  }
  for (size_t at = 0; at < places_.size(); ++at) {
    if (sent[at].empty()) continue;
    std::vector<Order> mine;
    for (const Order* const order : sent[at]) mine.push_back(*order);
    auto end = [&database = *places_[at].database, mine = std::move(mine)]() mutable {
      for (Order& order : mine) order.ended = database.end(order.branch, order.decision, order.by_force);
      return std::move(mine);
    };
    places_[at].asked = core_->now();
    places_[at].ended = blocking::Errand<std::vector<Order>>(core_, std::move(end));
  }
  for (size_t at = 0; at < places_.size(); ++at) {
    if (sent[at].empty()) continue;
    Place& place = places_[at];
    place.there = place.ended.wait(place.asked + std::min(patience_, kRoundWait));
    if (!place.there) continue;
    const std::vector<Order> mine = place.ended.get();
    for (size_t i = 0; i < mine.size(); ++i) sent[at][i]->ended = mine[i].ended;
  }
}

}  // namespace conclave::txn
