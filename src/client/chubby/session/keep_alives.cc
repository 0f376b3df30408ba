#include "client/chubby/session/keep_alives.h"

#include <algorithm>
#include <fmt/format.h>

#include "base/probe.h"
#include "wire/chubby/keep_alive.h"

namespace conclave::chubby {
namespace {

constexpr uint64_t kLeaseUsMax = 3'600'000'000;  // longer than any lease: a length that somebody made up

// After this time a KeepAlive counts as lost (K2). The client then has three eighths of a strict lease left to find the
// next master, or a quarter of any other lease.
constexpr Duration overdue_after(Duration lease, bool strict) {
  return wire::keep_alive_hold(lease, strict) + lease / (strict ? 8 : 12);
}
// Datagrams ask for a lease when so much of the one that runs is left, and again after each such pause. While the
// stream works its answers come earlier.
constexpr Duration datagram_ahead(Duration lease) {
  return lease / 4;
}
constexpr Duration datagram_pause(Duration lease) {
  return lease / 24;
}

// Checks a KeepAliveReply or a LeaseAnswer.
bool is_endless(const auto& answer) {
  return answer.held_us() > kLeaseUsMax || answer.lease_us() > kLeaseUsMax;
}
Duration micros(uint64_t us) {
  return Duration::micros(static_cast<int64_t>(us));
}

}  // namespace

KeepAlives::KeepAlives(const env::Clock& clock, env::Executor& executor, env::Network& network, const Options& options,
                       KeepAlivesUser& user, Figures& figures)
    : clock_(clock),
      user_(user),
      figures_(figures),
      lease_(options.clock_rate_ppm_max, options.grace),
      overdue_(executor),
      datagrams_(clock, network, [this](Instant sent, const wire::LeaseAnswer& answer) { on_datagram(sent, answer); }),
      datagram_timer_(executor) {}

void KeepAlives::start(Link& link, SessionId session, BytesView password, uint64_t epoch, Duration lease, bool strict) {
  link_ = &link;
  strict_ = strict;
  length_ = lease;
  if (epoch != epoch_) acted_on_ = 0;
  epoch_ = epoch;
  // A session begins with a lease (CH-67), and began after we asked for it.
  if (!lease_.granted()) grant(sent_, Duration{}, lease);
  datagrams_.aim(link.peer(), session, password, epoch);
  ask();
}

void KeepAlives::stop() {
  link_ = nullptr;
  number_ = 0;
  overdue_.cancel();
}

void KeepAlives::reset() {
  stop();
  datagram_timer_.cancel();
  datagrams_.reset();
  lease_.reset();
  epoch_ = 0;
}

void KeepAlives::ask() {
  wire::ClientMessage message;
  wire::KeepAlive& out = *message.mutable_keep_alive();
  out.set_number(++number_);
  out.set_epoch(epoch_);
  out.set_acknowledged(acted_on_);
  out.set_strict(strict_);
  ++figures_.keep_alives;
  link_->send(message);
  sent_ = clock_.now();
  overdue_.arm(overdue_after(length_, strict_), [this] {
    CONCLAVE_PROBE("chubby-client.keep-alive-overdue");
    user_.on_overdue();
  });
}

bool KeepAlives::on_answer(const wire::KeepAliveReply& answer) {
  const auto refuse = [this](const std::string& reason, bool broken_protocol) {
    user_.on_lost(reason, broken_protocol);
    return false;
  };
  if (answer.number() != number_) return refuse(fmt::format("unexpected reply to KeepAlive {}", answer.number()), true);
  if (is_endless(answer)) return refuse("the server granted a session lease that is too long", true);
  for (const wire::Notice& notice : answer.notices()) {
    if (notice.sequence() > acted_on_ + 1)
      return refuse(fmt::format("notification {} from the master arrived out of order, after notification {}",
                                notice.sequence(), acted_on_),
                    true);
    if (notice.sequence() <= acted_on_) continue;
    user_.on_notice(notice);
    acted_on_ = notice.sequence();
    if (!running()) return false;
  }
  if (answer.lease_us() == 0) return refuse("the master did not renew the session lease", false);
  grant(sent_, micros(answer.held_us()), micros(answer.lease_us()));
  strict_ = answer.strict();
  ask();
  return true;
}

void KeepAlives::on_datagram(Instant sent, const wire::LeaseAnswer& answer) {
  user_.check_time();
  if (!lease_.granted() || is_endless(answer)) return;
  if (answer.lease_us() != 0) {
    ++figures_.datagram_leases;
    grant(sent, micros(answer.held_us()), micros(answer.lease_us()));
    return user_.pump();
  }
  // Notices wait for us. The KeepAlive has been at the master for long, which answers it for a notice at once: what
  // carries the answer is stuck, and a new connection may not be.
  if (running() && clock_.now() - sent_ > length_ / 4) {
    CONCLAVE_PROBE("chubby-client.stream-is-stuck");
    user_.on_lost("the connection has stalled: pending notifications from the master do not arrive", false);
  }
}

void KeepAlives::grant(Instant sent, Duration held, Duration lease) {
  length_ = lease;
  lease_.grant(sent, held, lease);
  const Instant now = clock_.now();
  if (!lease_.runs(now)) return;
  user_.on_lease();
  arm_datagram_timer(lease_.end() - datagram_ahead(length_) - now);
}

void KeepAlives::arm_datagram_timer(Duration pause) {
  datagram_timer_.arm(std::max(pause, Duration{}), [this] {
    user_.check_time();
    // A client that cannot hear the answers must not keep its session alive while it does no work.
    if (!lease_.granted() || !lease_.runs(clock_.now())) return;
    datagrams_.ask();
    ++figures_.datagrams_sent;
    arm_datagram_timer(datagram_pause(length_));
  });
}

}  // namespace conclave::chubby
