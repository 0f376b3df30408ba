// Test only: a forwarder, what it sends, and what became of each request.
#pragma once

#include <gtest/gtest.h>
#include <string>
#include <utility>
#include <vector>

#include "replica/requests/forwarder.h"

namespace conclave::replica::forwarder_test {

inline Bytes encoded(const state::Outcome& outcome) {
  Bytes bytes;
  encode(outcome, &bytes);
  return bytes;
}

using wire::peer::Answers;
using wire::peer::Forward;
using wire::peer::ForwardKind;

inline const ReplicaId kSelf(1), kMaster(2), kNext(3);
inline constexpr uint64_t kIncarnation = 77;

using Replies = std::vector<std::pair<std::string, state::Code>>;

class ForwarderTest : public testing::Test, public ForwarderPorts {
 protected:
  void forward(ReplicaId master, Forward forward) override {
    for (Forward::Item& item : forward.items) item.body = bodies.emplace_back(item.body);
    sent.emplace_back(master, std::move(forward));
  }
  void take_own(ForwardKind, uint64_t number, std::shared_ptr<const state::Request>) override { own.push_back(number); }

  // Submits a request and records its reply under `name`.
  void submit(const std::string& name, int64_t session = 9) {
    state::Request request{.session = SessionId(session), .body = state::DeleteRequest{"/" + name}};
    forwarder.submit(
        std::move(request), [this, name](const Reply& reply) { replies.emplace_back(name, reply.outcome.code); }, now);
  }
  // The client of session 9.
  void come_back() {
    forwarder.submit(
        {.session = SessionId(9), .body = state::ResumeSessionRequest{"secret"}},
        [this](const Reply& reply) { replies.emplace_back("return", reply.outcome.code); }, now);
  }
  void epoch_begins(uint32_t epoch) { apply(Zxid(Epoch(epoch), 1), 0); }
  void apply(Zxid zxid, uint64_t number, uint64_t incarnation = kIncarnation) {
    applied = zxid;
    state::Applied transaction{.zxid = zxid, .origin = {kSelf, incarnation, number}};
    forwarder.on_applied(transaction, Index(++index), now);
  }
  void flush() { forwarder.flush(applied, Index(index), now); }
  Answers refusal(uint32_t epoch, uint64_t number, Zxid after) {
    return {Epoch(epoch), kIncarnation, {{number, encoded({.code = state::Code::no_node, .ops = {}}), after, Index()}}};
  }

  Instant now{1'000'000};
  Zxid applied;
  uint64_t index = 0;
  Forwarder forwarder{kSelf, kIncarnation, *this};
  std::vector<std::pair<ReplicaId, Forward>> sent;
  std::deque<Bytes> bodies;  // of the requests in those
  std::vector<uint64_t> own;
  std::vector<std::pair<std::string, state::Code>> replies;
};

}  // namespace conclave::replica::forwarder_test
