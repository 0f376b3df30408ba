#include "client/chubby/session/dialling.h"

#include <algorithm>
#include <fmt/format.h>
#include <utility>

namespace conclave::chubby {
namespace {

constexpr int64_t kPatienceGrowthMax = 4;  // times Options::connect_timeout
constexpr int kHurriedTimeouts = 3;        // before the short timeout of a short lease grows
constexpr Duration kPatienceMin = Duration::millis(100);
constexpr Duration kDoubtfulConnect = Duration::millis(500);  // If it is too short, the client is only forwarded.

}  // namespace

Dialling::Dialling(const env::Clock& clock, env::Executor& executor, env::Network& network, const Options& options,
                   Random& random, DiallingUser& user, Figures& figures)
    : clock_(clock),
      executor_(executor),
      network_(network),
      options_(options),
      random_(random),
      user_(user),
      figures_(figures),
      locator_(options.replicas, random.u64(), options.members),
      patience_(options.connect_timeout),
      timer_(executor) {}

void Dialling::start() {
  timer_.arm(locator_.pause(), [this, attempt = attempt_] {
    user_.check_time();
    if (attempt == attempt_) connect();
  });
}

void Dialling::connect() {
  const uint64_t attempt = ++attempt_;
  attempt_began_ = clock_.now();
  const env::Address to = locator_.next(user_.holds_lock());
  const bool is_brief = locator_.may_be_behind_balancer() && balancer_patience_.value_or(patience_) < patience_;
  timer_.arm(is_brief ? *balancer_patience_ : patience_, [this, attempt, is_brief] {
    user_.check_time();
    if (attempt == attempt_) on_timeout(is_brief);
  });
  network_.resolve(to, options_.connect_timeout, alive_.guard([this, attempt](Result<std::vector<env::Address>> found) {
    if (attempt != attempt_) return;
    if (!found) return go_on(found.error().message);
    // A name with several addresses may stand for as many replicas (CH-14).
    for (size_t i = found->size() - 1; i > 0; --i) {
      std::swap((*found)[i], (*found)[static_cast<size_t>(random_.below(i + 1))]);
    }
    candidates_ = *std::move(found);
    connect_to_candidate();
  }));
}

void Dialling::on_timeout(bool was_brief) {
  const bool is_early = ++timeouts_ <= kHurriedTimeouts;
  if (was_brief) {
    if (!is_early) balancer_patience_ = *balancer_patience_ * 3 / 2;
  } else if (!is_early || patience_ >= options_.connect_timeout) {
    // A session is opened through the log, which may be slow.
    const Duration most = options_.connect_timeout * (link_ != nullptr ? kPatienceGrowthMax : 1);
    patience_ = std::max(patience_, std::min(patience_ * 2, most));
  }
  locator_.timed_out();
  go_on("no answer to Hello");
}

void Dialling::connect_to_candidate() {
  const bool is_doubtful = locator_.may_be_behind_balancer() && !locator_.is_configured(locator_.last());
  const Duration timeout =
      is_doubtful ? std::min(options_.connect_timeout, kDoubtfulConnect) : options_.connect_timeout;
  const env::Address to = std::move(candidates_.back());
  candidates_.pop_back();
  network_.connect(to, timeout, alive_.guard([this, attempt = attempt_](Result<std::unique_ptr<env::Stream>> stream) {
    if (attempt != attempt_) return;
    if (!stream && !candidates_.empty()) return connect_to_candidate();
    user_.check_time();
    if (attempt == attempt_) on_stream(std::move(stream));
  }));
}

void Dialling::on_stream(Result<std::unique_ptr<env::Stream>> stream) {
  if (!stream) {
    if (stream.error().kind == ErrorKind::timed_out) locator_.timed_out();
    if (stream.error().kind == ErrorKind::not_found) ++no_listeners_;
    return go_on(stream.error().message);
  }
  if (options_.encryption != nullptr) {
    // Its certificate is for the name that we know it by, not for the address that this has now.
    stream = options_.encryption->encrypt(*std::move(stream), locator_.last().host, clock_, executor_);
  }
  link_ = std::make_shared<Link>(&user_, *std::move(stream), figures_);
  link_->start();
  user_.on_connected();
}

void Dialling::welcomed(Duration lease) {
  timer_.cancel();
  timeouts_ = 0;
  patience_ = std::min(options_.connect_timeout, std::max(lease / 6, kPatienceMin));
  balancer_patience_ = std::max({lease / 60, kPatienceMin, (clock_.now() - attempt_began_) * 3});
}

void Dialling::wait_again(Duration most) {
  attempt_began_ = clock_.now();
  timer_.arm(std::max(most, patience_), [this, attempt = attempt_] {
    user_.check_time();
    if (attempt == attempt_) on_timeout(/*was_brief=*/false);
  });
}

void Dialling::go_on(const std::string& reason, Refusal refusal) {
  ++failures_;
  if (locator_.is_configured(locator_.last()) || locator_.cell_uid() == 0) {
    refused_ = refusal == Refusal::none ? 0 : refused_ + 1;
    refused_for_good_ = refusal == Refusal::for_good ? refused_for_good_ + 1 : 0;
  }
  note_failure(reason);
  drop_link();
  start();
}

void Dialling::stop() {
  balancer_patience_.reset();
  timer_.cancel();
  drop_link();
}

void Dialling::drop_link() {
  ++attempt_;
  if (link_ == nullptr) return;
  link_->forget();
  executor_.post([link = std::move(link_)] {});
}

// They are asked in turn.
Refusal Dialling::refusal() const {
  if (refused_for_good_ >= options_.replicas.size()) return Refusal::for_good;
  return refused_ >= options_.replicas.size() ? Refusal::closed : Refusal::none;
}

void Dialling::note_failure(const std::string& reason) {
  last_failure_ = fmt::format("{}: {}", env::to_string(locator_.last()), reason);
}

}  // namespace conclave::chubby
