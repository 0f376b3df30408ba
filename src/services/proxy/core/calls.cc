#include "services/proxy/core/calls.h"

#include <utility>

#include "base/probe.h"

namespace conclave::proxy {
namespace {

constexpr size_t kWaitingMax = 256;  // reads of one client
constexpr int kFetchTicksMax = 10;

bool is_read(const wire::Call& call) {
  return call.has_get_contents() || call.has_get_stat();
}

uint64_t handle_of_read(const wire::Call& call) {
  return call.has_get_contents() ? call.get_contents().handle() : call.get_stat().handle();
}

const wire::Stat& stat_of_read(const wire::Reply& reply) {
  return reply.has_contents() ? reply.contents().stat() : reply.stat();
}

}  // namespace

void Calls::welcomed(ClientId client, const wire::Hello& hello) {
  Caller& caller = callers_[client];
  caller.frame_bytes_max = hello.frame_bytes_max() == 0 ? wire::kUnaskedFrameBytesMax : hello.frame_bytes_max();
  caller.may_cache = !hello.no_cache();
}

void Calls::forget(ClientId client) {
  const auto caller = callers_.extract(client);
  if (caller.empty()) return;
  for (const auto& [number, call] : caller.mapped().relayed) end_fetch(call.fetches);
}

// --- the client calls

void Calls::on_call(ClientId client, wire::ClientMessage message) {
  Caller& caller = callers_.at(client);
  const wire::Call& call = message.call();
  if (!is_read(call)) {
    end_waiting(client, caller);
    if (call.has_close() && call.epoch() == epoch_) close(caller, call.close().handle());
    return relay(client, caller, message);
  }
  if (answer_from_cache(client, caller, call)) return;
  const Handle* const handle = handle_to_read(caller, call);
  if (handle == nullptr || caller.waiting.size() >= kWaitingMax) return relay(client, caller, message);
  const auto [fetch, is_first] = fetches_.try_emplace(handle->path);
  if (is_first) return relay(client, caller, message, handle->path);
  CONCLAVE_PROBE("proxy.read-waits-for-another");
  fetch->second.waiting.push_back(client);
  caller.waiting.push_back(std::move(message));
}

// Null: only the master can answer the read. That includes one behind a call of its session that is not answered.
const Calls::Handle* Calls::handle_to_read(const Caller& caller, const wire::Call& call) const {
  const bool is_proper = call.epoch() == epoch_ && call.number() != 0 && call.answered_below() <= call.number();
  if (!is_proper || !caller.may_cache || caller.others > 0 || caller.relayed.contains(call.number())) return nullptr;
  const auto handle = caller.handles.find(handle_of_read(call));
  return handle == caller.handles.end() ? nullptr : &handle->second;
}

bool Calls::answer_from_cache(ClientId client, const Caller& caller, const wire::Call& call) {
  const Handle* const handle = handle_to_read(caller, call);
  const SharedCache::Node* const node = handle == nullptr ? nullptr : cache_.find(handle->path, caller.identities);
  if (node == nullptr || node->stat.instance() != handle->instance) return false;
  if (call.has_get_contents() && !node->contents) return false;
  // Contenders for a lock must not cache its node, and only the master knows whether the lock is in use.
  if (handle->may_lock && node->stat.lock_generation() != 0) return false;
  wire::ServerMessage message;
  wire::Reply& reply = *message.mutable_reply();
  reply.set_number(call.number());
  reply.set_cacheable(true);
  if (call.has_get_contents()) {
    reply.mutable_contents()->set_contents(*node->contents);
    *reply.mutable_contents()->mutable_stat() = node->stat;
  } else {
    *reply.mutable_stat() = node->stat;
  }
  Bytes frame = wire::frame_of(message);
  if (frame.size() - kFrameLengthBytes > caller.frame_bytes_max) return false;
  CONCLAVE_PROBE("proxy.read-from-the-cache");
  ++figures_.cache_hits;
  bytes_from_cache_ += frame.size();
  cachers_.cached(client, handle->path);
  ports_.to_client(client, std::move(frame));
  return true;
}

void Calls::relay(ClientId client, Caller& caller, const wire::ClientMessage& message, std::string fetches) {
  const wire::Call& call = message.call();
  ++figures_.calls_relayed;
  ports_.relay(client, message);
  if (call.has_await_lock() || caller.relayed.contains(call.number())) return;
  Relayed& relayed = caller.relayed[call.number()];
  relayed.is_read = is_read(call);
  relayed.fetches = std::move(fetches);
  if (!relayed.is_read) ++caller.others;
  if (relayed.is_read) relayed.handles.emplace_back().set_number(handle_of_read(call));
  if (call.has_open()) relayed.handles.emplace_back().set_number(call.open().handle());
  if (call.has_reopen()) relayed.handles.assign(call.reopen().handles().begin(), call.reopen().handles().end());
}

void Calls::close(Caller& caller, uint64_t handle) {
  caller.handles.erase(handle);
  for (auto& [number, call] : caller.relayed) {
    for (wire::Handle& named : call.handles) {
      if (named.number() == handle) named.set_number(0);
    }
  }
}

// --- the master answers

void Calls::on_identified(const wire::Identified& identified) {
  const auto caller = callers_.find(identified.client());
  if (caller == callers_.end()) return;
  caller->second.identities.assign(identified.identities().begin(), identified.identities().end());
}

void Calls::on_cacheable(wire::Cacheable cacheable) {
  if (callers_.contains(cacheable.client())) cachers_.cached(cacheable.client(), cacheable.path());
  cacheable_ = std::move(cacheable);
}

void Calls::on_reply(ClientId client, const wire::Reply& reply) {
  auto cacheable = std::exchange(cacheable_, std::nullopt);
  if (cacheable && (cacheable->client() != client || cacheable->call() != reply.number() || !reply.cacheable() ||
                    !(reply.has_contents() || reply.has_stat()))) {
    cacheable.reset();
  }
  if (cacheable) {
    const Bytes* const contents = reply.has_contents() ? &reply.contents().contents() : nullptr;
    cache_.keep(cacheable->path(), stat_of_read(reply), contents, cacheable->reader());
  }
  const auto caller = callers_.find(client);
  if (caller == callers_.end()) return;
  const auto call = caller->second.relayed.extract(reply.number());
  if (call.empty()) return;  // sent on an earlier connection, or one that waited for a lock
  if (!call.mapped().is_read) --caller->second.others;
  learn(caller->second, call.mapped(), reply, cacheable ? &*cacheable : nullptr);
  end_fetch(call.mapped().fetches);
}

// A client that comes from elsewhere in the same epoch does not present its handles: they are known by its reads.
void Calls::learn(Caller& caller, const Relayed& call, const wire::Reply& reply, const wire::Cacheable* cacheable) {
  for (int i = 0; std::cmp_less(i, call.handles.size()); ++i) {
    const wire::Handle& named = call.handles[static_cast<size_t>(i)];
    if (named.number() == 0) continue;
    const bool reopened = i < reply.reopened().codes_size() && reply.reopened().codes(i) == wire::OK;
    const wire::Handle& known = reopened ? named : reply.opened().handle();
    if ((known.mode() & wire::MODE_READ) != 0) {
      caller.handles[named.number()] = {
          .path = known.path(), .instance = known.instance(), .may_lock = (known.mode() & wire::MODE_WRITE) != 0};
    } else if (call.is_read && cacheable != nullptr) {
      caller.handles.try_emplace(named.number(),
                                 Handle{.path = cacheable->path(), .instance = stat_of_read(reply).instance()});
    }
  }
}

void Calls::on_tick() {
  std::vector<std::string> late;
  for (auto& [path, fetch] : fetches_) {
    if (++fetch.ticks > kFetchTicksMax) late.push_back(path);
  }
  for (const std::string& path : late) end_fetch(path);
}

void Calls::end_fetch(const std::string& path) {
  const auto fetch = fetches_.extract(path);
  if (fetch.empty()) return;
  woken_.insert(woken_.end(), fetch.mapped().waiting.begin(), fetch.mapped().waiting.end());
  if (!woken_.empty()) job_.run_now();
}

env::Progress Calls::wake_readers(Budget& budget) {
  for (; !woken_.empty() && !budget.is_spent(); woken_.pop_front()) {
    const uint64_t before = bytes_from_cache_;
    if (const auto caller = callers_.find(woken_.front()); caller != callers_.end())
      end_waiting(caller->first, caller->second);
    budget.spend(kSendCost + (bytes_from_cache_ - before) * cost::kByte);
  }
  return env::done_if(woken_.empty());
}

// A read waits once: the node may be one that is never cached.
void Calls::end_waiting(ClientId client, Caller& caller) {
  for (const wire::ClientMessage& message : std::exchange(caller.waiting, {})) {
    if (!answer_from_cache(client, caller, message.call())) relay(client, caller, message);
  }
}

}  // namespace conclave::proxy
