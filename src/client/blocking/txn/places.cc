#include "client/blocking/txn/places.h"

#include <algorithm>
#include <iterator>
#include <utility>

namespace conclave::txn {

Places::Places(std::shared_ptr<blocking::Core> core, std::vector<std::unique_ptr<Database>> databases,
               Duration patience)
    : core_(std::move(core)), patience_(patience) {
  for (auto& database : databases) places_.push_back({.database = std::move(database)});
}

void Places::look() {
  for (size_t at = 0; at < places_.size(); ++at) {
    Place& place = places_[at];
    place.there = false;
    // Too late: what is left is seen again.
    if (place.ended.valid() && place.ended.is_done()) (void)place.ended.get();
    if (place.ended.valid() || place.told.valid()) continue;
    place.told = blocking::Errand<Result<Told>>(core_, [&database = *place.database, at] { return ask(database, at); });
  }
}

Result<Places::Told> Places::ask(Database& database, size_t place) {
  Told told;
  auto name = database.name();
  if (!name) return std::unexpected(std::move(name.error()));
  told.name = *std::move(name);
  told.run = database.run();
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
  const Instant until = core_->now() + patience_;
  for (Place& place : places_) {
    if (!place.told.valid() || !place.told.wait(until)) {
      silent->push_back({.database = place.name, .why = "the database does not answer"});
      continue;
    }
    auto told = place.told.get();
    place.follows = !told && told.error().kind == ErrorKind::unsupported;
    if (place.follows) place.run.clear();  // it may have been the primary
    if (!told) {
      silent->push_back({.database = place.name, .why = std::move(told.error().message)});
      continue;
    }
    place.name = std::move(told->name);
    place.run = std::move(told->run);
    place.there = true;
    std::ranges::move(told->prepared, std::back_inserter(all));
  }
  return all;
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
  std::vector<Place*> asked;
  for (size_t at = 0; at < places_.size(); ++at) {
    Place& place = places_[at];
    std::vector<Order> mine;
    std::ranges::copy_if(orders, std::back_inserter(mine), [at](const Order& order) { return order.place == at; });
    if (mine.empty() || !place.there) continue;
    asked.push_back(&place);
    auto end = [&database = *place.database, mine = std::move(mine)]() mutable {
      for (Order& order : mine) order.ended = database.end(order.branch, order.decision, order.by_force);
      return std::move(mine);
    };
    place.ended = blocking::Errand<std::vector<Order>>(core_, std::move(end));
  }
  const Instant until = core_->now() + patience_;
  for (Place* const place : asked) {
    place->there = place->ended.wait(until);
    if (!place->there) continue;
    const std::vector<Order> mine = place->ended.get();
    auto next = mine.begin();
    for (Order& order : orders) {
      if (&places_[order.place] == place) order.ended = (next++)->ended;
    }
  }
}

}  // namespace conclave::txn
