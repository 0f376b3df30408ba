// Changes of several nodes that are promised first and made later.
#include <fmt/format.h>

#include "client/chubby/client.h"
#include "client/chubby/names.h"

namespace conclave::chubby {
namespace {

constexpr size_t kEnvelopeBytes = 100;  // of a frame, beside the call itself

template <class T>
CallId not_supported(Completion<T> done) {
  if (done) done(failed(CallCode::not_supported));
  return {};
}

// A master of an older release says so of every call that it does not know.
template <class T>
Completion<T> for_new_masters(Completion<T> done) {
  return [done = std::move(done)](Outcome<T> outcome) mutable {
    const bool unknown = !outcome && outcome.error().code == CallCode::bad_argument &&
                         outcome.error().message == wire::kUnknownCallRefusal;
    if (unknown) {
      outcome = failed(CallCode::not_supported,
                       "the cell's master runs an older release: upgrade its replicas to the release of this client");
    }
    if (done) done(std::move(outcome));
  };
}

}  // namespace

// NOLINTNEXTLINE(performance-unnecessary-value-param): who overrides it keeps the changes
CallId LockService::prepare(std::string_view /*name*/, std::vector<Change> /*changes*/, Completion<void> done) {
  return not_supported(std::move(done));
}
CallId LockService::decide(std::string_view /*name*/, bool /*commit*/, Completion<void> done) {
  return not_supported(std::move(done));
}
CallId LockService::list_promises(Completion<std::vector<PromiseInfo>> done) {
  return not_supported(std::move(done));
}

CallId Client::prepare(std::string_view name, std::vector<Change> changes, Completion<void> done) {
  Call call;
  call.id = begin();
  call.changes = true;
  const CallId id = call.id;
  wire::Prepare& message = *call.message.mutable_prepare();
  message.set_name(std::string(name));
  for (const Change& change : changes) {
    Outcome<Name> parsed = parse_name(change.name);
    if (parsed && !parsed->cell.empty() && !call.cell.empty() && parsed->cell != call.cell) {
      parsed = failed(
          CallCode::wrong_cell,
          fmt::format("the changes of one prepared transaction must be in one cell, but are in the cells {} and {}",
                      call.cell, parsed->cell));
    }
    if (parsed && change.contents.size() > wire::kFileBytesMax) {
      parsed = failed(CallCode::too_large, fmt::format("{}: {} bytes", change.name, change.contents.size()));
    }
    if (!parsed) {
      complete<void>(std::move(done), std::unexpected(std::move(parsed.error())));
      return id;
    }
    if (!parsed->cell.empty()) call.cell = parsed->cell;
    *message.add_changes() = change_of(change, std::move(parsed->path));
  }
  const size_t bytes = message.ByteSizeLong();
  if (bytes > wire::kClientFrameBytesMax - kEnvelopeBytes) {  // a larger frame would end the connection
    complete<void>(std::move(done),
                   failed(CallCode::too_large,
                          fmt::format("the transaction has {} bytes of changes, but the limit is {} bytes per cell",
                                      bytes, wire::kClientFrameBytesMax - kEnvelopeBytes)));
    return id;
  }
  call.undo = [this, promised = std::string(name)](const wire::Reply& reply) {
    if (reply.code() == wire::OK) decide(promised, false, nullptr);
  };
  ask(std::move(call), for_new_masters<void>(std::move(done)), [](const Answer&) { return Outcome<void>(); });
  return id;
}

CallId Client::decide(std::string_view name, bool commit, Completion<void> done) {
  Call call;
  call.id = begin();
  call.changes = true;
  const CallId id = call.id;
  call.message.mutable_decide()->set_name(std::string(name));
  call.message.mutable_decide()->set_commit(commit);
  ask(std::move(call), for_new_masters<void>(std::move(done)), [](const Answer&) { return Outcome<void>(); });
  return id;
}

CallId Client::list_promises(Completion<std::vector<PromiseInfo>> done) {
  Call call;
  call.id = begin();
  const CallId id = call.id;
  call.message.mutable_list_promises();
  ask(std::move(call), for_new_masters<std::vector<PromiseInfo>>(std::move(done)),
      [](const Answer& answer) -> Outcome<std::vector<PromiseInfo>> { return promises_of(answer.reply->promises()); });
  return id;
}

}  // namespace conclave::chubby
