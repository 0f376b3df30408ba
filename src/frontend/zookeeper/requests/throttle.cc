#include "frontend/zookeeper/requests/throttle.h"

#include <utility>
#include <variant>

#include "base/log.h"
#include "base/plant.h"
#include "base/probe.h"
#include "wire/zookeeper/multi.h"

namespace conclave::frontend::zookeeper {
namespace {

constexpr size_t kWaitingRequestBytes = 48;  // in the queue, beside its own

size_t waiting_bytes_max(const Hub& hub) {
  return hub.throttled_bytes > hub.buffers.unsent_bytes_max() / 4 ? 4 << 10 : Throttle::kWaitingBytesMax;
}

bool is_ping(BytesView message) {
  wire::Reader in(message);
  const auto header = in.get<wire::RequestHeader>();
  return in.ok() && header.op == wire::OpCode::ping && header.xid == wire::kXidPing;
}

// Logins tell the tenant, and a session that ends frees what it has.
bool is_free(wire::OpCode op) {
  using enum wire::OpCode;
  return op == ping || op == auth || op == sasl || op == close_session;
}

bool begins_with_path(wire::OpCode op) {
  using enum wire::OpCode;
  return op != set_watches && op != set_watches2 && op != who_am_i && op != reconfig && op != backup &&
         op != transfer && op != change_cell && op != finish;
}

// Each part of a multi is an operation; all count for the first tenant that one of them has.
tenants::Demand demand_of(wire::OpCode op, wire::Reader* in, const Client& client) {
  const auto tenant_of = [&client](std::optional<BytesView> path) {
    return client.tenancy->tenant_of(client.identities, path.value_or(BytesView()));
  };
  if (op != wire::OpCode::multi && op != wire::OpCode::multi_read) {
    return {.tenant = tenant_of(begins_with_path(op) ? in->get<wire::PathRequest>().path : std::nullopt)};
  }
  tenants::Demand demand{.operations = 0};
  for (; const auto part = decode_multi_op(in); ++demand.operations) {
    if (demand.tenant == nullptr)
      demand.tenant = std::visit([&](const auto& body) { return tenant_of(body.path); }, part->body);
  }
  if (demand.operations == 0 || !in->ok()) return {.tenant = tenant_of(std::nullopt)};
  return demand;
}

}  // namespace

Throttle::Throttle(Hub* hub, Client* client, Pipeline* pipeline, bool resumed, std::function<void()> due)
    : hub_(hub), client_(client), pipeline_(pipeline), due_(std::move(due)), tenancy_(*hub->settings.tenants, resumed) {
  client_->tenancy = &tenancy_;
}

void Throttle::on_request(BytesView message, Instant now) {
  if (waiting_.empty()) {
    const Turn turn = ask_turn(message, now);
    if (turn.at <= now) return pass(message, turn, now);
    CONCLAVE_PROBE("zookeeper.request-waits-for-its-tenant");
    first_ = turn;
    wake_at(turn.at, now);
  } else if (is_ping(message)) {
    CONCLAVE_PROBE("zookeeper.ping-overtakes");
    return pipeline_->answer_ping_now();
  } else if (first_ && first_->at - now < Duration::millis(5) && CONCLAVE_PLANT(waiting_request_overtaken)) {
    return pipeline_->on_request(message, now);
  }
  waiting_.emplace_back(message);
  waiting_bytes_ += message.size() + kWaitingRequestBytes;
  hub_->throttled_bytes += message.size() + kWaitingRequestBytes;
  if (waiting_bytes_ > waiting_bytes_max(*hub_)) full_ = true;
}

bool Throttle::pass_next(Instant now) {
  if (waiting_.empty()) return false;
  if (!first_) first_ = ask_turn(waiting_.front(), now);
  if (first_->at > now) {
    wake_at(first_->at, now);
    return false;
  }
  const Turn turn = *std::exchange(first_, std::nullopt);
  const Bytes message = std::move(waiting_.front());
  waiting_.pop_front();
  waiting_bytes_ -= message.size() + kWaitingRequestBytes;
  hub_->throttled_bytes -= message.size() + kWaitingRequestBytes;
  if (waiting_bytes_ <= waiting_bytes_max(*hub_) / 2) full_ = false;
  pass(message, turn, now);
  return true;
}

Throttle::Turn Throttle::ask_turn(BytesView message, Instant now) {
  wire::Reader in(message);
  const auto header = in.get<wire::RequestHeader>();
  if (!in.ok() || is_free(header.op)) return {.demand = std::nullopt, .at = now};
  tenants::Demand demand = demand_of(header.op, &in, *client_);
  demand.bytes = message.size();
  return {.demand = demand, .at = tenancy_.ask_turn(demand, now)};
}

void Throttle::pass(BytesView message, const Turn& turn, Instant now) {
  if (!turn.demand || tenancy_.begin(*turn.demand)) return pipeline_->on_request(message, now);
  if (const auto left_out = hub_->refusals.admit(Refusal::tenant, now)) {
    log::warning("zookeeper", "refused a request: the tenant has reached its limit of sessions",
                 {{"tenant", turn.demand->tenant->definition.name},
                  {"client", client_->identities.front().id},  // its address
                  {"left_out", *left_out}});
  }
  pipeline_->on_request(message, now,
                        hub_->settings.quota_error ? wire::ErrorCode::quota_exceeded : wire::ErrorCode::system_error);
}

void Throttle::wake_at(Instant at, Instant now) {
  if (timer_ != 0) return;
  timer_ = hub_->executor.schedule(at - now, [this] {  // cancelled when we are destroyed
    timer_ = 0;
    due_();
  });
}

void Throttle::abandon() {
  hub_->executor.cancel(std::exchange(timer_, 0));
  waiting_.clear();
  hub_->throttled_bytes -= std::exchange(waiting_bytes_, 0);
  first_.reset();
  full_ = false;
  tenancy_.leave();
}

}  // namespace conclave::frontend::zookeeper
