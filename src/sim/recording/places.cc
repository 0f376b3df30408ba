#include "sim/recording/places.h"

#include <utility>

namespace conclave::sim {

using recording::Look;
using recording::Mark;
using recording::State;

void Places::add(uint32_t host, const std::string& name, const std::string& at_first) {
  places_[host].name = name;
  places_[host].at_first = at_first;
}

void Places::add_replica(ReplicaId replica) {
  const std::string name = to_string(replica);
  add(replica.value, name, "starts");
  out_.add_place({.name = name, .title = "Replica " + name, .may_suffer = "kill power-cut pause isolate"});
}

void Places::add_program(uint32_t host, recording::Place place) {
  add(host, place.name, "runs");
  place.may_suffer = "kill pause isolate";
  out_.add_place(std::move(place), programs_++);
}

const std::string* Places::name(uint32_t host) const {
  const auto found = places_.find(host);
  return found == places_.end() ? nullptr : &found->second.name;
}

void Places::becomes(Instant now, uint32_t host, State state) {
  const auto found = places_.find(host);
  if (found == places_.end()) return;
  found->second.state = std::move(state);
  show(now, found->second);
}

void Places::starts(Instant now, uint32_t host, bool again) {
  const auto found = places_.find(host);
  if (found == places_.end()) return;
  if (again) out_.mark(now, found->second.name, Mark::start);
  found->second.down = found->second.still = false;
  becomes(now, host, {.is = found->second.at_first});
}

void Places::ends(Instant now, uint32_t host, const std::string& how) {
  const auto found = places_.find(host);
  if (found == places_.end() || found->second.down) return;
  out_.mark(now, found->second.name, Mark::kill, how);
  found->second.down = true;
  show(now, found->second);
}

void Places::stands_still(Instant now, uint32_t host, bool still) {
  const auto found = places_.find(host);
  if (found == places_.end()) return;
  found->second.still = still;
  show(now, found->second);
}

// A program that wrongly thinks that it holds a lock does so standing still, too.
void Places::show(Instant now, One& place) {
  State state = place.state;
  if (place.down) {
    state = {.is = "down", .look = Look::off};
  } else if (place.still && state.look != Look::belief) {
    state = {.is = "paused", .look = Look::still, .ballot = state.ballot};
  }
  if (state == place.shown) return;
  place.shown = std::move(state);
  out_.becomes(now, place.name, place.shown);
}

}  // namespace conclave::sim
