#include "sim/spread/rules.h"

#include <algorithm>
#include <fmt/format.h>

namespace conclave::sim::spread {

std::string Stamp::text() const {
  return fmt::format("p{}-s{}-{}", program, session, number);
}

void Rules::asked(const Stamp& change) {
  stamps_[change.text()] = change;
  missing_[change] = UINT64_MAX;
}

void Rules::excused(const Stamp& change, uint64_t next_number) {
  if (const auto missing = missing_.find(change); missing != missing_.end()) {
    missing->second = std::min(missing->second, next_number);
  }
}

void Rules::acknowledged(const Stamp& change) {
  if (!applied_.contains(change)) broken("order", change.text() + " was acknowledged, and no cell has applied it");
}

void Rules::applied(std::string_view contents) {
  const auto known = stamps_.find(contents);
  if (known == stamps_.end()) return;
  const Stamp& change = known->second;
  const auto later = applied_.lower_bound(change);
  if (later != applied_.end() && later->program == change.program && later->session == change.session) {
    broken("order", fmt::format("{} took effect after {}", change.text(), later->text()));
  }
  const Stamp first{.program = change.program, .session = change.session};
  for (auto earlier = missing_.lower_bound(first); earlier != missing_.end() && earlier->first < change; ++earlier) {
    if (change.number < earlier->second) {
      broken("order", fmt::format("{} took effect before {}", change.text(), earlier->first.text()));
    }
  }
  missing_.erase(change);
  applied_.insert(change);
}

void Rules::broken(const std::string& rule, std::string what) {
  const bool known = std::ranges::find(violations_, rule, &check::Violation::checker) != violations_.end();
  if (!known && !without_.contains(rule)) violations_.push_back({.checker = rule, .what = std::move(what)});
}

}  // namespace conclave::sim::spread
