#include "replica/requests/streams.h"

#include <algorithm>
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

std::vector<TakenRequest> Streams::take(ReplicaId from, const wire::peer::Forward& forward,
                                        const Answer& answer_again) {
  Origin* const origin = stream_of(from, forward.incarnation);
  if (origin == nullptr) return {};
  if (!CONCLAVE_PLANT(answers_kept_for_ever)) {
    origin->answers.erase(origin->answers.begin(), origin->answers.lower_bound(forward.answered_below));
  }

  std::vector<TakenRequest> taken;
  taken.reserve(forward.items.size());
  Answers again{.epoch = forward.epoch, .incarnation = forward.incarnation, .items = {}};
  size_t again_bytes = 0;
  uint64_t sequence = forward.first_sequence;
  for (const wire::peer::Forward::Item& forwarded : forward.items) {
    if (sequence > origin->next_sequence) break;  // a gap: the origin will go back
    if (sequence < origin->next_sequence) {
      if (const auto known = origin->answers.find(sequence); known != origin->answers.end()) {
        again.items.push_back(known->second);
        again_bytes += known->second.outcome.size();
        if (again_bytes > kAnswersBytesMax) {
          again_bytes = 0;
          answer_again({again.epoch, again.incarnation, std::exchange(again.items, {})});
        }
      }
      ++sequence;
      continue;
    }
    if (forwarded.kind == ForwardKind::request) {
      auto request = state::decode_request(forwarded.body.view());
      if (!request) {
        log::warning("replica", "ignoring a malformed request forwarded by a peer",
                     {{"peer", name_of(from)}, {"reason", request.error().message}});
        break;
      }
      taken.emplace_back().request = std::move(*request);
    } else {
      taken.emplace_back();
    }
    taken.back().kind = forwarded.kind;
    taken.back().tag = {.replica = from, .incarnation = forward.incarnation, .number = forwarded.number};
    origin->sequence_of[forwarded.number] = sequence;
    origin->next_sequence = ++sequence;
  }
  if (!again.items.empty()) answer_again(std::move(again));
  return taken;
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
