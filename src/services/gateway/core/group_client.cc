#include "services/gateway/core/group_client.h"

#include <algorithm>
#include <utility>
#include <variant>

#include "base/log.h"
#include "client/group/kind.h"

namespace conclave::gateway {
namespace {

using group::Kind;
using group::Order;

// Limits the messages that wait while the client is not a member. The gateway cannot stop reading instead: `loaded`,
// which makes the client a member, comes after them on the same stream.
constexpr size_t kWaitingBytesMax = size_t{64} << 20;
constexpr size_t kBookkeepingBytes = 128;  // of each

Order order_of(api::GroupOrder order) {
  switch (order) {
    case api::FIFO:
      return Order::fifo;
    case api::CAUSAL:
      return Order::causal;
    case api::TOTAL:
      return Order::total;
    default:
      return Order::safe;
  }
}

api::GroupOrder order_of(Order order) {
  switch (order) {
    case Order::fifo:
      return api::FIFO;
    case Order::causal:
      return api::CAUSAL;
    case Order::total:
      return api::TOTAL;
    case Order::safe:
      return api::SAFE;
  }
  return api::SAFE;
}

}  // namespace

GroupClient::GroupClient(const group::Participant::World& world, const group::Participant::Settings& settings,
                         GroupStream& stream)
    : stream_(&stream), listens_(settings.listens), participant_(world, settings, *this) {}

void GroupClient::refuse(std::string why) {
  const Failure failure{.code = api::BAD_ARGUMENT, .message = std::move(why)};
  if (stream_ != nullptr) stream_->close(&failure);
}

void GroupClient::send(api::GroupReply reply) {
  if (stream_ != nullptr) stream_->send(std::move(reply));
}

void GroupClient::read_on() {
  if (stream_ != nullptr) stream_->read_on();
}

void GroupClient::leave() {
  leaves_ = true;
  if (is_member_) {
    participant_.turn();  // on_turn() sees to it
  } else {
    participant_.leave();
  }
}

void GroupClient::lose_client() {
  stream_ = nullptr;
  if (!leaves_) leave();
}

// --- from the client

void GroupClient::on_request(const api::GroupRequest& request) {
  switch (request.message_case()) {
    case api::GroupRequest::kMulticast:
      multicast(request.multicast());
      break;
    case api::GroupRequest::kState:
      take(request.state());
      break;
    case api::GroupRequest::kLoaded:
      participant_.loaded(group::MemberId(request.loaded().newcomer()));
      participant_.turn();
      break;
    case api::GroupRequest::kLeave:
      leave();
      break;
    default:
      return refuse("received a second join request or an unknown request on a process group stream");
  }
  if (!is_full_) read_on();
}

void GroupClient::multicast(const api::GroupMulticast& message) {
  if (message.content().size() >= group::kMessageMax) return refuse("a group message must be smaller than 1 MiB");
  if (listens_) return refuse("a process that only listens to a group cannot send messages");
  ++sent_;
  Bytes content(1, static_cast<char>(message.barrier() ? Kind::barrier : Kind::message));
  if (!message.barrier()) content += message.content();
  waiting_bytes_ += kBookkeepingBytes + content.size();
  waiting_.emplace_back(order_of(message.order()), Blob(std::move(content)));
  if (is_member_) {
    send_waiting();
    participant_.turn();
  } else if (waiting_bytes_ > kWaitingBytesMax) {
    log::warning("gateway",
                 "send buffer full: dropped the messages of a client that is still joining its process group",
                 {{"messages", waiting_.size()}});
    drop_sent();
  }
}

void GroupClient::drop_sent() {
  former_ = sent_;
  waiting_.clear();
  waiting_bytes_ = 0;
  api::GroupReply reply;
  reply.mutable_out()->set_sent(sent_);
  send(std::move(reply));
}

void GroupClient::send_waiting() {
  waiting_bytes_ = 0;
  for (auto& [order, content] : std::exchange(waiting_, {})) participant_.multicast(order, std::move(content));
}

void GroupClient::take(const api::GroupState& state) {
  const group::MemberId newcomer(state.newcomer());
  const auto asked = asked_.find(newcomer);
  if (asked == asked_.end()) return;
  std::deque<Blob>& parts = states_[newcomer];
  parts.emplace_back(state.piece());
  if (!state.last()) return;
  asked_.erase(asked);
  participant_.saved(newcomer, std::move(parts));
  states_.erase(newcomer);
}

// --- to the client

void GroupClient::on_life(group::MemberId self) {
  self_ = self;
}

void GroupClient::on_state(std::deque<Blob> parts, uint64_t order) {
  position_ = order;
  for (size_t i = 0; i < parts.size(); ++i) {
    api::GroupReply reply;
    reply.mutable_load()->set_newcomer(self_.value);
    reply.mutable_load()->set_piece(std::string(parts[i].view()));
    reply.mutable_load()->set_last(i + 1 == parts.size());
    send(std::move(reply));
  }
}

void GroupClient::on_deliveries(std::vector<group::Delivery> deliveries) {
  for (const group::Delivery& delivery : deliveries) {
    std::visit([this](const auto& it) { tell(it); }, delivery);
  }
}

void GroupClient::tell(const group::Delivered& delivered) {
  const group::Item& item = delivered.item;
  const uint64_t position = is_ordered(item.order) ? ++position_ : 0;
  const bool is_own = delivered.sender == self_;
  const BytesView content = item.content.view();
  const bool is_message = !content.empty() && content.front() == static_cast<char>(Kind::message);
  if (!is_message && !is_own) return;
  api::GroupReply reply;
  api::GroupDelivered& told = *reply.mutable_delivered();
  told.set_sender(delivered.sender.value);
  told.set_order(order_of(item.order));
  told.set_position(position);
  if (is_own) told.set_own(former_ + item.number);
  told.set_barrier(!is_message);
  if (is_message) told.set_content(std::string(content.substr(1)));
  send(std::move(reply));
}

void GroupClient::tell(const group::View& view) {
  position_ = std::max(position_, view.order);
  api::GroupReply reply;
  api::GroupView& told = *reply.mutable_view();
  told.set_number(view.number);
  told.set_self(self_.value);
  for (const group::Listed& listed : view.members) {
    api::GroupView::Member& member = *told.add_members();
    member.set_id(listed.who.id.value);
    member.set_name(listed.who.name);
    member.set_address(listed.who.address);
  }
  send(std::move(reply));
}

void GroupClient::tell(const group::Save& save) {
  asked_.insert(save.newcomer);
  api::GroupReply reply;
  reply.mutable_save()->set_newcomer(save.newcomer.value);
  send(std::move(reply));
}

// --- what becomes of the member

void GroupClient::on_member() {
  is_member_ = true;
  send_waiting();
}

void GroupClient::on_turn(const group::Member& member) {
  const bool was_full = std::exchange(is_full_, member.unheld_bytes() >= group::kWindowBytes);
  if (was_full && !is_full_) read_on();
  if (leaves_ && member.unheld_bytes() == 0) participant_.leave();
}

void GroupClient::on_out(uint64_t /*counted*/) {
  is_member_ = false;
  if (leaves_) {
    has_left_ = true;
    if (stream_ != nullptr) stream_->close(nullptr);
    return;
  }
  drop_sent();
  if (std::exchange(is_full_, false)) read_on();
}

void GroupClient::on_waiting(const std::string& why, bool hopeless) {
  // A member keeps its state, perhaps the only one, and waits.
  if (hopeless && !is_member_) return refuse(why);
  api::GroupReply reply;
  reply.set_waiting(why);
  send(std::move(reply));
}

}  // namespace conclave::gateway
