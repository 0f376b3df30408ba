#include "wire/http2/layer.h"

#include <algorithm>
#include <utility>

namespace conclave::http2 {
namespace {

constexpr Duration kFirstPoll = Duration::millis(1);
constexpr Duration kLongestPoll = Duration::millis(128);
constexpr Duration kIdleInterval = Duration::seconds(60);

bool is_worth_reporting(size_t reported, size_t now) {
  constexpr size_t kStepBytes = 32 << 10;
  return std::max(reported, now) - std::min(reported, now) >= kStepBytes || (now == 0 && reported != 0);
}

}  // namespace

Layer::Layer(const env::Clock& clock, env::Executor& executor, std::unique_ptr<env::Stream> under, const Limits& limits)
    : clock_(clock), executor_(executor), under_(std::move(under)), limits_(limits) {}

Layer::~Layer() {
  executor_.cancel(timer_);
}

void Layer::set_handler(env::StreamHandler* handler) {
  handler_ = handler;
  under_->set_handler(handler == nullptr ? nullptr : this);
}

void Layer::on_data(BytesView bytes) {
  if (passes_through_) return handler_->on_data(bytes);
  if (is_closing_) return;
  if (session_) return feed_session(bytes, {});
  first_bytes_ += bytes;
  on_first_bytes();
}

// The line of a proxy may come first. The handler checks it.
void Layer::on_first_bytes() {
  BytesView rest = first_bytes_;
  if (rest.starts_with(api::kProxyPreface)) {
    const size_t end = rest.substr(0, api::kProxyLineBytesMax).find('\n');
    if (end == BytesView::npos && rest.size() < api::kProxyLineBytesMax) return;
    if (end != BytesView::npos) rest.remove_prefix(end + 1);
  }
  for (const std::string_view preface : {api::kHttp2Preface, api::kProxyPreface}) {
    if (rest.size() < preface.size() && preface.starts_with(rest)) return;
  }
  passes_through_ = !rest.starts_with(api::kHttp2Preface);
  const size_t line_bytes = first_bytes_.size() - rest.size();
  const Bytes all = std::exchange(first_bytes_, {});
  if (passes_through_) return handler_->on_data(all);
  session_ = std::make_unique<Session>(limits_, clock_.now(), Session::Server::local);
  feed_session(BytesView(all).substr(line_bytes), all.substr(0, line_bytes).append(api::kRelayPreface));
}

void Layer::feed_session(BytesView bytes, Bytes for_handler) {
  static_cast<void>(session_->from_client(bytes, clock_.now()));  // after an error the session is over
  pump(std::move(for_handler));
}

// The responses of one turn leave together.
void Layer::write(Bytes bytes) {
  if (!session_) return under_->write(std::move(bytes));
  if (is_closing_) return;
  unpumped_ += bytes.size();
  if (!session_->from_server(bytes, clock_.now())) return close_after_writes();
  if (std::exchange(pumps_soon_, true)) return;
  executor_.post(alive_.guard([this] {
    pumps_soon_ = false;
    pump();
  }));
}

void Layer::pump(Bytes for_handler) {
  if (is_closing_) return;
  const size_t room = limits_.congested_bytes - std::min(limits_.congested_bytes, under_->unsent_bytes());
  Bytes output = session_->take_for_client(room);
  const bool has_dropped_output = output.empty() && session_->unsent_bytes() < unpumped_;
  unpumped_ = session_->unsent_bytes();
  set_timer(output.size() >= room);
  if (!output.empty()) under_->write(std::move(output));
  if (session_->is_over()) return close_after_writes();
  for_handler = for_handler.empty() ? session_->take_for_server() : for_handler + session_->take_for_server();
  report_buffers(has_dropped_output, &for_handler);
  if (!for_handler.empty() && handler_ != nullptr) handler_->on_data(for_handler);
}

// A network thread reports unsent bytes to the loop only when the socket sends something or input arrives. So dropped
// output must cause some input.
void Layer::report_buffers(bool has_dropped_output, Bytes* for_handler) {
  const size_t stalled = session_->stalled_bytes(), partial = session_->partial_bytes();
  if (reported_ && !has_dropped_output && !is_worth_reporting(reported_->left, stalled) &&
      !is_worth_reporting(reported_->partial, partial)) {
    return;
  }
  reported_ = {.kind = api::RelayFrame::Kind::buffers, .left = stalled, .partial = partial};
  api::write_frame(*reported_, for_handler);
}

// A stream does not report when its queue has left, so a congested one is polled, less and less often.
void Layer::set_timer(bool is_congested) {
  const bool polls = interval_ <= kLongestPoll;
  if (timer_ != 0 && (polls || !is_congested) && timer_due_ <= session_->next_deadline()) return;
  executor_.cancel(timer_);
  const bool is_stuck = polls && under_->unsent_bytes() >= limits_.congested_bytes;
  interval_ = !is_congested ? kIdleInterval
              : is_stuck    ? std::clamp(interval_ * 2, kFirstPoll, kLongestPoll)
                            : kFirstPoll;
  const Instant now = clock_.now();
  timer_due_ = std::min(now + interval_, session_->next_deadline());
  timer_ = executor_.schedule(std::max(timer_due_ - now, Duration{0}), [this] {
    timer_ = 0;
    session_->on_tick(clock_.now());
    pump();
  });
}

void Layer::close_after_writes() {
  if (std::exchange(is_closing_, true)) return;
  if (session_) {
    session_->abort(
        {api::StatusCode::unavailable, "conclave: the connection is closing; a write may have been applied"});
    under_->write(session_->take_for_client(SIZE_MAX));
  }
  under_->close_after_writes();
}

void Layer::on_closed(const Error& reason) {
  is_closing_ = true;
  handler_->on_closed(reason);
}

}  // namespace conclave::http2
