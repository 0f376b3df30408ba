#include "frontend/chubby/requests/listings.h"

#include <utility>

#include "frontend/chubby/costs.h"

namespace conclave::frontend::chubby {

Listings::Listings(env::Executor& executor, Replies& replies)
    : replies_(replies),
      job_(executor, "listing lock service directories", [this](Budget& budget) { return work(budget); }) {}

void Listings::answer(const Asked& asked, Listing::Source source) {
  new_.push_back({.session = asked.session, .call = asked.call.number(), .source = std::move(source)});
  job_.wake();
}

env::Progress Listings::work(Budget& budget) {
  for (; !new_.empty() && !budget.is_spent(); new_.pop_front()) {
    Listing first_try(new_.front().call, new_.front().source);
    if (!advance(new_.front(), first_try, budget)) long_.push_back(std::move(new_.front()));
  }
  // At least one part in each slice, so that short listings cannot starve a long one.
  while (!long_.empty()) {
    if (!listing_) listing_.emplace(long_.front().call, long_.front().source);
    if (advance(long_.front(), *listing_, budget)) {
      listing_.reset();
      long_.pop_front();
    }
    if (budget.is_spent()) break;
  }
  return env::done_if(new_.empty() && long_.empty());
}

bool Listings::advance(const Order& order, Listing& listing, Budget& budget) {
  budget.spend(kSendCost);
  if (!replies_.is_expected(order.session, order.call)) return true;  // its session has ended
  if (!listing.go_on(budget)) return replies_.is_put_off(order.session, order.call, SIZE_MAX);
  std::vector<Bytes> frame = listing.take();
  replies_.answer(order.session, order.call, frame);
  return true;
}

}  // namespace conclave::frontend::chubby
