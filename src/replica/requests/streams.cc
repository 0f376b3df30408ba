#include "replica/requests/streams.h"

#include <algorithm>
#include <span>
#include <utility>

#include "base/log.h"
#include "base/plant.h"
#include "base/probe.h"
#include "base/server_number.h"

namespace conclave::replica {

using wire::peer::Answers;
using wire::peer::ForwardKind;

namespace {
// The limit of answers that are sent again in one message.
constexpr size_t kAnswersBytesMax = 1 << 20;
}  // namespace

Streams::Origin* Streams::stream_of(ReplicaId from, uint64_t incarnation) {
  const auto [known, is_first] = origins_.try_emplace(from, Origin{.incarnation = incarnation});
  Origin& origin = known->second;
  if (is_first || origin.incarnation == incarnation) return &origin;
  const bool ended = std::ranges::find(origin.former, incarnation) != origin.former.end();
  if (ended && !CONCLAVE_PLANT(former_stream_taken)) {
    CONCLAVE_PROBE("replica.former-stream");
    return nullptr;
  }
  std::vector<uint64_t> former = std::move(origin.former);
  former.push_back(origin.incarnation);
  origin = Origin{.incarnation = incarnation, .former = std::move(former)};
  return &origin;
}

Streams::Origin* Streams::find(const state::RequestTag& tag) {
  const auto origin = origins_.find(tag.replica);
  return origin != origins_.end() && origin->second.incarnation == tag.incarnation ? &origin->second : nullptr;
}

void Streams::take(ReplicaId from, const wire::peer::Forward& forward, const Answer& answer_again,
                   const Handle& handle) {
  Origin* const origin = stream_of(from, forward.incarnation);
  if (origin == nullptr || forward.first_sequence > origin->next_sequence) return;  // After a gap, it will go back.
  if (!CONCLAVE_PLANT(answers_kept_for_ever)) {
    origin->answers.erase(origin->answers.begin(), origin->answers.lower_bound(forward.answered_below));
  }

  const size_t repeated = std::min<uint64_t>(origin->next_sequence - forward.first_sequence, forward.items.size());
  Answers again{.epoch = forward.epoch, .incarnation = forward.incarnation, .items = {}};
  size_t again_bytes = 0;
  auto known = origin->answers.lower_bound(forward.first_sequence);
  for (; known != origin->answers.end() && known->first < forward.first_sequence + repeated; ++known) {
    again.items.push_back(known->second);
    if (again_bytes += known->second.outcome.size(); again_bytes <= kAnswersBytesMax) continue;
    again_bytes = 0;
    answer_again({again.epoch, again.incarnation, std::exchange(again.items, {})});
  }
  if (!again.items.empty()) answer_again(std::move(again));

  for (const wire::peer::Forward::Item& forwarded : std::span(forward.items).subspan(repeated)) {
    std::shared_ptr<state::UnreadOperations> unread;
    auto request =
        forwarded.kind == ForwardKind::request ? state::decode_request(forwarded.body, &unread) : state::Request();
    if (!request) {
      return log::warning("replica", "ignoring a malformed request forwarded by a peer",
                          {{"peer", name_of(from)}, {"reason", request.error().message}});
    }
    origin->sequence_of.insert_or_assign(origin->sequence_of.end(), forwarded.number, origin->next_sequence++);
    handle({.kind = forwarded.kind,
            .tag = {.replica = from, .incarnation = forward.incarnation, .number = forwarded.number},
            .request = *std::move(request),
            .unread = std::move(unread)});
  }
}

bool Streams::answered(const state::RequestTag& tag, const Answers::Item& answer) {
  Origin* const origin = find(tag);
  if (origin == nullptr) return false;
  if (const auto known = origin->sequence_of.find(tag.number); known != origin->sequence_of.end()) {
    origin->answers[known->second] = answer;
    origin->sequence_of.erase(known);
  }
  return true;
}

void Streams::applied(const state::RequestTag& tag) {
  if (Origin* const origin = find(tag)) origin->sequence_of.erase(tag.number);
}

size_t Streams::unanswered() const {
  size_t sum = 0;
  for (const auto& [id, origin] : origins_) sum += origin.sequence_of.size();
  return sum;
}

size_t Streams::answers_kept() const {
  size_t sum = 0;
  for (const auto& [id, origin] : origins_) sum += origin.answers.size();
  return sum;
}

}  // namespace conclave::replica
