#include "sim/flow/process.h"

#include <algorithm>
#include <fmt/format.h>
#include <utility>

#include "env/address.h"
#include "sim/flow/replicas.h"

namespace conclave::sim::flow {

using conclave::flow::Lifecycle;
using conclave::flow::Seat;

Process::Process(World& world, const Setting& setting, Station& station, std::vector<env::Address> replicas,
                 Listener listener)
    : world_(world),
      env_(world.host(station.host).env()),
      setting_(setting),
      station_(station),
      listener_(std::move(listener)),
      walk_(setting.plan, station.name, station.version),
      client_(env_.clock, env_.executor, env_.network, env_.entropy,
              {.replicas = std::move(replicas),
               .connect_timeout = Duration::millis(500),
               .grace = kLease * 2,
               .first_contact = kLease}) {
  const env::Address address = World::address(station.host, 0);
  Lifecycle::Settings settings{.flow = kFlowPath,
                               .config = setting.config,
                               .address = env::to_string(address),
                               .network = address.host,
                               .segment_bytes = kSegmentBytes};
  settings.config.name = station.name;
  lifecycle_ = std::make_unique<Lifecycle>(Lifecycle::Parts{.world = env_,
                                                            .cell = *this,
                                                            .program = walk_,
                                                            .outside = this,
                                                            .wake = [] {},
                                                            .ended = [this](const Result<End>& how) { on_end(how); }},
                                           std::move(settings));
  const auto place = lifecycle_->open();
  if (!place) {
    lifecycle_->fail_with(place.error());
    return;
  }
  client_.on_session([this](chubby::SessionEvent event) {
    if (event == chubby::SessionEvent::expired && lifecycle_ != nullptr) lifecycle_->on_expired();
  });
  seat_ = std::make_unique<Seat>(
      client_,
      Seat::Taker{
          .flow = kFlowPath, .name = station.name, .place = *place, .where = address.host, .network = address.host},
      Seat::Hear{.taken = [this](const Result<uint64_t>& life) { lifecycle_->on_taken(life); },
                 .lost = [this] { lifecycle_->on_lost(); },
                 .record = [this](const chubby::Outcome<chubby::Contents>& there) { lifecycle_->on_record(there); }});
  seat_->take();
}

void Process::stop() {
  env_.executor.post([this] {
    if (lifecycle_ != nullptr) lifecycle_->stop();
  });
}

const conclave::flow::Machine* Process::machine() const {
  if (lifecycle_ == nullptr || lifecycle_->driver() == nullptr) return nullptr;
  const conclave::flow::Machine& machine = lifecycle_->driver()->machine();
  return machine.is_running() ? &machine : nullptr;
}

// A host that crashed during a call on its disk runs no more tasks, so the error of that call is not reported.
void Process::on_end(const Result<End>& how) {
  env_.executor.post([this, how] {
    seat_.reset();
    lifecycle_.reset();
    if (!how || !how->is_stopped) return listener_.on_exit(how);
    client_.end(Duration::seconds(1), [this, how] { listener_.on_exit(how); });
  });
}

// --- the cell

void Process::read() {
  seat_->read();
}

void Process::write(Bytes record, uint64_t over) {
  seat_->write(std::move(record), over);
}

void Process::check(std::string sequencer, std::move_only_function<void(bool)> done) {
  seat_->check(sequencer, std::move(done));
}

void Process::network_of(Name name, uint64_t life, std::move_only_function<void(std::string)> done) {
  seat_->network_of(name, life, std::move(done));
}

// --- the outside

std::optional<Bytes> Process::post(uint64_t number) {
  if (number <= station_.settled) {
    listener_.on_violation(fmt::format("{} asks again for message {}, which was settled", station_.name, number));
  }
  const Instant due = Instant{0} + setting_.post_pace * static_cast<int64_t>(number);
  if (number > setting_.plan.posts || world_.now() < due) return std::nullopt;
  return sim::flow::post(number);
}

void Process::settled(uint64_t number) {
  station_.settled = std::max(station_.settled, number);
}

void Process::take(uint64_t number, BytesView message) {
  if (station_.left.emplace(number, message).first->second == message) return;
  listener_.on_violation(fmt::format("{} repeats its output {} with other contents", station_.name, number));
}

}  // namespace conclave::sim::flow
